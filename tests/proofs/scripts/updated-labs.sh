#!/usr/bin/env bash
# A lab that was finished in an earlier release earns every point of its stages. `install.sh` has updated these labs, and kept them.
#   updated-labs.sh PART PARTS    grades one part of the labs, such as `1 2` for the first of two
set -euo pipefail
cd "$(dirname "$0")/../../.."
# shellcheck source=tests/proofs/scripts/clone.sh
. tests/proofs/scripts/clone.sh
fail() { printf 'FAILED  %s\n' "$1"; exit 1; }
[ $# -eq 2 ] || fail "usage: updated-labs.sh PART PARTS"
updated=$(updated_labs)
[ -d "$updated" ] || bash tests/proofs/scripts/install.sh
reset_clone

put_lab() { # FOLDER: the clone gets the lab in this folder
  local name=${1##*/} examples
  rm -rf "$clone/labs/$name"
  cp -r "$1" "$clone/labs/"
  # With today's first examples of own tests, which must pass on the reference too.
  examples=$clone/tests/graded/$name/mine.rs
  [ ! -f "$examples" ] || printf 'mod examples {\n%s\n}\n' "$(cat "$examples")" >>"$clone/labs/$name/tests/mine.rs"
}

with_lab() { # FOLDER WORDS…: `cargo lab WORDS` in the clone, with the lab in this folder
  local said
  put_lab "$1"
  said=$(enter_clone && cargo lab "${@:2}" 2>&1) || fail "$1: cargo lab ${*:2}: $said"
}

code_of() { # FOLDER PLACE…: a hash of the files, without comments
  (cd "$1" && find "${@:2}" -type f | LC_ALL=C sort | xargs grep -HvE '^\s*(//|$)' | sha256sum)
}

# No code is graded twice.
declare -A graded
grade() { # FOLDER
  local name=${1##*/} shown=${1#"$updated/finished/"} start=$SECONDS code stages
  code=$(code_of "$1" . -name '*.rs')
  if [ -n "${graded[$code]-}" ]; then
    echo "ok      $shown has the code of ${graded[$code]}"
    return
  fi
  graded[$code]=$shown
  if [ "$(code_of "$1" src)" = "$(code_of "$clone/solutions/$name" src)" ]; then
    # `cargo test` and `cargo lab check` run all stages on the reference. The stages with own tests remain, or else the first.
    stages=$(awk '/^number = / { stage = $3 } /^own_tests = true/ { print stage }' "$clone/tests/graded/$name/lab.toml" | paste -sd,)
    with_lab "$1" grade "$name" --stages "${stages:-1}"
    echo "ok      $shown has the code of today's reference, and earns all points of stage ${stages:-1}, $((SECONDS - start)) s"
  else
    # The update may have added stages, whose skeletons are untouched.
    with_lab "$1" grade "$name" --stages "1-$(cat "$1.stages")"
    echo "ok      $shown earns all points, with the learner's own tests, $((SECONDS - start)) s"
  fi
}

# A student can hand in a lab without updating it. In 0.8.1, two labs' provided code was written for postcard 1.
grade_as_submitted() { # LAB
  local old
  old=$(mktemp -d)
  git archive 290120e1d17414ad22704d77d0a6737e1cd1fc71 "labs/$1" "solutions/$1/src" | tar -xm -C "$old"
  cp -r "$old/solutions/$1/src" "$old/labs/$1/"
  with_lab "$old/labs/$1" grade "$1" --stages 1
  rm -rf "$old"
  echo "ok      $1 from 0.8.1 earns all points of stage 1 without an update"
}

mapfile -t labs < <(basename --suffix .stages "$updated"/finished/*/*.stages | sort -u | sed -n "$1~$2p")
[ ${#labs[@]} -gt 0 ] || fail "part $1 of $2 has no lab"
for lab in "${labs[@]}"; do
  [ "$lab" != lock ] || with_lab "$updated/half-finished/lock" test lock 1
  case $lab in raft | message-log) grade_as_submitted "$lab" ;; esac
  for folder in "$updated"/finished/*/"$lab"; do
    grade "$folder"
  done
done
