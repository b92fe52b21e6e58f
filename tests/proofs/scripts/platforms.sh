#!/usr/bin/env bash
# Checks that every package compiles for Windows and macOS, with its tests, examples and benchmarks. It links and runs nothing.
#
#   platforms.sh [windows|macos]
set -euo pipefail
cd "$(dirname "$0")/../../.."

# The features that have programs or tests behind them, and need no C compiler.
features=node/shell,lab-replay/own-system
for lab in hash-ring cache message-log two-phase-commit raft; do
  features+=,$lab-lab/server,$lab-solution/server
done

check() {
  local target=$1
  shift
  rustup target add "$target"
  cargo check --locked --keep-going --all-targets --target "$target" "$@"
}

windows() {
  if ! command -v x86_64-w64-mingw32-gcc >/dev/null; then
    echo "platforms: Windows was NOT checked, because x86_64-w64-mingw32-gcc is missing (Debian: gcc-mingw-w64-x86-64-win32)"
    exit 77
  fi
  check x86_64-pc-windows-gnu --workspace --features "$features,lock-lab/server,lock-solution/server"
  echo "platforms: every package compiles for Windows"
}

macos() {
  local target=aarch64-apple-darwin
  check "$target" --workspace --features "$features" --exclude lab-bench --exclude lab-book --exclude lock-server --exclude real
  check "$target" --package real --no-default-features --features rpc-reference,lock,hash-ring,cache,message-log,two-phase-commit,raft
  cat <<'TEXT'
platforms: every package compiles for macOS, except these, which need its C compiler and were NOT checked:
  lab-bench      criterion uses alloca
  lab-book       mdBook's parser of templates uses psm
  lock-server    Lua; so also the feature `server` of lock-lab and lock-solution
  real           only the shop and the checks, which include the lock server
TEXT
}

case "$*" in
  windows) windows ;;
  macos) macos ;;
  "")
    macos
    windows
    ;;
  *)
    echo "usage: platforms.sh [windows|macos]" >&2
    exit 2
    ;;
esac
