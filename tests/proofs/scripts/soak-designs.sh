#!/usr/bin/env bash
# No right design fails: the judged tests of the challenges, the capstone or the finale, on each right design, with many seeds and fresh seed keys.
#   tests/proofs/scripts/soak-designs.sh LAB [SEEDS] [KEYS] [DESIGN…]
# A design is `reference`, `foreign`, a variant, or `raft` for the challenges. Takes hours; CI does not call it.
# JOBS tests run at once. TESTS is a regular expression that selects tests by name.
set -euo pipefail
cd "$(dirname "$0")/../../.."
lab=${1:?name a lab} seeds=${2:-2000} keys=${3:-50} designs=("${@:4}")
proofs=tests/proofs/labs/$lab copy=$PWD/target/soak-designs
if [ ${#designs[@]} -eq 0 ]; then
  for path in reference "$proofs"/variants/* "$proofs"/foreign "solutions/$lab"/{variants,designs}/*; do
    if [ "$path" = reference ] || [ -e "$path" ]; then path=${path##*/} && designs+=("${path%.*}"); fi
  done
fi
mkdir -p "$copy/logs"
git ls-files -z | tar --null -cf - -T - | tar -xf - -C "$copy"
judged=$(awk -F'"' '/^ *{ name = .* kind = "judged"/ { print $2 }' "tests/graded/$lab/lab.toml")

# build DESIGN: prints the path of an optimised program with the design's tests.
build() {
  local target=(--package "$lab-solution" --test stages) src=$copy/solutions/$lab/src
  cp -r "solutions/$lab/src/." "$src"
  if [ -f "solutions/$lab/designs/$1.rs" ]; then
    target=(--package lab-proofs --test "$lab-$1")
  elif [ -f "$proofs/variants/$1.md" ]; then
    sed -n '/^--- /,/^```$/{/^```$/!p;}' "$proofs/variants/$1.md" | patch --silent -p1 -d "$copy" >&2 || return
  elif [ "$1" = foreign ]; then
    cp "$proofs"/foreign/*.rs "$src" || return
  elif [ -d "solutions/$lab/variants/$1" ]; then
    cp "solutions/$lab/variants/$1"/*.rs "$src" || return
  elif [ "$1" != reference ]; then
    cp "$proofs/variants/$1"/*.rs "$src" || return
  fi
  (cd "$copy" && CARGO_INCREMENTAL=0 cargo test --quiet --profile dev --no-run --message-format json-render-diagnostics "${target[@]}" \
    --config profile.dev.opt-level=3 --config 'profile.dev.lto=false' --config profile.dev.package.lab-proofs.opt-level=3) |
    sed -n 's/.*"executable":"\([^"]*\)".*/\1/p' | tail -n 1
}

# run PROGRAM TEST LOG VARIABLE=VALUE…
run() {
  local start=$SECONDS verdict=ok
  (cd "$copy/solutions/$lab" && env "${@:4}" "$1" --exact "$2") >"$3" 2>&1 || verdict="FAILED (see $3)"
  echo "$verdict: ${3##*/}, $((SECONDS - start)) s" | tee -a "$copy/logs/$lab"
}

: >"$copy/logs/$lab"
for design in "${designs[@]}"; do
  program=$copy/logs/$lab.$design.program
  built=$(build "$design")
  cp "$built" "$program"
  for test in $("$program" --list --format terse | sed 's/: test$//' | grep -Fw "$judged" | grep -E "${TESTS:-.}"); do
    for how in "LAB_SEEDS=$seeds" "LAB_KEYS=$keys"; do
      while [ "$(jobs -rp | wc -l)" -ge "${JOBS:-2}" ]; do wait -n; done
      key=$(od -An -N8 -tx8 /dev/urandom | tr -d ' ')
      run "$program" "$test" "$copy/logs/$design.${test##*::}.$how.$key" "$how" "LAB_SEED_KEY=$key" &
    done
  done
done
wait
echo "$(grep -c '^ok' "$copy/logs/$lab") of $(wc -l <"$copy/logs/$lab") passed"
[ -s "$copy/logs/$lab" ] && ! grep -qv '^ok' "$copy/logs/$lab"
