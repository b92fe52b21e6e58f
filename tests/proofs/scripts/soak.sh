#!/usr/bin/env bash
# No false failure: the tests whose outcome depends on the seed, over fresh seed keys, fifty keys a
# process; then whole suites under CPU load. Takes up to an hour; CI does not call it.
#   tests/proofs/scripts/soak.sh LAB [KEYS] [SUITES] [MINUTES]
# When the MINUTES are over it says how many of the KEYS it has got through.
set -uo pipefail
cd "$(dirname "$0")/../../.."
lab=${1:?name a lab} keys=${2:-3000} suites=${3:-200} minutes=${4:-60}
# Optimised, in a folder of its own: a key of Raft takes 3.3 s of processor time instead of 5.3.
export CARGO_PROFILE_DEV_OPT_LEVEL=3 CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$PWD/target}/soak
export CARGO_BUILD_BUILD_DIR=$CARGO_TARGET_DIR
base=$(od -An -N8 -tx8 /dev/urandom | tr -d ' ')
package=$lab-solution
tests=$(awk -F'"' '/^\[\[stage\]\]/ { slug = "" } /^number/ { split($0, n, " = ") } /^slug/ { slug = $2; gsub(/-/, "_", slug) }
  /^ *{ name = .* kind = "swarm"/ { print "s" n[2] "_" slug, $2 }' \
  "tests/graded/$lab/lab.toml")
[ -n "$tests" ] || { echo "soak: tests/graded/$lab/lab.toml names no swarm test; soak-designs.sh runs judged tests"; exit 1; }
listed=$(cargo test --quiet --profile dev -p "$package" --test stages -- --list) || exit 1
full_name() { sed -n "s/^\($1::\(.*::\)\?$2\): test$/\1/p" <<<"$listed"; } # STAGE TEST
while read -r stage test; do
  [ -n "$(full_name "$stage" "$test")" ] || { echo "soak: $stage has no test $test"; exit 1; }
done <<<"$tests"
echo "soak: base key $base, $keys keys"
logs=$(mktemp -d)
end=$((SECONDS + minutes * 60)) chunk=50
run_keys() { # STAGE TEST FIRST COUNT: in a process of their own, so that what was done before counts
  LAB_SEED_KEY=$(printf '%s%08x' "${base:0:8}" "$3") LAB_KEYS=$4 \
    cargo test --quiet --profile dev -p "$package" --test stages -- --exact "$(full_name "$1" "$2")" >"$logs/$2" 2>&1 ||
    { cp "$logs/$2" "$logs/$2.failed"; touch "$logs/bad"; echo "soak: $2: FAILED (see $logs/$2.failed)"; }
}
done_keys=0
while [ "$done_keys" -lt "$keys" ] && [ "$SECONDS" -lt "$end" ]; do
  count=$((keys - done_keys < chunk ? keys - done_keys : chunk))
  while read -r stage test; do
    while [ "$(jobs -rp | wc -l)" -ge "$(nproc)" ]; do wait -n; done
    run_keys "$stage" "$test" "$done_keys" "$count" &
  done <<<"$tests"
  wait
  done_keys=$((done_keys + count))
  echo "soak: $done_keys keys for each of $(wc -l <<<"$tests") tests, $SECONDS s"
done
bad=0
[ -e "$logs/bad" ] && bad=1
[ "$bad" -eq 0 ] && awk -v n="$done_keys" \
  'BEGIN { printf "soak: 0 failures in %d keys for each test: with 95 %% certainty fewer than one in %d\n", n, n / 3 }'
# Whole suites, eight at a time: each is the load of the others.
run_suite() { # NUMBER
  LAB_SEED_KEY=$(printf '%s%08x' "${base:0:8}" "$1") \
    cargo test --quiet --profile dev -p "$package" --tests >"$logs/suite.$1" 2>&1 &&
    rm "$logs/suite.$1" || echo "soak: suite $1: FAILED (see $logs/suite.$1)"
}
for i in $(seq "$suites"); do
  while [ "$(jobs -rp | wc -l)" -ge 8 ]; do wait -n; done
  run_suite "$i" &
done
wait
failed=$(find "$logs" -name 'suite.*' | wc -l)
echo "soak: $failed of $suites whole suites failed, eight at a time, $SECONDS s"
[ "$bad" -eq 0 ] && [ "$failed" -eq 0 ]
