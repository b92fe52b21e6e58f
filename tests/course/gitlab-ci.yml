# Grades a class's submissions in parallel parts, then merges the results.
# Put the submissions in the `handed-in` directory, and any secret string in a CI variable of type "File" called SEED_KEY.
# The runner has to let jobs create a sandbox, so use a virtual machine, or Docker with `privileged = true`.
# For a gradebook, commit a roster and set ROSTER below. Then download the results, and merge them into your own with a fresh export,
# as the book's page "Grade a class" shows.
variables:
  LAB: week-1 # an assignment from the course file, or a lab
  STAGES: "" # for a lab: the stages that count, such as "1-3"; empty for all
  ROSTER: "" # such as class.csv

default:
  # The jobs only need this image for its rustup, which installs the version in rust-toolchain.toml.
  image: rust:latest

stages: [grade, merge]

grade:
  stage: grade
  parallel: 4
  # This is the most that GitLab's own runners allow. If a part takes longer, use more parts.
  timeout: 3h
  before_script:
    - |
      [ "$CI_PROJECT_VISIBILITY" = private ] || { echo "Make this project private: it has the reference solutions, and will have the grades."; exit 2; }
    - |
      [ -f rust-toolchain.toml ] || [ -f rust-toolchain ] || { echo "This course hasn't recorded its version of Rust. Run 'cargo lab course rust VERSION', and commit rust-toolchain.toml."; exit 2; }
    - |
      [ -f "$SEED_KEY" ] || { echo "Add a CI variable of type File called SEED_KEY, with any secret string of 8 or more characters."; exit 2; }
    # These mustn't fail with exit code 1, which the job allows.
    - rustup toolchain install || exit 2
    - apt-get update -qq && apt-get install -y -qq bubblewrap || exit 2
  script:
    - cargo lab course grade handed-in "$LAB" ${STAGES:+--stages "$STAGES"} ${ROSTER:+--roster "$ROSTER"} --shard "$CI_NODE_INDEX/$CI_NODE_TOTAL" --seed-key "$SEED_KEY" --out "parts/$CI_NODE_INDEX"
  # Exit code 1 means that a student needs a look. The results table says why.
  allow_failure:
    exit_codes: 1
  artifacts:
    when: always
    paths: [parts]
    reports:
      junit: parts/*/students/*/junit.xml

merge:
  stage: merge
  when: always
  before_script:
    - rustup toolchain install || exit 2
  script:
    - cargo lab course merge parts/* --out results
  allow_failure:
    exit_codes: 1
  artifacts:
    when: always
    paths: [results]
