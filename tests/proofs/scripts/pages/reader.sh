# Sourced before the commands of a page, which bash then runs as they are typed. Each program is a function here, and any other is a
# failure. `check.mjs` sets RUNNER, WORKBOOK, SCRATCH, and ABSENT: the labs that a handout lacks, if the page says so.
set -uE
here=${BASH_SOURCE%/*} path=$PATH at=
PATH=/no/such/folder
export CARGO=$here/cargo CARGO_TARGET_DIR=$SCRATCH/target CARGO_BUILD_BUILD_DIR=$SCRATCH/target CARGO_INSTALL_ROOT=$SCRATCH
export TMPDIR=$SCRATCH
unset DISPLAY WAYLAND_DISPLAY # no browser opens

fail() { printf '%s: %s\n' "$at" "$*" >>"$SCRATCH/failures"; }
trap 'fail "\`$BASH_COMMAND\` has failed"' ERR
command_not_found_handle() { fail "no rule says how to judge the program \`$1\`"; }
system() { PATH=$path command "$@"; }

# Programs of others, and what must not happen here. They are not run; `book.sh` runs mdbook, and `real.sh` the real systems.
for name in cat consul curl cut etcd etcdctl etcdutl git grep initdb install java kcat kill mdbook memcached moss mvn postgres psql \
  redis-cli redis-server rm rustup sleep which; do eval "$name() { :; }"; done
for name in cp mkdir openssl seq; do eval "$name() { system $name \"\$@\"; }"; done
parallel() { # -j N COMMAND… ::: VALUE…, with the first value only
  local line=${*:3} && line=${line%% :::*}
  ${line//\{\}/1}
}
within() { is_absent "${1#labs/}" || (cd "$1" && "${@:2}") || fail "there is no folder $1"; }
is_absent() { for word in "$@"; do [[ " $ABSENT " == *" ${word%-lab} "* ]] && return; done; }

# judge REFUSAL PROGRAM WORD…: the program succeeds, or reaches the compiler, or refuses with these words. It ignores no option.
judge() {
  local said ended=0 reached=$SCRATCH/reached-$BASHPID-$((++count))
  said=$(REACHED=$reached system timeout 120 sh -c 'COMMAND=$$ exec "$@"' - "${@:2}" 2>&1 </dev/null) || ended=$?
  # A second cargo of the killed command may still write into the target folder.
  system flock --wait 60 "$SCRATCH/cargos" true || fail "a cargo of \`${*:3}\` still runs"
  [[ -e $reached || $ended -eq 0 || -n $1 && $said == *"$1"* ]] && [[ $said != *"no effect here and is ignored"* && $said != *"\` ignores --"* ]] && return
  fail "\`${*:3}\` ends with $ended: $(system tail -n 5 <<<"$said")"
}
count=0

# knows FOLDERS WORD…: a program that is not compiled here has each option and subcommand as a text in its source.
knows() {
  local word before= has_no_reference=
  # In a handout, `real` has only the exercises, with the student's code.
  [ -e "$WORKBOOK/solutions/README.md" ] && [ "$1" = tests/exercises/real ] && has_no_reference=yes
  [[ $has_no_reference || $1 != tests/exercises/real ]] || set -- "$1 tests/proofs/real" "${@:2}"
  for word in "${@:2}"; do
    if [[ $has_no_reference && $word =~ ^(--solution|--ours|checks|clients|exercise)$ ]]; then
      fail "\`$word\` needs a reference"
    elif [[ $word == --* || $before != --* && $word =~ ^[a-z_-]+$ ]]; then
      # shellcheck disable=SC2086 # several folders
      (cd "$WORKBOOK" && system grep -rqE --include='*.rs' "\"(--)?${word#--}\"|fn $word\(" $1) ||
        fail "$1 does not know \`$word\`"
    fi
    before=$word
  done
}
for name in .lab/bin/raft-server{,-lab}; do eval "$name() { knows labs/servers/raft/src \"\$@\"; }"; done

cargo() {
  [ "$1" != lab ] || { runner "${@:2}" && return; }
  is_absent "$@" && return
  local line=" $* " refusal= folders words
  # The page says that this feature needs the Raft lab.
  [[ $line != *" own-raft "* || -d $WORKBOOK/labs/raft ]] || refusal="does not contain this feature"
  judge "$refusal" "$here/cargo" "$@"
  case $line in
  " run "*" -- "*) words=${line#* -- } ;;
  *) [[ $line =~ ^\ test.*\ --test\ [^\ ]+\ ([a-z_]+) ]] && words=${BASH_REMATCH[1]} || return 0 ;;
  esac
  [[ $line =~ \ -p\ ([^ ]+) ]] || { fail "no rule says which package takes \`$words\`" && return; }
  case ${BASH_REMATCH[1]} in
  real) folders=tests/exercises/real ;;
  node) folders=labs/node ;;
  lab-book) folders=tests/tools/book/src ;;
  *) folders="labs/servers/${BASH_REMATCH[1]%-*}/src labs/node/src" ;;
  esac
  # shellcheck disable=SC2086 # the words of a command
  knows "$folders" $words
}

# The installed program updates the workbook that it runs in with its own release. `install.sh` installs it.
lab() { if [ "${1-}" = update ]; then within "$WORKBOOK" runner "$@" ../my-workbook; else runner "$@"; fi; }

runner() {
  is_absent "$@" && return
  # The sandbox only wraps a command, which has to be right in itself.
  [[ $* != "course sandbox "* ]] || shift 2
  # What the reader brings along.
  case " $* " in
  " update "*) [ -d ../my-workbook ] || system "$RUNNER" new ../my-workbook >/dev/null ;;
  *" submissions.zip "*) mkdir -p submissions.zip && printf 'Student,ID,Section,week-2 (1)\nPoints Possible,,,70\nAnn,4711,A,\n' >class.csv ;;&
  *" seed.key "*) [ -e seed.key ] || openssl rand -hex 16 >seed.key ;;
  *" handed-in "*) mkdir -p handed-in ;;
  *" from-ci "*) cp -r part-1 from-ci ;;
  " diff "* | " solution "* | " hunt "*) set -- "$@" --yes ;;
  *" --schedule "*) echo '[]' >schedule.json ;;
  esac
  # These need the result of the reader's earlier work, which takes a compiler. They must say so.
  local refusal=
  case $* in
  replay | "replay --"* | "replay same-invoice" | "explore "*" last") refusal="no failure" ;;
  "replay "*" path-1") refusal="path-1" ;;
  "course merge "*) refusal="missing" ;;
  "update --undo"*) refusal="no update" ;;
  "--seeds "*) refusal="unexpected argument" ;;
  "shop --mine "*) refusal="needs the finished lab" ;;
  "real shards --own-raft") refusal="the Raft lab" ;;
  esac
  # Without a terminal, it cannot ask. With `--yes`, it would change the labs for the later pages.
  [[ $* != short ]] || refusal="Start now?"
  # These handouts release no hunts.
  [[ ${2-} != same-invoice || ! -e $WORKBOOK/solutions/README.md ]] || refusal="\`same-invoice\`"
  judge "$refusal" "$RUNNER" "$@"
  # The later pages grade with this machine's Rust, whichever version this page has recorded.
  [[ $* != "course rust "* ]] || judge "" "$RUNNER" course rust "$(system rustc --version | system cut -d ' ' -f 2)"
}
