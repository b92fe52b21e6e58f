#!/usr/bin/env bash
# The cache's shared store under shuttle: a scheduler that tries the orders in which threads can meet.
set -euo pipefail
cd "$(dirname "$0")/../../.."
cargo test --locked -p cache-server --features shuttle --test shared
