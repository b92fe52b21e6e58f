#!/usr/bin/env bash
# The book of the last commit: lab-book's own tests pass, it builds with our builder
# and with the stock one of the same version, every link of the stock book leads somewhere, and it works in a real browser.
set -euo pipefail
cd "$(dirname "$0")/../../.."
. tests/proofs/scripts/clone.sh
reset_clone
(
  enter_clone
  build_lab_book
  cargo_lab_book test
  cargo_lab_book build --example stock
  LAB_BOOK=$lab_book MDBOOK=$book_target/runner/examples/stock bash tests/proofs/browser/run.sh
)
bash tests/proofs/browser/explore.sh
