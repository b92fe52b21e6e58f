"""Grades one Classroom 50 submission and writes result.json in the format that its runner expects.

This runs in the student's repository, where the student can read everything. That's why it doesn't use a reference solution, hidden tests
or a seed key, and leaves out the points for the student's own tests. The score is only feedback. After the deadline,
grade the class with github.yml.

The assignment's template is a handout (`cargo lab course handout`). Its runtime is {"rust": "VERSION"},
with the version from the handout's rust-toolchain.toml.
"""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path

LAB = "lock"
STAGES = ""  # the stages that count, such as "1-3"; leave it empty to use the handout's

if not Path("tests/graded", LAB).is_dir():
    raise SystemExit(f"This repository isn't a handout with the lab {LAB}. Use a handout as the assignment's template.")
place = Path(tempfile.mkdtemp())
shutil.copytree(Path("labs", LAB), place / "class/student" / LAB, symlinks=True, ignore=shutil.ignore_patterns("target"))
date = ["git", "show", "--no-patch", "--date=format-local:%Y-%m-%dT%H:%M:%SZ", "--format=%cd", "HEAD"]
submitted = subprocess.run(date, env={**os.environ, "TZ": "UTC"}, check=True, capture_output=True, text=True)
grade = ["cargo", "lab", "course", "grade", place / "class", LAB, "--in-handout"]
grade += ["--stages", STAGES] if STAGES else []
# The platform ends the job after 15 minutes, including the time for installing Rust and building the grader.
grade += ["--minutes", "9"]
# Each submission gets its own machine, which is deleted afterward.
grade += ["--no-sandbox", "--report", "classroom50", "--out", place / "results"]
environment = {**os.environ, "SUBMITTED_AT": submitted.stdout.strip()}
done = subprocess.run(grade, env=environment, check=False)
# Exit code 1 means that the submission needs a look. The platform then shows an error instead of a score, and the log says why.
if done.returncode != 0:
    raise SystemExit(done.returncode)
shutil.copy(place / "results/students/student/classroom50.json", "result.json")
