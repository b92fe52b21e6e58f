# shellcheck shell=bash
# What a learner does on Windows. Sourced by `wine.sh`, after `machine.sh`.

client=labs/rpc/src/client.rs
# The last output or screen.
seen=

fail() {
  printf '%s\n\nwine: FAILED: %s\n' "$seen" "$1" >&2
  exit 1
}

has() {
  grep -qE -- "$1" <<<"$seen" || fail "expected: $1"
}

lacks() {
  if grep -qE -- "$1" <<<"$seen"; then
    fail "not expected: $1"
  fi
}

# exits CODE COMMAND…
exits() {
  local expected=$1 code=0
  shift
  echo "wine: $*"
  seen=$(windows "$@" </dev/null 2>&1) || code=$?
  [ "$code" = "$expected" ] || fail "exit code $code instead of $expected"
}

# await PATTERN [ROWS]: waits until that many rows of the console match. The limit only ends a run that hangs.
await() {
  local deadline=$((SECONDS + 1500))
  echo "wine: the console shows: $1"
  until seen=$(terminal capture-pane -p) && [ "$(grep -cE -- "$1" <<<"$seen")" -ge "${2:-1}" ]; do
    terminal has-session || fail "the console has closed"
    lacks "process didn't exit successfully|could not compile .lab"
    [ "$SECONDS" -lt "$deadline" ] || fail "expected: $1"
    sleep 0.5
  done
}

await_exit() {
  local deadline=$((SECONDS + 300))
  while terminal has-session 2>/dev/null; do
    [ "$SECONDS" -lt "$deadline" ] || fail "the program does not end"
    sleep 0.5
  done
}

# Await the effect of one key before you press the next.
press() {
  terminal send-keys "$1"
}

type_line() {
  terminal send-keys -l "$1"
  press Enter
}

fetch() {
  seen=$(curl --silent --show-error --fail --noproxy '*' "$@") || fail "no answer: $*"
}

# Saves standard input as FILE, with the line ends of Windows.
save() {
  local text
  text=$(sed 's/\r*$/\r/')
  printf '%s\n' "$text" >"$1"
}

# Does task 1.1 with this body of `on_timer`.
write_client() {
  local todo='todo!("task 1.1")' code
  code=$(git show "HEAD:$client")
  code=${code/"$todo"/"cx.set_timer(Timer::Retry, cx.cfg().timeout);"}
  save "$client" <<<"${code/"$todo"/"$1"}"
}

# This path has no accent, because the GNU toolchain's linker fails on one.
enter_workbook() {
  clone "$WINEPREFIX/drive_c/my workbook"
  cd "$WINEPREFIX/drive_c/my workbook" || exit
}

try_window() {
  enter_workbook
  open_console cmd
  await 'workbook>'
  type_line 'cargo lab --no-open'
  await '3 to do'
  await 'q quit'
  # This line is whole only if the runner knows the console's width.
  has 'rpc 1: Your first ten minutes.*message.rs'
  has 'Task 1.1'
  make_mistakes
  read_book_and_debug
  finish_stage

  press q
  await 'workbook> *$'
  type_line 'echo the shell reads lines on %OS%'
  await 'the shell reads lines on Windows_NT'
  seen=$(windows wmic process get name </dev/null | iconv --from-code UTF-16 --to-code UTF-8)
  has 'cmd.exe'
  lacks 'lab.*exe|cargo.exe|rustc.exe'
}

make_mistakes() {
  write_client 'self.wating;'
  await "> $client:[0-9]+"
  write_client 'self.waiting.unwrap();'
  await "panicked at $client:[0-9]+"
  write_client 'if let Some((_, amount)) = self.waiting {
            cx.send(cx.cfg().server, Msg::Request { amount });
            cx.set_timer(Timer::Retry, cx.cfg().timeout);
        }'
  await '2 passed, 1 failed'
  # Ctrl-Z must not end the reading of keys.
  press C-z
  # It shows the keys again. If `l` came before that, the two could be ignored as one burst.
  await 'q quit' 2
  press l
  await 'Remember and forget'
}

read_book_and_debug() {
  local book
  press p
  await 'diagram +http://127.0.0.1:[0-9]+/replay.html'
  book=$(cat .lab/book.address)
  fetch "${book}rpc/index.html"
  has '<h1.*Exactly-once calls'
  fetch "${book}replay.html"
  has '<lab-replay>'
  local ask=("${book}.lab/replay" --header "Origin: ${book%/}" --data)
  fetch "${ask[@]}" '{"for": "story"}'
  has 'AtMostOnce'
  has "\"$client:[0-9]+\""
  # One of the first steps is the client's call, and the page shows its source.
  local step steps=
  for step in 1 2 3 4; do
    fetch "${ask[@]}" "{\"for\": \"step\", \"number\": $step}"
    steps+=$seen
  done
  seen=$steps
  has 'cx.set_timer'
  fetch "${ask[@]}" '{"for": "newest"}'
  has '"has_run":true'
}

finish_stage() {
  local file
  for file in message.rs client.rs server.rs; do
    save "labs/rpc/src/$file" <"solutions/rpc/variants/after-stage-1/$file"
  done
  await 'rpc 1 is done'
  press n
  await 'Task 2.1'
}

try_commands() {
  enter_workbook
  exits 1 cargo lab test rpc 1
  has '3 to do'
  lacks 'grade on Linux|graded.rpc.\.\.'
  try_doctor
  refuses real rpc
  refuses real capstone
  refuses real challenges 4
  refuses shop
  try_update
  try_new_system
}

try_doctor() {
  exits 0 cargo lab doctor
  has '[0-9]+ MiB free'
  lacks 'apt |brew '
}

refuses() {
  exits 3 cargo lab "$@"
  has 'WSL'
  lacks 'Compiling'
}

# That release has no .gitattributes, so all its text files have CRLF.
try_update() {
  local old='../déjà vu' before
  clone "$old" 30dd3513
  printf '// my own line\r\n' >>"$old/$client"
  before=$(git -C "$old" diff)
  exits 0 cargo lab update '..\déjà vu'
  grep -q 'my own line' "$old/$client" || fail "the update lost the learner's line"
  diff --recursive --strip-trailing-cr labs/node "$old/labs/node" || fail "the update left old files"
  exits 0 cargo lab update --undo '..\déjà vu'
  [ "$(git -C "$old" diff)" = "$before" ] || fail "--undo did not restore the workbook"
}

try_new_system() {
  # A new crate has no incremental cache. Under wine, rustc 1.95 can panic on the one that an earlier run has left.
  rm -rf '../high score' '../high score build/debug/incremental'
  exits 0 cargo lab new-system '..\high score'
  cd '../high score' || exit
  # Outside the crate, so that the next run finds the build.
  export CARGO_TARGET_DIR='C:\high score build'
  exits 0 cargo test
  has 'test result: ok. [1-9]'
  ask_server '{"Submit": 42}' 'Submitted'
  ask_server 'Read' 'Best\(42\)'
}

# Starts the new system on its data folder, awaits one answer, and stops it with Ctrl-C.
ask_server() {
  open_console cargo run --quiet -- --peers 127.0.0.1:0
  await 'Listening at'
  type_line "$1"
  await "$2"
  press C-c
  await_exit
}
