#!/usr/bin/env bash
# package.sh [COMMIT]: packs that commit, or the last one, as target/package/lab-VERSION.tar.gz, and prints the file's path.
# `cargo install` can install `lab` from it without the repository.
#
# It isn't a `.crate`, because `lab` needs three more of our packages and the workbook's files, and none of those is in a registry.
set -euo pipefail
cd "$(dirname "$0")/../../.."
commit=${1:-HEAD}
version=$(git show "$commit:Cargo.toml" | sed -n 's/^version = "\(.*\)"$/\1/p')
directory=${CARGO_TARGET_DIR:-$PWD/target}/package
mkdir -p "$directory"
git archive --prefix "lab-$version/" --output "$directory/lab-$version.tar.gz" "$commit" -- . ':!.github'
echo "$directory/lab-$version.tar.gz"
