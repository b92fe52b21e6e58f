#!/usr/bin/env bash
# rustfmt would change no Rust file, including those that `cargo fmt` does not find.
set -euo pipefail
cd "$(dirname "$0")/../../.."
cargo fmt --all --check
rustfmt --edition 2024 --check tests/graded/*/s[0-9]_*/*.rs tests/graded/*/live.rs tests/proofs/comparisons/maps/mod.rs
