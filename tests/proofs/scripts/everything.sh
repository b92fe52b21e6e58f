#!/usr/bin/env bash
# The test of a whole lab, optimised and with many runs. With KEYS, it makes RUNS runs under each of that many fresh seed keys.
#   tests/proofs/scripts/everything.sh LAB RUNS [KEYS]
set -euo pipefail
cd "$(dirname "$0")/../../.."
lab=${1:?name a lab} runs=${2:?give the number of runs} keys=${3:-0}

run_test() {
  LAB_SEEDS=$runs cargo test --quiet --locked --profile dev --config profile.dev.package.lab-proofs.opt-level=1 \
    --package lab-proofs --test "$lab" -- --exact everything::everything_at_once | tee /dev/stderr | grep -c ' 1 passed' >/dev/null
}

if [ "$keys" -eq 0 ]; then
  run_test
  echo "everything: $lab passed $runs runs"
  exit
fi
for _ in $(seq "$keys"); do
  LAB_SEED_KEY=$(od -An -N8 -tx8 /dev/urandom | tr -d ' ')
  export LAB_SEED_KEY
  echo "everything: LAB_SEED_KEY=$LAB_SEED_KEY"
  run_test
done
echo "everything: $lab passed $((runs * keys)) runs with fresh seeds"
