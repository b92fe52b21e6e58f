# Sourced from the workbook's folder, by the scripts that work as a learner does. They share one clone of the last commit, `$clone`, and
# its build folder. So the runner, the simulator and the book's program are compiled once for all of them, and kept from run to run.

# Always in the same place, because the runner's build folder is named after it.
clone=$PWD/target/workbook/clone
clone_target=${CARGO_TARGET_DIR:-$PWD/target}/workbook

# Makes the clone equal to the last commit, without a learner's work. Unchanged files keep their times, so cargo does not compile them again.
reset_clone() {
  [ -d "$clone" ] || git clone --quiet . "$clone"
  git -C "$clone" fetch --quiet origin HEAD
  git -C "$clone" reset --quiet --hard FETCH_HEAD
  git -C "$clone" clean --quiet -fd
  rm -rf "$clone/.lab"
}

# Makes the rest of the script use the current toolchain everywhere. A handout pins an exact version, which may not be installed
# under that name, even if it's the same compiler as `stable`.
keep_current_rust() {
  command -v rustup >/dev/null || return 0
  RUSTUP_TOOLCHAIN=$(rustup show active-toolchain | sed -n '1s/ .*//p') || return
  export RUSTUP_TOOLCHAIN
}

enter_clone() {
  cd "$clone" || return
  keep_current_rust
  # Without the second one, cargo would build inside the clone, which `workbook.sh` removes.
  export CARGO_TARGET_DIR=$clone_target CARGO_BUILD_BUILD_DIR=$clone_target
}

# In the clone: builds the book's program `$lab_book`, with the folder and the settings of `cargo lab` (tests/tools/core/src/build/cargo.rs).
build_lab_book() {
  cargo --quiet lab list >/dev/null # creates the runner's build folder
  # A handout that the clone's programs have worked on has a build folder here too.
  local owner
  for owner in "$clone_target"/lab/*/workbook; do
    if [ "$(cat "$owner")" -ef "$clone" ]; then book_target=$(dirname "$owner")/book; fi
  done
  lab_book=$book_target/runner/lab-book
  CARGO_BUILD_BUILD_DIR=$book_target cargo build --locked --quiet --package lab-book --target-dir "$book_target" \
    --profile runner --config "profile.runner.inherits='book'"
}

# The directory in which `install.sh` leaves the labs that it has updated. Its name changes with the files that those labs come from.
updated_labs() {
  local sources
  sources=$(git ls-tree HEAD labs solutions tests/{releases.txt,tools} tests/proofs/scripts/install{,.sh} | git hash-object --stdin)
  echo "${CARGO_TARGET_DIR:-$PWD/target}/updated-labs/$sources"
}
