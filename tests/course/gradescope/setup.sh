#!/usr/bin/env bash
# Gradescope runs this once, when it builds the image. It installs Rust and compiles the code that all students share.
# The archive holds `setup.sh`, `run_autograder`, the file `lab` with the lab's name or an assignment's, and the workbook in `workbook/`.
# If only some of a lab's stages count, add the file `stages` with their numbers, such as `1-3`. Either way, the workbook's course file
# decides the route. The book's page "Grade a class" has the steps.
set -euo pipefail
cd /autograder/source/workbook
[ -f rust-toolchain.toml ] || [ -f rust-toolchain ] || { echo "This course hasn't recorded its version of Rust. Run 'cargo lab course rust VERSION', and zip the workbook again."; exit 2; }
apt-get update -qq
apt-get install -y -qq curl gcc libc6-dev
# Students' code runs as other users. They can use these two directories, but not /autograder.
export RUSTUP_HOME=/opt/rustup TMPDIR=/opt/grader
mkdir -p "$TMPDIR"
chmod go= /autograder
curl --proto '=https' --tlsv1.2 -sSf https://sh.rustup.rs | sh -s -- -y --profile minimal --default-toolchain none
. "$HOME/.cargo/env"
rustup toolchain install
# An editor may have added a byte order mark, a carriage return or spaces.
word() { [ ! -f "$1" ] || LC_ALL=C tr -cd 'A-Za-z0-9_,-' <"$1"; }
lab=$(word ../lab) stages=$(word ../stages)
# All submissions share one key, or students could upload the same code until they got lucky.
[ -f ../seed.key ] || od -An -N32 -tx1 /dev/urandom >../seed.key
mkdir -p ../nobody
cargo lab course grade ../nobody "${lab:?the file lab is missing or empty}" ${stages:+--stages "$stages"} --switch-users --out ../none
