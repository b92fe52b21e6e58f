#!/usr/bin/env bash
# "Six patterns in Rust": lints each program, and follows its rendered page on the real system. `patterns.sh redis` checks only one.
set -euo pipefail
cd "$(dirname "$0")/../../.."
[ $# -gt 0 ] || set -- memcached redis postgres consul etcd kafka
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
BOOK=$(mktemp -d)
trap 'rm -rf "$BOOK"' EXIT
[ -n "${LAB_BOOK-}" ] || cargo build --locked --quiet --profile book --package lab-book --bins --example stock
"${LAB_BOOK:-$target/book/lab-book}" build --book book --out "$BOOK"

# `real.sh` keeps its Consul in the same folder.
consul=$target/real/real/consul
PATH=${POSTGRES_BIN:+$POSTGRES_BIN:}$PATH:$consul$(printf ':%s' /usr/lib/postgresql/*/bin)
[[ $* != *consul* ]] || command -v consul || (cd tests/exercises/real/consul && go build -o "$consul/consul" .)

# The package and the crates from the pages share what is compiled, so they all use the Rust that lints.
[ -z "${NEWEST_RUST-}" ] || export RUSTUP_TOOLCHAIN=$NEWEST_RUST
export BOOK CARGO_TARGET_DIR=$target/patterns CARGO_BUILD_BUILD_DIR=$target/patterns
export CARGO_PROFILE_DEV_DEBUG=false CFLAGS="-O0 -g0" CXXFLAGS="-O0 -g0"
cargo update --quiet --manifest-path tests/patterns/Cargo.toml
for name; do
  cargo clippy --quiet --manifest-path tests/patterns/Cargo.toml --features "$name" --bin "$name" --example "$name" -- -D warnings
  node tests/proofs/patterns/faults.mjs "$name"
done
