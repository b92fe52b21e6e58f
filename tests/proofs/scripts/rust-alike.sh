#!/usr/bin/env bash
# The oldest and the newest Rust give the same runs and the same grades, and their rustfmts don't upset the commands that compare
# code. Each version writes what it finds into a directory of its own, and the two directories have to be equal.
set -euo pipefail
cd "$(dirname "$0")/../../.."
. tests/proofs/scripts/learner.sh
unset CARGO CARGO_TARGET_DIR CARGO_BUILD_BUILD_DIR
repository=$PWD place=$(mktemp -d)
trap 'rm -rf "$place"' EXIT
last_release=$(grep -o '^[0-9a-f]\+' tests/releases.txt | tail -n 1)
if ! git cat-file -e "$last_release^{tree}"; then
  echo "NOT RUN this clone doesn't have the commit $last_release. Try: git fetch --unshallow"
  exit 77
fi
echo "a key for seeds that no test was tuned on" >"$place/seed.key"

fail() { printf 'FAILED  %s\n' "$1"; exit 1; }
lab() { cargo --quiet lab "$@" </dev/null; }
format_labs() { find labs -path 'labs/*/src/lib.rs' -not -path 'labs/servers/*' -exec rustfmt --edition 2024 "$@" {} +; }

# An editor formats the code that the short course filled in. Leaving the course must still restore the skeletons.
format_the_short_course() { # RUSTFMT_OPTION…
  local output
  lab short --yes >/dev/null
  format_labs "$@"
  output=$(lab short --leave --yes)
  [[ $output == *"removed our code"* && $output != *edited* ]] || fail "short --leave, after rustfmt $*: $output"
  git checkout --quiet labs
  rm -r .lab
}

# A learner of the last release has finished every lab, and formatted it.
update_formatted_labs() {
  local old=$place/old solution output
  mkdir "$old"
  git archive "$last_release" | tar -x -C "$old"
  for solution in "$old"/solutions/*/src; do
    cp -r "$solution" "$(dirname "${solution/\/solutions\//\/labs\/}")"
  done
  (cd "$old" && format_labs)
  output=$(lab update "$old")
  [[ $output != *"not updated"* ]] || fail "update: $output"
  cp -r "$old/labs" "$found/updated-labs"
  rm -r "$old"
}

# A report has each test's result, seed, faults, message and number of checks. Only the times and the compiler may differ.
grade() { # NAME LAB STAGES
  local status=0
  lab grade "$2" --stages "$3" --seed-key "$place/seed.key" --format json >"$place/report.json" || status=$?
  [ $status -le 1 ] || fail "$1: grade exited with $status"
  jq 'del(.toolchain, (.. | .seconds?))' "$place/report.json" >"$found/$1.json"
  jq --exit-status '[.. | .verdict? // empty] | any(. == "passed") and all(. != "not_built")' "$found/$1.json" >/dev/null ||
    fail "$1: no test passed, or one didn't compile"
}

grade_solutions() {
  local name
  for name in $(cd solutions && echo */ | tr -d /); do
    cp -r "solutions/$name/src" "labs/$name"
    grade "solved-$name" "$name" "2,$(grep -cx '\[\[stage\]\]' "tests/graded/$name/lab.toml")"
  done
  git checkout --quiet labs
}

# A hunt is our solution with a bug, as the installed rustfmt lays it out. We take the first hunt of each lab.
fail_hunts() {
  local hunt state name trace
  for hunt in $(lab hunt | awk '/ min  / && !seen[$4]++ { print $1 }'); do
    lab_until "$results_line" hunt "$hunt" --yes >/dev/null || fail "the hunt $hunt didn't start"
    # How much of this state exists depends on when we stopped the hunt.
    state=.lab/hunt-runs/$hunt/.lab
    rm -r "$state"
    if lab test "$hunt" >"$found/screen-$hunt.txt" 2>/dev/null; then fail "the hunt $hunt passes as given"; fi
    cp -r ".lab/hunts/$hunt/src" "$found/code-$hunt"
    # A test that calls a function directly has no trace.
    find "$state" -path '*/traces/failures/*' -name '*.json' -printf '%f %p\n' |
      while read -r name trace; do jq . "$trace" >"$found/run-$hunt-$name"; done
  done
  compgen -G "$found/run-*" >/dev/null || fail "no hunt failed in a simulated run"
}

for version in "${OLDEST_RUST:?run this through cargo jobs}" "${NEWEST_RUST:?}"; do
  export RUSTUP_TOOLCHAIN=$version
  found=$place/$version
  mkdir "$found"
  # The same path for both versions, in case a message has it.
  git clone --quiet "$repository" "$place/clone"
  cd "$place/clone"

  format_labs --check
  format_the_short_course
  format_the_short_course --config max_width=80,hard_tabs=true
  update_formatted_labs
  echo "ok      $version: rustfmt leaves the skeletons alone, and upsets neither the short course nor an update"
  fail_hunts
  grade_solutions

  cd "$place"
  rm -rf clone
done

diff --recursive --unified "$OLDEST_RUST" "$NEWEST_RUST" || fail "the two versions differ"
echo "ok      $(find "$found" -name 'run-*' | wc -l) failing runs and $(find "$found" -name 'solved-*' | wc -l) grades are the same"
