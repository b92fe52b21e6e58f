# shellcheck shell=bash
# A Windows machine under wine, and clones on it. Sourced by `wine.sh`, in the repository's root.

repository=$PWD
helpers=$repository/tests/proofs/scripts/wine
cache=${XDG_CACHE_HOME:-$HOME/.cache}/workbook-wine
target=x86_64-pc-windows-gnu

windows() {
  bash "$helpers/run.sh" "$@"
}

terminal() {
  tmux -u -f /dev/null -L "workbook-wine-$$" "$@"
}

# Ends the processes of this machine only. Either server may have ended already.
stop_machine() {
  terminal kill-server 2>/dev/null || true
  wineserver --kill || true
}

# Starts PROGRAM in a console of 100 × 40, which is not the size that the runner assumes if it cannot ask.
open_console() {
  # Without `stty`, the Linux terminal would turn Ctrl-Z into a signal, and the Windows program would never see that key.
  terminal new-session -d -x 100 -y 40 bash -c 'stty susp undef && exec bash "$@"' console "$helpers/run.sh" "$@"
}

# Prepares the machine NAME: the toolchain, the crates, and what wine lacks. One script at a time uses a machine.
prepare_machine() {
  export WINEPREFIX=$cache/$1/prefix
  local drive=$WINEPREFIX/drive_c toolchain
  local system=$drive/windows/system32
  toolchain=${WINDOWS_RUST:-$(rustc --version | cut -d ' ' -f 2)}-$target
  echo "wine: the Windows toolchain is $toolchain"
  mkdir -p "$WINEPREFIX"
  exec 9>"$cache/$1/lock"
  flock 9
  trap stop_machine EXIT
  if [ ! -d "$cache/rustup/toolchains/$toolchain" ] &&
    ! RUSTUP_HOME=$cache/rustup flock "$cache" rustup toolchain install --no-self-update --profile minimal --force-non-host "$toolchain"; then
    echo "wine: NOT RUN, because rustup can't install $toolchain"
    exit 77
  fi

  # Wine's services start now and stay. Otherwise each command would start them, and they would hold its output open.
  wineserver --persistent
  windows winecfg -v win10 </dev/null >"$cache/$1/boot.log" 2>&1
  ln -sfn "$cache/rustup/toolchains/$toolchain" "$drive/rust"

  # Cargo under wine needs no network, because it gets the crates that this machine's cargo has downloaded.
  if ! cmp -s Cargo.lock "$drive/cargo/Cargo.lock"; then
    mkdir -p "$drive/cargo"
    cargo vendor --locked --quiet --respect-source-config --versioned-dirs "$drive/crates"
    cat >"$drive/cargo/config.toml" <<'TOML'
source.crates-io.replace-with = "downloaded"
source.downloaded.directory = 'C:\crates'
TOML
    cp Cargo.lock "$drive/cargo/"
  fi

  x86_64-w64-mingw32-gcc -shared "$helpers/random.c" -o "$system/bcryptprimitives.dll"
  x86_64-w64-mingw32-gcc "$helpers/dlltool.c" -o "$system/dlltool.exe"
  x86_64-w64-mingw32-gcc "$helpers/taskkill.c" -o "$system/taskkill.exe"
}

# Makes FOLDER a clone with Git for Windows' settings. Only `target` stays from an earlier run.
# Without a COMMIT, it has the tracked files as they are now.
clone() {
  local folder=$1 commit=${2:-$(git -C "$repository" stash create)}
  commit=$(git -C "$repository" rev-parse "${commit:-HEAD}")
  git init --quiet "$folder"
  git -C "$folder" config core.autocrlf true
  git -C "$folder" config core.fileMode false
  git -C "$folder" fetch --quiet "$repository" "$commit"
  git -C "$folder" checkout --quiet --force --detach "$commit"
  git -C "$folder" clean --quiet --force -dx --exclude=target
}

cargo_test() {
  rustup target add "$target"
  # This path has no space, because MinGW's dlltool fails on one.
  clone "$cache/test/clone"
  cd "$cache/test/clone" || return
  local options=(--locked --no-fail-fast --target "$target" --config "target.$target.runner = ['bash', '$helpers/run.sh']")
  cargo test "${options[@]}" </dev/null
  cargo test "${options[@]}" --package node --features shell --lib --test shell </dev/null
}
