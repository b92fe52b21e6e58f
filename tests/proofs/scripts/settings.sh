#!/usr/bin/env bash
# Runs tests in a copy of the working tree, with many settings that users have, all at once. If root starts it, they run as `nobody`.
#   settings.sh test      the README's `cargo test`
#   settings.sh screens   the first stage, whose screens must equal their snapshots
set -euo pipefail
cd "$(dirname "$0")/../../.."

case ${1:-} in
  test) command=(cargo test --locked) ;;
  screens) command=(cargo test --locked --package lab-end-to-end -- --ignored screens::first_stage) ;;
  *) echo "usage: settings.sh test|screens" >&2; exit 2 ;;
esac

home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
workbook="$home/my workbook"
mkdir "$workbook" "$home/.cargo"
git ls-files -z --cached --others --exclude-standard |
  tar --create --null --ignore-failed-read --files-from - |
  tar --extract --directory "$workbook"

# Another user cannot read this user's toolchain and crates, so the new home gets its own.
sysroot=$(rustc --print sysroot)
mkdir "$home/rust"
cp -R "$sysroot/bin" "$sysroot/lib" "$home/rust"
cargo vendor --quiet --locked "$home/crates" >/dev/null

# Not sh: dash drops cargo's variables that have a hyphen in their name.
printf '#!/bin/bash\nexec "$@"\n' >"$home/wrapper"
chmod +x "$home/wrapper"
cat >"$home/.cargo/config.toml" <<CONFIG
[build]
target = "$(rustc --print host-tuple)"
rustc-wrapper = "$home/wrapper"

[source]
crates-io.replace-with = "copied"
copied.directory = "$home/crates"
CONFIG

settings=(
  HOME="$home" PATH="$home/rust/bin:/usr/local/bin:/usr/bin:/bin"
  RUST_BACKTRACE=full RUST_LOG=trace RUST_TEST_NOCAPTURE=1 RUST_TEST_THREADS=16 RUSTFLAGS=-Dwarnings
  CARGO_TERM_COLOR=always CARGO_TERM_VERBOSE=true CARGO_TERM_PROGRESS_WHEN=always CARGO_TERM_PROGRESS_WIDTH=80
  NO_COLOR=1 TERM=dumb LANG=C
)
command=(env -i "${settings[@]}" "${command[@]}")
if [ "$(id -u)" -eq 0 ]; then
  chown -R nobody "$home"
  command=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups "${command[@]}")
fi

cd "$workbook"
ulimit -n 256
"${command[@]}"
