#!/usr/bin/env bash
# The house's sizes: no Rust file above 400 lines, or above 600 among a lab's tests; README at most 150 lines. The skeletons follow
# from the solutions. (Functions above 70 lines are clippy's `too_many_lines`, see .clippy.toml.)
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
files=$(git ls-files 'labs/node/*.rs' 'labs/servers/*.rs' 'labs/services/*.rs' 'solutions/*.rs' 'tests/*.rs' ':!tests/graded')
[ -n "$files" ] || { echo "sizes: git names no file to look at"; exit 1; }
long=$(xargs wc -l <<<"$files" | awk '$2 != "total" && $1 > 400 { print "  " $2 ": " $1 " lines, at most 400" }')
graded=$(git ls-files 'tests/graded/*.rs' | xargs wc -l | awk '$2 != "total" && $1 > 600 { print "  " $2 ": " $1 " lines, at most 600" }')
[ -z "$graded" ] || long+=$'\n'"$graded"
readme=$(wc -l <README.md)
[ "$readme" -le 150 ] || long+=$'\n'"  README.md: $readme lines, at most 150"
[ -z "$long" ] || { printf 'too long:\n%s\n' "$long"; exit 1; }
echo "sizes: ok"
