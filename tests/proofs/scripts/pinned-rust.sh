#!/usr/bin/env bash
# The versions of Rust that earlier commits pin in their rust-toolchain.toml. By default, it reads the commits in tests/releases.txt.
#   pinned-rust.sh                     succeeds if all of them are installed, and so is the default Rust's own number
#   pinned-rust.sh --install           installs them
#   pinned-rust.sh --list [COMMIT…]    prints them, the oldest first
set -euo pipefail
cd "$(dirname "$0")/../../.."
mode=${1-} commits=("${@:2}")
[ ${#commits[@]} -gt 0 ] || mapfile -t commits < <(grep -o '^[0-9a-f]\+' tests/releases.txt)

is_installed() {
  rustup run "$1" cargo fmt --version && rustup run "$1" cargo clippy --version
}

# A commit may not have a pin. If a shallow clone lacks the commit itself, the job that needs it says so.
versions=$(
  printf '%s:rust-toolchain.toml\n' "${commits[@]}" | git cat-file --batch |
    sed -n 's/^channel = "\(.*\)"$/\1/p' | sort --unique --version-sort
)
# A handout pins the default Rust by its number, which rustup treats as another toolchain than `stable`.
[ "$mode" = --list ] || versions+=" $(rustc --version | cut -d ' ' -f 2)"
for version in $versions; do
  case $mode in
    "") is_installed "$version" ;;
    --install)
      # Rustup may reinstall a version that's already there, which breaks any build that's using it.
      is_installed "$version" >/dev/null 2>&1 ||
        rustup toolchain install "$version" --no-self-update --profile minimal --component rustfmt,clippy
      ;;
    --list) echo "$version" ;;
    *) echo "usage: pinned-rust.sh [--install | --list [COMMIT…]]" >&2; exit 2 ;;
  esac
done
