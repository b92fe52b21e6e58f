#!/usr/bin/env bash
# The labs, one a line, in the order of their lab.toml: what the other scripts run over.
set -euo pipefail
cd "$(dirname "$0")/../../graded"
for file in */lab.toml; do
  order=$(sed -n 's/^order *= *\([0-9]*\).*/\1/p' "$file")
  echo "${order:-4294967295} ${file%/*}"
done | LC_ALL=C sort -k1,1n -k2 | cut -d' ' -f2
