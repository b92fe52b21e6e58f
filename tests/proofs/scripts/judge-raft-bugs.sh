#!/usr/bin/env bash
# Runs the bugs of the Raft lab against the judge of Your Own Consensus. tests/proofs/docs/bugs.md has the count. Arguments: ids of bugs.
#
# In a copy of the workbook, the judge becomes the only stage of the Raft lab, and the bugs become its further wrong solutions.
# So they are compiled as one program. Some bugs survive, so the last line of `check` is a failure.
set -euo pipefail
cd "$(dirname "$0")/../../.."
copy=target/judge-raft-bugs
mkdir -p "$copy"
git ls-files -z | tar --null -cf - -T - | tar -xf - -C "$copy"
cd "$copy/tests/graded/raft"

{
  printf 'lab = "raft"\ntitle = "Raft"\npoints = 40\n'
  sed -n '/^\[limits]/,/^$/p' ../challenges/lab.toml
  printf '[[stage]]\nnumber = 1\nslug = "judge"\ntitle = "Judge"\n'
  printf 'points = 40\ntasks = ["1.1"]\nfiles = ["src/kv.rs"]\n'
  sed '1,/src\/own_consensus.rs/d; /^\[\[stage]]/,$d' ../challenges/lab.toml
} >lab.toml
printf '#[path = "../../proofs/labs/challenges/designs/raft.rs"]\nmod s1_judge;\n' >stages.rs
sed -i.old '/^\[dev-dependencies\]/a\
challenges = { package = "challenges-solution", path = "../../../solutions/challenges" }
' Cargo.toml

awk '
  /^id: / { id = $2 }
  /^title: / { print "## " id " (stage 1): " substr($0, 8) }
  /^```/ { if (inside || $0 == "```diff") { print; inside = !inside }; next }
  !inside || /^--- / || /^ ?$/ { next }
  /^\+\+\+ / { file = $2; sub(/.*\/src\//, "", file); next }
  /^@@ / { print "@@ " file; next }
  { print }
' bugs/*.md >../../proofs/labs/raft/further.md

cd ../../..
${LAB:-cargo lab} check further raft "$@"
