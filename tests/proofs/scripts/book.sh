#!/usr/bin/env bash
# The book builds with our builder and with the stock one of the same version, every link of the stock book leads somewhere, and the
# book works in a real browser. With `--pages lock/`, the checks that open page after page take only these.
set -euo pipefail
cd "$(dirname "$0")/../../.."
cargo build --locked --quiet --profile book --package lab-book --bins --example stock
built=${CARGO_TARGET_DIR:-$PWD/target}/book
LAB_BOOK=$built/lab-book MDBOOK=$built/examples/stock bash tests/proofs/browser/run.sh "$@"
