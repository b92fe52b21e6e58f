#!/usr/bin/env bash
# The package `lab` with the workbook in it: target/package/lab-VERSION.crate, from which `cargo install` needs no repository.
# What it carries is the last commit.
set -euo pipefail
cd "$(dirname "$0")/../../.."
packed=tests/tools/lab/packed
trap 'rm -rf "$packed"' EXIT
mkdir -p "$packed"
git archive --output "$packed/workbook.tar" HEAD
cargo package --package lab --allow-dirty "$@"
