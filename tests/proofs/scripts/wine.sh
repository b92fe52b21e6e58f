#!/usr/bin/env bash
# Runs the workbook as Windows programs, under wine. tests/docs/programs.md says what this shows and what wine hides.
#
#   wine.sh test        `cargo test`, cross-compiled
#   wine.sh window      the first ten minutes with the Windows toolchain: the window, the book and the debugger
#   wine.sh commands    with the same toolchain: `test`, `doctor`, the refusals, `update` and `new-system`
#   wine.sh             all three
#
# It tests the files that git tracks. The set-up stays in ~/.cache/workbook-wine, which you may delete.
set -euo pipefail
cd "$(dirname "$0")/../../.."

case "$*" in
  "")
    for part in test window commands; do
      bash tests/proofs/scripts/wine.sh "$part"
    done
    exit
    ;;
  test) machine="test" ;;
  window | commands) machine=learner ;;
  *)
    echo "usage: wine.sh [test|window|commands]" >&2
    exit 2
    ;;
esac

missing=()
for program in wine wineserver x86_64-w64-mingw32-gcc rustup git tmux curl flock; do
  command -v "$program" >/dev/null || missing+=("$program")
done
if [ ${#missing[@]} -gt 0 ]; then
  echo "wine: NOT RUN, because these programs are missing: ${missing[*]}"
  echo "On Debian: apt install wine wine64 gcc-mingw-w64-x86-64-win32 git tmux curl"
  exit 77
fi

# shellcheck source=tests/proofs/scripts/wine/machine.sh
source tests/proofs/scripts/wine/machine.sh
# shellcheck source=tests/proofs/scripts/wine/learner.sh
source tests/proofs/scripts/wine/learner.sh

# The builds belong to the clones in the cache.
unset CARGO_TARGET_DIR CARGO_BUILD_BUILD_DIR
prepare_machine "$machine"
case $1 in
  test) cargo_test ;;
  window) try_window ;;
  commands) try_commands ;;
esac
# `commands` uses what `window` has built. The other builds serve only once.
[ "$1" = window ] || find "$cache/$machine" -maxdepth 4 -type d '(' -name target -o -name '* build' ')' -not -path '*/crates/*' -prune -exec rm -rf {} +
echo "wine: $1 passed"
