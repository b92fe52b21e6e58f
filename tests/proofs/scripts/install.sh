#!/usr/bin/env bash
# The workbook as its users get it and keep it.
#
# Install: the program from a clone, from a git URL and from the package, then `lab new` in an empty folder.
# Update: a workbook and a handout of each commit in tests/releases.txt take this release. No line of a learner is lost, no file in the old
# release's list is left, and the points stay. So does a pinned version of Rust, unless it's too old or a handout brings another.
# A finished lab consists of that commit's reference and of `install/LAB.rs`, the own tests of a
# learner of the first release that had the lab. The updated labs, and the last release's without an update, are kept for
# `updated-labs.sh`, which grades them.
set -euo pipefail
cd "$(dirname "$0")/../../.."
repository=$PWD
. tests/proofs/scripts/clone.sh
# Cargo's folders are kept from run to run.
target=${CARGO_TARGET_DIR:-$PWD/target}
updated=$(updated_labs)
rm -rf "$target/updated-labs"
place=$(mktemp -d)
trap 'rm -rf "$place"' EXIT
fail() { printf 'FAILED  %s\n' "$1"; exit 1; }
mapfile -t releases < <(grep -o '^[0-9a-f]\+' tests/releases.txt)
[ ${#releases[@]} -gt 0 ] || fail "tests/releases.txt names no commit"
# Asked first: without them the minutes until the update would be in vain. 77 tells `cargo jobs` that the job cannot run here.
for commit in "${releases[@]}"; do
  git cat-file -e "$commit^{tree}" 2>/dev/null && continue
  echo "NOT RUN this clone's history has no commit $commit, where an old workbook comes from: \`git fetch --unshallow\` completes a shallow clone"
  exit 77
done

install_program() { # FOLDER OPTION…
  CARGO_TARGET_DIR=$place/$1/target cargo install --quiet --locked --root "$place/$1" "${@:2}"
}
# In a clone of its own, so that the program has the last commit and nothing else.
git clone --quiet . "$place/clone"
install_program from-clone --path "$place/clone/tests/tools/lab"
install_program from-repository --git "file://$repository" lab
mkdir "$place/unpacked"
tar xzf "$(bash tests/proofs/scripts/package.sh)" -C "$place/unpacked"
install_program from-package --path "$place"/unpacked/lab-*/tests/tools/lab
rm -r "$place/unpacked"
bash tests/proofs/scripts/new-system.sh "$place/from-clone/bin/lab"

# Every workbook is in this one folder in turn, so that all have the same build folder, and the crates are compiled once.
workbook=$place/my-workbook new=$place/new
export CARGO_TARGET_DIR=$target/install
rm -f "$CARGO_TARGET_DIR/rust-toolchain.toml"
# A workbook gets no `.github`, and a list of its own.
delivered() { git -C "$1" ls-tree -r HEAD | grep -vP '\t(\.github/|tests/release\.sha256$)'; }
for source in from-clone from-package from-repository; do
  lab=$place/$source/bin/lab
  cd "$place" && rm -rf "$workbook"
  if said=$("$lab" 2>&1) || [[ $said != *"lab new my-workbook"* ]]; then fail "$source: outside of a workbook: $said"; fi
  said=$("$lab" new my-workbook) && [[ $said == *"first commit"* ]] || fail "$source: lab new makes no repository: $said"
  cd "$workbook"
  diff <(delivered "$repository") <(delivered .) ||
    fail "$source: the new workbook has other files than the repository"
  [ ! -e rust-toolchain.toml ] || fail "$source: the new workbook pins a version of Rust"
  [ ! -e .github ] || fail "$source: the new workbook has our .github"
  sha256sum --check --quiet tests/release.sha256 || fail "$source: the new workbook's list is wrong"
  echo "ok      $source: a new workbook from an empty folder"
done
said=$("$lab" list) && [[ $said == "0 of "* ]] || fail "lab list in the new workbook: $said"
said=$(CARGO=no-such-cargo "$place/from-clone/bin/lab" list 2>&1) || fail "the other program does not find what is built: $said"
said=$(cargo lab list 2>&1) && [[ $said != *building* && $(grep -c Compiling <<<"$said") -le 2 ]] ||
  fail "after lab list, cargo lab list compiles more than the launcher and lab-base: $said"
echo "ok      lab and cargo lab share what is built"
cd "$place" && mv "$workbook" "$new"

# begin FOLDER: the old workbook is this one, and the current folder is a copy of it.
begin() { old=$1 && cd "$place" && rm -rf "$workbook" && cp -a "$old" "$workbook" && cd "$workbook"; }

for commit in "${releases[@]}"; do
  mkdir "$place/$commit" && git -C "$repository" archive "$commit" | tar x --exclude=.github -C "$place/$commit"
  # Earlier releases pin their Rust, and rustup may have been told not to install anything on its own.
  (cd "$place/$commit" && { cargo --version || rustup toolchain install --no-self-update; }) >/dev/null
done
first=$place/${releases[0]}

# In a workbook of another release, the program starts that workbook's `cargo lab`, also with options that it does not know.
begin "$first"
mkdir "$place/bin" && printf '#!/bin/sh\necho "cargo $*"\n' >"$place/bin/cargo" && chmod +x "$place/bin/cargo"
said=$(PATH=$place/bin:$PATH "$lab" test lock --later 2>&1) && [[ $said == *"different releases"*"cargo lab test lock --later" ]] ||
  fail "an old workbook's own runner is not started: $said"
echo "ok      an old workbook's own runner does the work"

# The files in the current folder that are not as in the release `$new`, apart from the pin, which `update` checks.
differing() { git --git-dir="$new/.git" --work-tree=. status --porcelain --untracked-files=all -- ':!rust-toolchain.toml' | cut -c 4-; }

# An update only removes the files that the old workbook lists, and some releases didn't list all of theirs.
is_unlisted_leftover() { # FILE
  local list=$old/tests/release.sha256
  [ -f "$list" ] || list=$old/tests/last-release.sha256
  [ -f "$old/$1" ] && [ ! -e "$new/$1" ] && ! grep -qxF "$1" <(cut -c 67- "$list")
}

before=$place/before
update() { # NAME COMMAND…: what the learner has written is there afterwards, line by line; all else is the release `$new`
  local file lost said pin=$new/rust-toolchain.toml
  rm -rf "$before" && cp -a . "$before"
  said=$("${@:2}" 2>&1) || fail "$1: ${*:2}: $said"
  ! grep "in the backup" <<<"$said" || fail "$1: the update takes files of the old release for the learner's"
  [ -f "$pin" ] || pin=$before/rust-toolchain.toml
  if grep -qs '^channel = "1\.95\.' "$pin"; then
    [ ! -e rust-toolchain.toml ] || fail "$1: the workbook still pins a Rust that can't compile it"
  elif [ -f "$pin" ] || [ -f rust-toolchain.toml ]; then
    cmp "$pin" rust-toolchain.toml || fail "$1: the workbook doesn't have the Rust of $pin"
  fi
  grep "not updated:" <<<"$said" || true
  declare -A is_learners
  while read -r file; do
    is_learners[$file]=yes
    [ -f "$file" ] || fail "$1: $file is gone"
    [[ $file != .lab/progress* ]] || continue
    # Lines that are in no release: of the learner alone.
    lost=$(grep -vxFf <(cat "$old/$file" 2>/dev/null) "$before/$file" | grep -vxFf "$file" || true)
    [ -z "$lost" ] || fail "$1: $file has lost: $lost"
  done < <(cd "$before" && find . -type f -printf '%P\0' | xargs -0 sha256sum | grep -vxFf <(cd "$old" && find . -type f -printf '%P\0' | xargs -0 sha256sum) | cut -c 67-)
  while read -r file; do
    [ -n "${is_learners[$file]-}" ] || is_unlisted_leftover "$file" || fail "$1: $file is not the learner's, and not as in the release"
  done < <(differing)
}

# The runner of the clone in which `workbook.sh` has compiled it and the simulator. It works on the workbook in the current folder.
(cd "$repository" && reset_clone)
# An old workbook's pin would make cargo compile the runner again, with another Rust.
default_rust=$(cd "$clone" && rustup show active-toolchain | cut -d ' ' -f 1)
runner() {
  RUSTUP_TOOLCHAIN=$default_rust CARGO_TARGET_DIR=$clone_target CARGO_BUILD_BUILD_DIR=$clone_target \
    cargo run --quiet --profile runner --manifest-path "$clone/Cargo.toml" --package lab --no-default-features -- "$@"
}

# The progress of a learner who has passed every test of these labs up to this stage, caught every bug, and read each first hint.
# A lab that's given as LAB:STAGE ends at that stage instead.
write_progress() { # STAGE LAB…
  local word name last labs=()
  for word in "${@:2}"; do
    IFS=: read -r name last <<<"$word"
    labs+=("\"$name\": {$(awk -F '"' -v last="${last:-$1}" '
      function passed(test) { if (stage <= last) tests[stage] = tests[stage] (tests[stage] ? "," : "") "\"" test "\": true" }
      FILENAME ~ /toml$/ && /^number = / { stage = substr($0, 10) + 0 }
      FILENAME ~ /toml$/ && (/^ *\{ name = / || previous == "[[stage.test]]") { passed($2) }
      FILENAME ~ /md$/ && /^id: / { id = substr($0, 5) }
      FILENAME ~ /md$/ && /^stage: / { stage = substr($0, 8) + 0; passed("mine::" id) }
      { previous = $0 }
      END { for (stage in tests) printf "%s\"%s\": {\"hints_used\": 1, \"tests\": {%s}}", (count++ ? "," : ""), stage, tests[stage] }
    ' "tests/graded/$name/lab.toml" $(find "tests/graded/$name" -path '*/bugs/*.md'))}")
  done
  mkdir -p .lab
  (IFS=, && echo "{\"version\": 1, \"current\": {\"lab\": \"lock\", \"stage\": 2}, \"labs\": {${labs[*]}}}") >.lab/progress.json
}

begin "$first"
sed -i '1s/.*/\/\/! My tests, which I have changed./' labs/lock/tests/mine.rs
# A learner's build directory is inside the workbook, where its pin applies.
cp rust-toolchain.toml "$CARGO_TARGET_DIR"
update own-tests env -u RUSTUP_TOOLCHAIN -u CARGO "$lab" update
rm "$CARGO_TARGET_DIR/rust-toolchain.toml"
echo "ok      own tests: they stay, and all else is as in a new workbook"

begin "$first"
cp solutions/lock/src/{table,client}.rs labs/lock/src/
printf '//! My own module.\n\n/// Twice.\npub fn twice(n: u64) -> u64 {\n    2 * n\n}\n' >labs/lock/src/helper.rs
sed -i 's/^mod client;/mod client;\nmod helper;/' labs/lock/src/lib.rs
write_progress 1 lock
update half-finished "$lab" update
said=$(runner list) && [[ $said == "1 of "*" done · 15/"* ]] || fail "half-finished: the points are not as before: $said"
mkdir -p "$place/updated/half-finished" && cp -r labs/lock "$place/updated/half-finished"
"$lab" update --undo >/dev/null
diff -r --exclude=.lab "$before" . || fail "half-finished: the undone update has left something"
echo "ok      half-finished: no line and no point is lost, and the update can be taken back"

# The steps have changed since 0.5.0. That release's own commands start the course, and write the learner's tasks in these labs.
short_course() { # NAME STEPS-THAT-STAY-DONE LAB:LAST-STAGE…
  local name said
  begin "$place/$(awk '$2 == "0.5.0" { print $1 }' "$repository/tests/releases.txt")"
  said=$(cargo lab short --yes 2>&1) || fail "$1: short: $said"
  for name in "${@:3}"; do
    said=$(cargo lab solution "${name%:*}" --write --yes 2>&1) || fail "$1: solution $name: $said"
  done
  write_progress 99 "${@:3}"
  sed -i 's/"labs":/"short":/' .lab/progress.json
  said=$("$lab" update 2>&1) || fail "$1: update: $said"
  [[ $said == *"New steps in the short course: 8 (message-log 6), 14 (raft 4), 15 (challenges 10)."* && $said != *"unfinished code"* ]] ||
    fail "$1: the update doesn't name exactly the new steps: $said"
  grep -q 'todo!("task 4.5")' labs/raft/src/read_index.rs && grep -q 'todo!("task 6.4")' labs/message-log/src/work.rs ||
    fail "$1: a new step's task isn't open"
  ! grep -r 'todo!("task [34]' labs/message-log/src || fail "$1: a dropped step's task is still open"
  ! grep -r 'Lent for' labs/challenges/src || fail "$1: a challenge is filled in"
  said=$(runner list 2>&1) && [[ $(grep -c '^  done ' <<<"$said") -eq $2 && $said != *note:* ]] || fail "$1: $2 steps were done: $said"
  echo "ok      $1: the new steps are open, and $2 steps stay done"
}
short_course short-half-finished 5 lock:3 raft:2
grep -rq 'Lent for the short course: task 3.2' labs/message-log/src || fail "short-half-finished: task 3.2 isn't filled in"
short_course short-finished 11 lock:3 raft:2 hash-ring:6 cache:4 message-log:4 two-phase-commit:3
! grep -r 'Lent for the short course: task 3.2' labs/message-log/src || fail "short-finished: the learner's task 3.2 was replaced"

# The last release's own commands say how many steps are done.
begin "$place/${releases[-1]}"
said=$(cargo lab short --yes 2>&1 && cargo lab solution lock --write --yes 2>&1) || fail "short-last: $said"
write_progress 99 lock:3
sed -i 's/"labs":/"short":/' .lab/progress.json
steps=$(cargo lab list 2>&1 | grep -c '^  done ') || fail "short-last: no step is done before the update"
said=$("$lab" update 2>&1) || fail "short-last: update: $said"
said=$(runner list 2>&1) && [[ $(grep -c '^  done ' <<<"$said") -eq $steps ]] || fail "short-last: $steps steps were done: $said"
echo "ok      short-last: $steps steps stay done"

finish_and_update() { # NAME COMMIT COMMAND…
  local name labs stages withheld points said
  mapfile -t labs < <(printf '%s\n' tests/graded/*/lab.toml | cut -d / -f 3)
  mkdir -p "$place/updated/finished/$1"
  for name in "${labs[@]}"; do
    grep -cx '\[\[stage\]\]' "tests/graded/$name/lab.toml" >"$place/updated/finished/$1/$name.stages"
    cp -r "$place/$2/solutions/$name/src/." "labs/$name/src/"
    ! grep -q '^own_tests = true' "tests/graded/$name/lab.toml" || cp "$repository/tests/proofs/scripts/install/$name.rs" "labs/$name/tests/mine.rs"
  done
  write_progress 99 "${labs[@]}"
  mkdir -p book/src/assets/traces
  echo "My notes." | tee {.lab,book/src/assets/traces,tests/graded/lock}/notes.txt >/dev/null
  stages=$(cat tests/graded/*/lab.toml | grep -cx '\[\[stage\]\]')
  # In a handout, only the instructor's grading gives the 15 % of a stage that are for own tests.
  [[ $1 == handout-* ]] && withheld=0.15 || withheld=0
  points=$(awk -v withheld="$withheld" 'FNR == 1 { in_stage = 0 } /^\[/ { in_stage = $0 == "[[stage]]" }
    in_stage && /^points = / { sum += stage = $3 } /^own_tests = true/ { sum -= withheld * stage } END { print sum }' tests/graded/*/lab.toml)
  update "$1" "${@:3}"
  said=$(runner list) && [[ $said == "$stages of "*" done · $points/"* ]] || fail "$1: $stages stages and $points points were earned: $said"
  [ "$(grep -c '"hints_used": 1' .lab/progress.json)" -eq "$stages" ] || fail "$1: the hints that were read are forgotten"
  cp -r "${labs[@]/#/labs/}" "$place/updated/finished/$1"
  echo "ok      $1: $stages stages and $points points stay, nothing is lost, and nothing old is left"
}
for commit in "${releases[@]}"; do
  begin "$place/$commit"
  finish_and_update "workbook-${commit:0:8}" "$commit" "$lab" update
done

# A hand-in is not updated: it has the given code of its release, and meets today's tests.
handed_in=$place/updated/finished/handed-in-${releases[-1]:0:8}
cp -r "$place/updated/finished/workbook-${releases[-1]:0:8}" "$handed_in"
for stages in "$handed_in"/*.stages; do
  name=$(basename "$stages" .stages)
  rm -r "$handed_in/$name/src"
  cp -r "$place/${releases[-1]}/solutions/$name/src" "$handed_in/$name/"
done

# Each old runner that knows handouts writes one. The cache lab brings the reference of another lab with it.
handed_out=()
for commit in "${releases[@]}"; do
  grep -rqs "course handout" "$place/$commit/book/src" || continue
  begin "$place/$commit"
  # The first release with handouts didn't have this option.
  yes=$([[ $commit == 1e6562e8* ]] || echo --yes)
  said=$(cargo lab course handout "$place/handout-$commit" lock cache ${yes:+"$yes"} 2>&1) || fail "$commit: course handout: $said"
  handed_out+=("$commit")
done
# The last release writes an instructor's lab, in its own layout. After the update, the lab's check passes, and so does its solution.
begin "$place/${releases[-1]}"
said=$(cargo lab course new-lab register 2>&1) || fail "course new-lab: $said"
said=$("$lab" update 2>&1) || fail "own lab: update: $said"
cp -r --parents {solutions,tests/graded,labs,book/src}/register "$clone"
said=$(enter_clone && { cargo lab check register --write && cargo lab solution register --write --yes && cargo lab grade register; } 2>&1) ||
  fail "own lab: $said"
(cd "$repository" && reset_clone)
echo "ok      an instructor's lab of ${releases[-1]:0:8} passes its check after the update"

# The new handout is in the folder whose crates are compiled, and its own `cargo lab` updates the old ones.
cd "$clone" && rm -rf "$workbook" && new=$workbook
said=$(runner course rust "$(rustc --version | cut -d ' ' -f 2)" 2>&1) || fail "course rust: $said"
(cargo --version || rustup toolchain install --no-self-update) >/dev/null
said=$(runner course handout "$new" lock cache --yes 2>&1) || fail "course handout: $said"
# Other scripts share the clone, and expect the machine's default Rust there.
rm rust-toolchain.toml
in_new_handout() { (cd "$new" && "$@"); }
in_new_handout cargo --quiet lab --version >/dev/null # cargo adapts the lock file
git -C "$new" init --quiet && git -C "$new" add . && git -C "$new" -c user.name=A -c user.email=a@example.org commit --quiet -m Handout
for commit in "${handed_out[@]}"; do
  old=$place/handout-$commit
  cp -a "$old" "$old-worked" && cd "$old-worked"
  finish_and_update "handout-${commit:0:8}" "$commit" in_new_handout cargo lab update "$PWD"
done

mkdir "$target/updated-labs" && mv "$place/updated" "$updated"
