#!/usr/bin/env bash
# A class of the lock lab, graded in the sandbox as an instructor does it, with at least one student for each status.
# With a number it plants so many students, and measures: `course.sh 200`.
set -euo pipefail
cd "$(dirname "$0")/../../.."
count=${1:-10}
place=$(mktemp -d)
trap 'rm -rf "$place"' EXIT
class=$place/class
mkdir "$class"

# The states of a lab between the skeleton and the reference, made by the runner as a learner would: `stage3` has stages 1 to 3.
states=$place/states
git clone --quiet . "$states/workbook"
(
  cd "$states/workbook"
  # The runner of this clone does the work; it finds the workbook by the folder it is called in.
  lab() { cargo --quiet run --profile runner --manifest-path "$OLDPWD/Cargo.toml" --package lab --no-default-features -- "$@" >/dev/null; }
  cp -r labs/lock ../skeleton
  lab solution lock --write --yes
  # Who has finished has written more own tests, too.
  { echo "mod further {" && cat tests/graded/lock/own_tests.rs && echo "}"; } >>labs/lock/tests/mine.rs
  cp -r labs/lock ../stage5
  for stage in 5 4 3 2; do
    lab reset lock "$stage"
    cp -r labs/lock "../stage$((stage - 1))"
  done
)

# What a student can hand in, with the status and the points of each stage. Nobody has tests of their own, which are 3 of the 20 points
# of stage 3.
none="0 0 0 0 0" empty="    "
declare -A wanted=(
  [finished]="graded 15 20 17 15 20" [in a workbook]="graded 15 20 17 0 0" [broken]="does not compile $none"
  [a note]="needs a look $empty" [unchanged]="nothing handed in $none" [unchanged archive]="nothing handed in $none"
  [two tries]="graded 15 20 0 0 0" [damaged archive]="needs a look $empty" [links]="needs a look $empty"
  [single files]="graded 15 20 17 15 20" [stage 4]="graded 15 20 17 15 0" [stage 1]="graded 15 0 0 0 0"
)
first=(finished "in a workbook" broken "a note" unchanged "unchanged archive" "two tries" "damaged archive" links "single files")
# In a larger class most have written something: of ten, three have finished, and five are on their way.
others=(finished "in a workbook" "two tries" broken "stage 4" "single files" "stage 1" unchanged finished "in a workbook")
kind_of() { if [ "$1" -lt 10 ]; then echo "${first[$1]}"; else echo "${others[$1 % 10]}"; fi; }

# own STATE TO NAME: the files of that state. In those that have tasks, each student has moved every line and has a function of their
# own, so that no two hand in the same.
own() {
  cp -r "$states/$1" "$2"
  local file
  for file in $(cd "$states/skeleton" && grep -l 'todo!("task' src/*.rs); do
    sed -i "1i // By $3." "$2/$file"
    printf '\nfn helper_%s(n: u64) -> u64 {\n    n + 1\n}\n' "${3##* }" >>"$2/$file"
  done
}
# plant NAME KIND: what one student hands in
plant() {
  local to=$class/$1
  case $2 in
    finished) own stage5 "$to" "$1" ;;
    "in a workbook") mkdir -p "$to/labs" && own stage3 "$to/labs/lock" "$1" && cp -r labs/node "$to/labs/" ;;
    broken) own stage5 "$to" "$1" && echo 'fn broken( {' >>"$to/src/lib.rs" ;;
    "a note") mkdir "$to" && echo "I was ill." >"$to/note.txt" ;;
    unchanged) cp -r "$states/skeleton" "$to" ;;
    "unchanged archive") tar -C "$states" -czf "$to.tar.gz" skeleton ;;
    "two tries") mkdir "$to" && own stage1 "$to/v9" "$1" && own stage2 "$to/v10" "$1" ;;
    "damaged archive") head -c 3000 /dev/urandom >"$to.zip" ;;
    links) mkdir -p "$to/src" && ln -s "$states"/stage5/src/*.rs "$to/src" ;; # they are not followed
    "single files") own stage5 "$place/own" "$1" && mkdir "$to" && cp "$place"/own/src/*.rs "$to" && rm -r "$place/own" ;;
    "stage "*) own "stage${2#stage }" "$to" "$1" ;;
  esac
}
name_of() { printf 'student %03d' "$1"; }
for ((i = 0; i < count; i++)); do plant "$(name_of "$i")" "$(kind_of "$i")"; done

# The grader looks for a course's version of Rust in the workbook and its reflog, and a new clone has neither.
git -C "$states/workbook" restore labs
cd "$states/workbook"

# The dry run finds every student, and the same ones need a look.
time cargo lab course grade "$class" lock --dry-run >"$place/dry" || [ $? -eq 1 ]
grep -F "$count students: " "$place/dry" | grep -F ", 3 needs a look"

# What all students share is compiled once, and measured on its own.
mkdir "$place/nobody"
time cargo lab course grade "$place/nobody" lock --out "$place/none"
ended=0
time cargo lab course grade "$class" lock --out "$place/results" | tee "$place/said" || ended=$?
[ "$ended" -eq 1 ] # a student needs a look

wrong=0
for ((i = 0; i < count; i++)); do
  name=$(name_of "$i") kind=$(kind_of "$i")
  line=$(grep -F "\"$name\"," "$place/results/course.csv")
  IFS=, read -r _ status _ _ p1 p2 p3 p4 p5 _ <<<"$line"
  seconds=$(sed -n "s/.*  $name  .* points, \([0-9]*\) s.*/\1/p" "$place/said")
  printf '%s\t%s\n' "$kind" "${seconds:-0}" >>"$place/seconds"
  [ "$status $p1 $p2 $p3 $p4 $p5" = "${wanted[$kind]}" ] && continue
  printf 'FAILED  %s: wanted %s: %s\n' "$kind" "${wanted[$kind]}" "$line"
  wrong=$((wrong + 1))
done
awk -F '\t' '{ n[$1]++; s[$1] += $2 } END { for (k in n) printf "        %-18s %3d students, %3.0f s each\n", k, n[k], s[k] / n[k] }' \
  "$place/seconds"
[ "$wrong" -eq 0 ]
echo "ok      $count students are judged right"
