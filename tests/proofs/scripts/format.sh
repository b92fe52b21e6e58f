#!/usr/bin/env bash
# rustfmt would change no Rust file, including those that `cargo fmt` does not find.
set -euo pipefail
cd "$(dirname "$0")/../../.."
cargo fmt --all --check
cargo fmt --check --manifest-path tests/proofs/comparisons/Cargo.toml
cargo fmt --check --manifest-path tests/patterns/Cargo.toml
rustfmt --edition 2024 --check tests/graded/*/live.rs
