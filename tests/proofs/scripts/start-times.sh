#!/usr/bin/env bash
# How long a new user waits: ten figures for each commit, from a fresh clone with the crates downloaded. Linux only.
#   start-times.sh 1e6562e HEAD                 all figures; about an hour on two cores
#   FIGURES="screen result" start-times.sh      only these, of HEAD
#
#   screen    `cargo lab` until its first screen         install   `cargo install --git URL lab`
#   result    … until the first result of the first lab  test      `cargo test`
#   book      … until the book is served                 tests     `cargo test`, and `cargo proofs` where it exists
#   save      a save until its verdict: median of 21     site      `cargo lab site`, after the tests
#   capstone  the first result of its stage 1            shop      `cargo lab shop --solution` until it serves, after that
#
# Each figure is in seconds on the clock, and in processor seconds of all processes until then. Only the second kind means something on
# a busy machine. The last column compares the seconds on the clock with those of the first commit. `LOG=FILE` keeps what the
# commands have printed.
#
# All commits use one compiler: RUSTUP_TOOLCHAIN if it's set, or else the newest that one of them pins, or else the default.
set -euo pipefail
cd "$(dirname "$0")/../../.."
all="screen result book save install test tests site capstone shop"
repository=$PWD figures=" ${FIGURES:-$all} "
for figure in $figures; do
  [[ " $all " == *" $figure "* ]] || { echo "there is no figure $figure" >&2; exit 2; }
done
[ $# -gt 0 ] || set -- HEAD
commits=()
for name in "$@"; do
  commits+=("$(git rev-parse --short "$name^{commit}")")
done
if [ -z "${RUSTUP_TOOLCHAIN-}" ]; then
  pin=$(bash tests/proofs/scripts/pinned-rust.sh --list "${commits[@]}" | tail -n 1)
  [ -z "$pin" ] || export RUSTUP_TOOLCHAIN=$pin
fi
rustc --version
unset CARGO_TARGET_DIR CARGO_BUILD_BUILD_DIR CARGO_INCREMENTAL
export LC_ALL=C.UTF-8
place=$(mktemp -d) session=
trap 'stop; [ -z "${LOG-}" ] || cp "$place/log" "$LOG"; rm -rf "$place"' EXIT
declare -A first

wants() { for figure; do [[ $figures == *" $figure "* ]] && return; done; }

# start COMMAND…: runs it in a session of its own. `await` reads its output.
start() {
  rm -f "$place/output" && mkfifo "$place/output"
  setsid "$@" </dev/null >"$place/output" 2>&1 &
  session=$!
  exec {output}<"$place/output"
  began=$EPOCHREALTIME used=0
}

stop() {
  [ -n "$session" ] || return 0
  kill -- "-$session" 2>/dev/null || true
  wait "$session" || true
  exec {output}<&-
  session=
}

await() { # PATTERN: reads on until a line matches, and leaves it in $line
  while IFS= read -r -t 3600 -u "$output" line; do
    echo "$line" >>"$place/log"
    [[ $line =~ $1 ]] && return
  done
  { echo "no line matches '$1'. The last lines were:" && tail -n 30 "$place/log"; } >&2
  exit 1
}

processor_seconds() { # of the session's processes, and of the children that they have waited for
  { cat /proc/[0-9]*/stat 2>/dev/null || true; } | sed 's/.*) //' |
    awk -v session="$session" -v hz="$(getconf CLK_TCK)" '$4 == session { sum += $12 + $13 + $14 + $15 } END { print sum / hz }'
}

elapsed() { awk -v a="$began" -v b="$EPOCHREALTIME" -v c="$used" -v d="$(processor_seconds)" 'BEGIN { print b - a, d - c }'; }

report() { # FIGURE CLOCK PROCESSOR
  wants "$1" || return 0
  : "${first[$1]:=$2}"
  awk -v row="$commit $* ${first[$1]}" 'BEGIN { split(row, f); printf "%-10s %-8s %8.1f %10.1f %6.2f\n", f[1], f[2], f[3], f[4], f[3] / f[5] }'
}

fresh_clone() { # [FOLDER]
  local folder=${1:-clone}
  cd "$place" && rm -rf "$folder"
  git clone --quiet --no-checkout "$repository" "$folder"
  cd "$folder" && git checkout --quiet -B measured "$commit"
  cargo fetch --quiet
}

verdict='^  [a-z-]+ 1 .* tests?: '

# shellcheck disable=SC2046 # `elapsed` prints two words
first_start() {
  local open=() pattern
  fresh_clone
  start cargo lab --plain --no-open --port 0
  await '^Distributed systems patterns' && report screen $(elapsed)
  # With many processors, the book can come before the result.
  if wants result; then open+=("$verdict"); fi
  if wants book; then open+=('^  book +http:'); fi
  pattern=$(IFS='|' && echo "${open[*]}")
  for _ in "${open[@]}"; do
    await "$pattern"
    if [[ $line =~ $verdict ]]; then report result $(elapsed); else report book $(elapsed); fi
  done
  stop
}

one_save() { # NUMBER: prints its seconds
  start cargo lab watch --plain
  await 'lock 1 is done'
  used=$(processor_seconds) began=$EPOCHREALTIME
  echo "fn saved_$1() {}" >>labs/lock/src/table.rs
  await 'lock 1 is done'
  elapsed
  stop
}

# The commits take turns, because the machine's speed can change more within minutes than two commits differ.
# shellcheck disable=SC2046
saves() {
  local side number
  for side in "${!commits[@]}"; do
    commit=${commits[side]}
    fresh_clone "saving-$side"
    cp -r solutions/lock/src labs/lock/
    cargo --quiet lab goto lock 1 >/dev/null 2>&1
  done
  for number in {1..21}; do
    for side in "${!commits[@]}"; do
      cd "$place/saving-$side"
      one_save "$number" >>"$place/saves-$side"
    done
  done
  for side in "${!commits[@]}"; do
    commit=${commits[side]}
    report save $(sort -n "$place/saves-$side" | sed -n 11p)
  done
}

# shellcheck disable=SC2046,SC2016
whole() { # FIGURE COMMAND…: the shell stays after the command, so that its processor time can be read
  start bash -c '"$@" && echo "the command has succeeded" && exec sleep 60' - "${@:2}"
  await '^the command has succeeded$' && report "$1" $(elapsed)
  stop
}

# shellcheck disable=SC2046,SC2016
tests() {
  fresh_clone
  start bash -c 'cargo test && echo "the tests have passed" && { ! grep -q "^proofs = " .cargo/config.toml || [ "$1" = no ] || cargo proofs; } &&
    echo "the proofs have passed" && exec sleep 60' - "$(wants tests && echo yes || echo no)"
  await '^the tests have passed$' && report test $(elapsed)
  await '^the proofs have passed$' && report tests $(elapsed)
  stop
  if wants site; then whole site cargo lab site "$place/site"; fi
}

# shellcheck disable=SC2046
capstone() {
  fresh_clone
  start bash -c 'cargo lab test capstone 1 --plain; exec sleep 60'
  await "$verdict" && report capstone $(elapsed)
  stop
  wants shop || return 0
  start cargo lab shop --solution --plain --no-open --port 0
  await '^  shop +http:' && report shop $(elapsed)
  stop
}

printf '%-10s %-8s %8s %10s %6s\n' commit figure clock processor ratio
for commit in "${commits[@]}"; do
  if wants screen result book; then first_start; fi
  if wants install; then
    fresh_clone && cd "$place"
    whole install cargo install --force --root "$place/installed" --git "file://$place/clone" lab
  fi
  if wants test tests site; then tests; fi
  if wants capstone shop; then capstone; fi
done
if wants save; then saves; fi
