#!/usr/bin/env bash
# Plays a term with real handouts. Each gradebook is compared with its table in term/gradebooks.txt.
#   term.sh weeks     three assignments, in Canvas, with GitHub's and GitLab's jobs, and in Moodle
#   term.sh earlier   the handout, the results and the Rust of earlier releases, and handouts of single labs
set -euo pipefail
cd "$(dirname "$0")/../../.."
repository=$PWD
given=$repository/tests/proofs/scripts/term
place=$(mktemp -d)
trap 'if [ $? -eq 0 ]; then rm -rf "$place"; else echo "the workbooks stay in $place"; fi' EXIT
git clone --quiet . "$place/instructor"
cd "$place/instructor"

fail() {
  echo "FAILED  $1" >&2
  exit 1
}
# lab FOLDER WORD...: `cargo lab` in one of the workbooks
lab() { (cd "$place/$1" && cargo lab "${@:2}") 2>&1 | tee "$place/said"; }
said() { grep -qF -- "$1" "$place/said" || fail "the command did not say: $1"; }
not_said() { if grep -F -- "$1" "$place/said"; then fail "the command said: $1"; fi; }
# pinned FOLDER: the version of Rust that this workbook pins
pinned() { sed -n 's/^channel = "\(.*\)"$/\1/p' "$place/$1/rust-toolchain.toml"; }
# install_pinned FOLDER: rustup may have been told not to install anything on its own
install_pinned() { (cd "$place/$1" && { cargo --version || rustup toolchain install --no-self-update; }); }
# expect TABLE FILE: Moodle's dates aren't compared
expect() {
  sed -n "/^# $1\$/,/^\$/p" "$given/gradebooks.txt" | sed '1d; /^$/d' | diff - <(sed 's/,-$//' "$2") || fail "$1"
  echo "ok      the gradebook of $1"
}
# solve STUDENT LAB
solve() { cp -r "solutions/$2/src" "$place/$1/labs/$2/"; }
# commit STUDENT
commit() {
  git -C "$place/$1" init --quiet
  git -C "$place/$1" add --all
  git -C "$place/$1" -c user.name=student -c user.email=student@example.org commit --quiet --allow-empty --message "Hand in"
}
# upload STUDENT FILE [FOLDER]: a zip file of the whole repository, or of one folder
upload() {
  commit "$1"
  mkdir -p "$(dirname "$place/$2")"
  git -C "$place/$1" archive --output "$place/$2" HEAD "${@:3}"
}
# update STUDENT HANDOUT
update() {
  lab "$2" update "../$1"
  not_said "you had changed it"
  cmp "$place/$2/rust-toolchain.toml" "$place/$1/rust-toolchain.toml" || fail "$1 doesn't have the Rust of $2"
  (cd "$place/$1" && cargo tree --locked --package lab --depth 0)
}
# download HANDOUT STUDENT...: these students begin in a new folder
download() {
  local student
  for student in "${@:2}"; do
    rm -rf "${place:?}/$student"
    cp -r "$place/$1" "$place/$student"
  done
}
# updater_of FOLDER: the compiled updater and its libraries, with their times
updater_of() { find "$place/$1/target" '(' -name lab-refresh -o -name '*.rlib' ')' -path '*/target/lab/*' -type f -printf '%p %T@\n' | sort; }
# update_again STUDENT HANDOUT: the student's workbook has compiled its updater in an earlier week
update_again() {
  local before
  before=$(updater_of "$1")
  [[ $before == *lab-refresh* ]] || fail "$1 has no updater"
  update "$1" "$2"
  [ -z "$(updater_of "$2")" ] || fail "$2 has compiled an updater of its own"
  updater_of "$1" | diff <(echo "$before") - || fail "$1 has compiled the updater again"
  echo "ok      $2 needs no new updater"
}

# Ann hands in her whole workbook, Bo is late, Cy hands in twice, Di changes nothing, and Ed is excused.
week_1() {
  local rust
  rust=$(rustc --version | cut -d ' ' -f 2)
  lab instructor course handout ../week-1 week-1
  said "Your course now uses Rust $rust"
  [ "$(pinned week-1)" = "$rust" ] || fail "the handout doesn't pin Rust $rust"
  install_pinned instructor
  download week-1 ann bo cy di
  solve ann rpc
  lab ann test rpc 1
  echo 'fn broken( {' >>../cy/labs/rpc/src/client.rs
  upload ann first/ann_1_101_workbook.zip
  upload cy first/cy_3_102_rpc.zip labs/rpc
  upload di first/di_4_103_workbook.zip
  local options=(week-1 --roster "$given/canvas.csv" --report canvas)
  lab instructor course grade ../first "${options[@]}"
  expect "week 1" results-week-1/canvas.csv
  grep -qF '"changed":[]' results-week-1/students/Ann/result.json || fail "the report lists a changed file"
  solve bo rpc
  solve cy rpc
  upload bo late/bo_LATE_2_104_rpc.zip labs/rpc
  upload cy late/cy_LATE_3_105_rpc-1.zip labs/rpc
  sed '/^Ann/s/,,$/,18,/; /^[BCD]/s/,,$/,0,/' "$given/canvas.csv" >../imported.csv
  lab instructor course grade ../late week-1 --roster ../imported.csv --report canvas
  said "changed: Cy: does not compile -> 18 of 18 points"
  expect "week 1 with the late hand-ins" results-week-1/canvas.csv
  # The lock stands for another grader.
  flock "$(find target -path '*/course/rpc-1/taken')" cargo lab course grade ../first "${options[@]}" | tee ../said
  grep -q 'Ann .*(as before)' ../said || fail "Ann was graded again"
  expect "week 1 in full" results-week-1/canvas-all.csv
}

github_step() { sed -n "/- name: $1/,/^      - /p" tests/course/github.yml | sed '1,/run: |/d; $d'; }
gitlab_line() { sed -n "s/^    - \(cargo lab course $1\)/\1/p" tests/course/gitlab-ci.yml; }

# The instructor has downloaded the results of CI.
export_week_2() {
  rm -rf ../kept
  lab instructor course merge results --out ../kept --roster "$given/canvas.csv" --report canvas
  expect "week 2" ../kept/canvas.csv
}

# All hand in repositories. Bo skips the week, Di changes nothing, and Ed's code does not compile.
week_2() {
  lab instructor course handout ../week-2 week-2
  download week-2 cy di ed
  update ann week-2
  solve ann lock
  solve cy lock
  echo 'fn broken( {' >>../ed/labs/lock/src/table.rs
  local student part
  for student in ann cy di ed; do commit "$student"; done
  mkdir ../bin
  cat >../bin/gh <<'END'
#!/bin/sh
# Answers for GitHub, with the repositories beside this folder.
case $2 in
  list) printf '%s 2027-03-01T12:00:00Z\n' ds-ann ds-cy ds-di ds-ed other ;;
  clone) git clone --quiet "$(dirname "$0")/../${3#*/ds-}" "$4" ;;
esac
END
  chmod +x ../bin/gh
  export LAB=week-2 ROSTER=$given/canvas.csv
  PATH=$place/bin:$PATH PREFIX=ds- DEADLINE='2027-03-01 23:59:59 -0500' GITHUB_REPOSITORY_OWNER=class bash -ec "$(github_step Fetch)"
  for part in 1 2; do
    PART=$part PARTS=2 RUNNER_TEMP=$place SEED_KEY="a secret text" bash -ec "$(github_step Grade)"
  done
  bash -ec "$(github_step Merge)"
  export_week_2
  rm -r parts results
  for part in 1 2; do
    CI_NODE_INDEX=$part CI_NODE_TOTAL=2 SEED_KEY=$place/seed.key bash -ec "$(gitlab_line grade)"
  done
  bash -ec "$(gitlab_line merge)"
  export_week_2
}

# hide_test CONDITION: a hidden test of stage 5, with 2 points
hide_test() {
  mkdir -p tests/graded/rpc/hidden
  echo 'tests = [{ name = "a_word_is_no_integer", stage = 5, points = 2 }]' >tests/graded/rpc/hidden/tests.toml
  cat >tests/graded/rpc/hidden/tests.rs <<END
#[test]
fn a_word_is_no_integer() {
    sim::grade("A-I7 ChunkInvariance", |t| {
        t.check(dist_rpc::frame::parse(b":x\r\n").$1, "a word is no integer");
    });
}
END
}

# Three groups, whose ids are other students' numbers. Team B words an error differently, and Team C solves only stage 4.
week_3() {
  lab instructor course handout ../week-3 week-3
  download week-3 cy ed
  update_again ann week-3
  lab ann list
  said "Due now: week-3"
  said " 5 of 5 points"
  update bo week-3
  [ -f ../bo/book/src/lock/1-table.md ] || fail "Bo lacks the week that he has skipped"
  solve cy rpc
  sed -i 's/not an integer/no number/' ../cy/labs/rpc/src/frame.rs
  cp solutions/rpc/src/{client,server,message}.rs ../ed/labs/rpc/src
  upload bo "third/Team A_13_assignsubmission_file/workbook.zip"
  upload cy "third/Team B_15_assignsubmission_file/rpc.zip" labs/rpc
  upload ed "third/Team C_11_assignsubmission_file/rpc.zip" labs/rpc
  hide_test 'is_err_and(|error| error.to_string() == "not an integer")'
  lab instructor course grade ../third week-3 --roster "$given/moodle.csv" --report moodle
  expect "week 3" results-week-3/moodle.csv
  hide_test 'is_err()'
  sed 's/Team A,/&29/; s/Team B,/&27/; s/Team C,/&12/' "$given/moodle.csv" >../imported.csv
  lab instructor course grade ../third week-3 --roster ../imported.csv --report moodle
  said "changed: Di: 27 of 29 points -> 29 of 29 points"
  expect "week 3 with the fixed test" results-week-3/moodle.csv
  lab instructor course grade handed-in week-2 --seed-key ../seed.key --out ../kept --report canvas
  [ "$(grep -cF '(as before)' ../said)" -eq 5 ] || fail "a test of rpc has voided results of lock"
  expect "week 2" ../kept/canvas-all.csv
}

# time_again CLASS SIZE OPTION...: grades the class twice, and prints the time of the second run
time_again() {
  local TIMEFORMAT="        $2 students again, $1: %U s user, %S s system"
  local grade=(cargo lab course grade "../$1" week-3 --out "../$1-$2" "${@:3}")
  "${grade[@]}" >../said
  time "${grade[@]}" >../said
  [ "$(grep -cF '(as before)' ../said)" -eq "$2" ] || fail "a student was graded again"
}

# A second run reads each hand-in and each result. Compiling 2,000 hand-ins takes hours, so one class has a zipped workbook without
# work from each student, and the other one is a single group with a full result for each member.
measure() {
  local size number
  upload di untouched.zip
  upload cy group/everyone.zip labs/rpc
  mkdir ../workbooks
  for size in 200 2000; do
    for number in $(seq "$size"); do ln -f ../untouched.zip "../workbooks/student-$number.zip"; done
    time_again workbooks "$size"
    { echo Name,ID,Group && seq "$size" | sed 's/.*/Student &,&,everyone/'; } >../group.csv
    time_again group "$size" --roster ../group.csv
  done
}

# A course begins with the last release, and its instructor pulls this one in the middle of the term.
earlier() {
  local today rust
  today=$(git rev-parse HEAD)
  git clone --quiet "$repository" ../old
  git -C ../old checkout --quiet "$(tail -n 1 tests/releases.txt | cut -d ' ' -f 1)"
  # The instructor's clone has been at that release too.
  git checkout --quiet "$(git -C ../old rev-parse HEAD)"
  git pull --quiet --ff-only "$repository" "$today"
  [ ! -f ../old/rust-toolchain.toml ] || install_pinned old
  lab old course handout ../ann rpc --stages 1-2
  install_pinned ann
  rust=$(pinned ann)
  solve ann rpc
  upload ann first/ann_1_101_rpc.zip labs/rpc
  lab old course grade ../first rpc --stages 1-2 --roster "$given/canvas.csv" --out ../results
  mkdir ../late
  lab instructor course grade ../late week-1 --out ../results --dry-run
  said "cargo lab course rust $rust"
  lab instructor course rust "$rust"
  lab instructor course grade ../late week-1 --roster "$given/canvas.csv" --out ../results --report canvas
  not_said "differ in the compiler"
  expect "week 1" ../results/canvas.csv
  local name
  for name in lock cache hash-ring; do
    lab instructor course handout "../$name" "$name" --stages 1 --yes
  done
  # Ann's tests for rpc are from another release, so they may not compile with this one's simulator.
  if lab lock update ../ann; then fail "an update has left a lab at an earlier release"; fi
  said "it doesn't have rpc"
  lab instructor course handout ../so-far rpc lock --yes
  # The first update brings this release, and the second one compiles its updater in Ann's workbook.
  update ann so-far
  update ann cache
  update_again ann hash-ring
  [ -f ../ann/labs/rpc/tests/mine.rs ] || fail "an update has removed a file of an earlier lab"
  lab ann test rpc 1
  lab instructor course handout ../week-8 week-8 --course tests/course/course.toml
  said "reveals the solution to week-6 (raft 3-4)"
  update_again ann week-8
  [ "$(pinned ann)" = "$rust" ] || fail "the class has left Rust $rust"
}

cp "$given/course.toml" .
# Each workbook builds in its own folder, as on its owner's machine.
unset CARGO_TARGET_DIR
case ${1:-weeks} in
  weeks)
    week_1
    week_2
    week_3
    measure
    ;;
  earlier) earlier ;;
  *) fail "name weeks or earlier" ;;
esac
