#!/usr/bin/env bash
# The page "Writing a lab" on a fresh clone: from `new-lab` to a graded submission. Then cargo and `cargo lab` in a lab's folder.
set -euo pipefail
cd "$(dirname "$0")/../../.."
. tests/proofs/scripts/clone.sh
keep_current_rust
root=$PWD
place=$(mktemp -d)
trap 'rm -rf "$place"' EXIT
git clone --quiet . "$place/workbook"
cd "$place/workbook"

# lab WORDS…: the runner of this clone does the work; it finds the workbook by the folder it is called in.
lab() { cargo --quiet run --profile runner --manifest-path "$root/Cargo.toml" --package lab --no-default-features -- "$@"; }
fail() { echo "new-lab: FAILED: $1" >&2; exit 1; }

lab course new-lab register
rustfmt ${NEWEST_RUST:+"+$NEWEST_RUST"} --edition 2024 --check \
  solutions/register/src/lib.rs labs/register/src/lib.rs tests/graded/register/*.rs
lab check register
lab check links
lab check release --write
lab course handout ../for-students register

# Ann solves both tasks. Bob stores every update, so he passes only the test without faults.
mkdir ../handed-in
for student in ann bob; do cp -r ../for-students/labs/register "../handed-in/$student"; done
cp solutions/register/src/lib.rs ../handed-in/ann/src
sed 's/if update.version > self.entry.version/if true/' solutions/register/src/lib.rs >../handed-in/bob/src/lib.rs
# A manifest that is handed in has no effect.
echo '[package' >../handed-in/ann/Cargo.toml
lab course grade ../handed-in register --out ../results
cat ../results/course.csv
grep -q '^"ann",graded,10,' ../results/course.csv || fail "Ann does not have 10 points"
grep -q '^"bob",graded,3,' ../results/course.csv || fail "Bob does not have 3 points"

cd ../for-students/labs/register/src
timeout 600 cargo --quiet lab --version || fail "cargo lab does not start in the lab's folder"
cargo tree --quiet --locked --depth 0 | grep -q '^register-lab .*labs/register)$' || fail "cargo selects another package in the lab's folder"
echo "new-lab: ok"
