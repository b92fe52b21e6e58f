#!/usr/bin/env bash
# Real clients against our servers, and each lab's exercise against its real system. What cannot run here fails:
# `.ci/run install` installs the programs.
#   real.sh [LAB…]             every check of these labs, or of all
#   real.sh --write [LAB…]     the same, and records each lab whose checks all held in tests/proofs/servers/recorded.txt
#   real.sh --recorded [LAB…]  a lab whose inputs are as recorded gets one short check; all others get every check
#   real.sh --inputs LAB…      lists the files that are inputs of these labs' servers
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
mode=all record=tests/proofs/servers/recorded.txt status=0
case ${1-} in --write | --recorded | --inputs) mode=${1#--} && shift ;; esac
labs=${*:-$(bash tests/proofs/scripts/labs.sh)} || exit 1
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# Most of the time goes into compiling; no check here asks how fast a server is.
# `lto` has cargo's default: the workbook's own `off` applies to what `real` links but not to what only macros link, so some
# crates would be compiled twice.
export CARGO_PROFILE_DEV_OPT_LEVEL=0 CARGO_PROFILE_DEV_LTO=false
# Other builds have other settings, and a folder of its own does not wait for their lock.
export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$PWD/target}/real
export CARGO_BUILD_BUILD_DIR=$CARGO_TARGET_DIR

say() { printf '%s\n' "real: $*"; }
run() { # NAME COMMAND…: a check of the lab $lab
  local name="$lab: $1" start=$SECONDS verdict=FAILED
  shift
  "$@"
  case $? in
  0) say "$name: ok, $((SECONDS - start)) s" && return ;;
  3) verdict="NOT RUN (something is missing, see above)" ;;
  esac
  say "$name: $verdict"
  touch "$scratch/failed.$lab"
  status=1
}
real() { cargo run --locked --quiet -p real --features "$features" -- "$@"; }
is_recordable() { has_server "$1" || [ "$1" = capstone ]; }
has_server() { [ -d "labs/servers/$1" ]; }

tree() { cargo tree --locked --quiet --prefix none --format '{p}' "$@"; }

# The files that the checks of a lab depend on: each package of the workbook that cargo builds for its core, its servers or its
# exercise, the checks, and what configures the build.
input_files() { # LAB
  local packages paths=(Cargo.toml .cargo/config.toml rust-toolchain.toml tests/proofs/{real,scripts/real.sh} ':(glob)tests/proofs/servers/*.rs')
  if has_server "$1"; then
    packages=$(tree -p "$1-server" -p "$1-solution" --all-features && tree -p real --no-default-features --features "$1") || return
    paths+=("tests/proofs/servers/$1")
  else
    packages=$(tree -p real --no-default-features --features "$1-reference") || return
    paths+=(labs/servers)
  fi
  mapfile -t -O ${#paths[@]} paths < <(sed -n 's|^[^(]*(\(/.*\))$|\1|p' <<<"$packages")
  git ls-files --cached --others --exclude-standard -- "${paths[@]}" ':!*/README.md' | LC_ALL=C sort -u
}

# A hash of these files, and of the versions of all other crates.
inputs() { # LAB
  {
    input_files "$1" | tr '\n' '\0' | xargs -0 sha256sum &&
      tree -p '*-server' -p real --all-features --no-dedupe | grep -v '(/' | LC_ALL=C sort -u
  } | sha256sum | cut -c 1-16
}

if [ "$mode" = inputs ]; then
  for lab in $labs; do input_files "$lab" || exit 1; done
  exit
fi

one_client() {
  if [ "$lab" = capstone ]; then
    run "recorded, the shop's page again" bash tests/proofs/scripts/shop.sh --features "$features"
    return
  fi
  local -A client=([lock]="clients redis-cli" [cache]="cache memccapable" [hash-ring]="hash-ring python-consul"
    [raft]="raft etcdctl" [message-log]="message-log kcat" [two-phase-commit]="two-phase-commit psql")
  # shellcheck disable=SC2086 # the words of a command
  run "recorded, one client again" real ${client[$lab]}
}

every_check() {
  if ! grep -q "^$lab = " tests/exercises/real/Cargo.toml; then
    say "$lab: has no exercise"
    return
  fi
  case $lab in hash-ring | capstone) run "Consul is there" wait "$consul" ;; esac
  if [ "$lab" = capstone ]; then
    run "the contract, kills, and systems that are given" real capstone checks
    run "the shop's page" bash tests/proofs/scripts/shop.sh --features "$features"
    return
  fi
  run "the exercise" real "$lab" --solution --yes
  has_server "$lab" || return
  [ "$lab" = raft ] || run "the exercise on our server" real "$lab" --solution --ours
  if [ "$lab" = lock ]; then run "clients and kills" real clients; else run "clients and kills" real "$lab" checks; fi
  case $lab in
  message-log) run "first contact, on Kafka and on our server" real message-log first-contact ;;
  two-phase-commit) over_postgresql_18 simulated statements psql kill ;;
  esac
}

# These checks again, over a newer PostgreSQL than Debian's. It must not be in root's home: the server runs as another user.
over_postgresql_18() { # CHECK…
  local conda bin=$scratch/postgresql/bin
  if ! conda=$(command -v micromamba || command -v conda); then
    say "$lab: over PostgreSQL 18: NOT RUN (neither micromamba nor conda is here to install it)"
    touch "$scratch/failed.$lab" # what did not run is not recorded
    return
  fi
  chmod 755 "$scratch" &&
    "$conda" create --yes --quiet --prefix "${bin%/bin}" --override-channels --channel conda-forge postgresql=18 >/dev/null
  POSTGRES_BIN=$bin run "over PostgreSQL 18" real two-phase-commit "$@"
}

# The servers' own tests, and the shell's, in the background: one takes a minute on one core, and the checks mostly wait. They are
# built beside `real`, or their dependencies would be compiled again with other features.
start_own_tests() {
  local own=(cargo test --locked --profile dev -p real -p node --features "$features,node/shell" --lib --test shell --test crates) lab
  for lab in "${changed[@]}"; do ! has_server "$lab" || own+=(-p "$lab-server" --test server); done
  [[ " ${changed[*]} " != *" raft "* ]] || own+=(--features raft-server/client --test sockets)
  [[ " ${changed[*]} " != *" two-phase-commit "* ]] || own+=(--test tx)
  "${own[@]}" --no-run || exit 1
  "${own[@]}" --no-fail-fast >"$scratch/own" 2>&1 &
  own_tests=$!
}
own_tests_ended() {
  local ended=0
  wait "$own_tests" || ended=$?
  cat "$scratch/own"
  return "$ended"
}

declare -A hash
changed=() features=checks
for lab in $labs; do
  is_recordable "$lab" || continue
  hash[$lab]=$(inputs "$lab") || exit 1
  if [ "$mode" != recorded ] || ! grep -qsx "$lab ${hash[$lab]}" "$record"; then changed+=("$lab"); fi
done
is_changed() { [[ " ${changed[*]} " == *" $1 "* ]]; }
# These two clients take minutes to compile.
is_changed raft && features+=,etcd-client
is_changed message-log && features+=,rdkafka

[ ${#changed[@]} -eq 0 ] || start_own_tests
cargo build --locked -p real --features "$features" || exit 1
# Where there is no Consul, it is built from its module, for minutes. So the labs that need it come last.
last=
is_changed hash-ring && last=hash-ring labs=${labs/hash-ring/}
is_changed capstone && last+=" capstone" labs=${labs/capstone/}
if [ -n "$last" ]; then
  nice -n 5 cargo run --locked --quiet -p real --features "$features" -- hash-ring get-consul &
  consul=$! labs+=" $last"
fi
for lab in $labs; do
  if is_recordable "$lab" && ! is_changed "$lab"; then one_client; else every_check; fi
done
lab=servers
[ ${#changed[@]} -eq 0 ] || run "their own tests" own_tests_ended

if [ "$mode" = write ] && [ ! -e "$scratch/failed.servers" ]; then
  for lab in "${changed[@]}"; do
    if [ -e "$scratch/failed.$lab" ] || [ "$(inputs "$lab")" != "${hash[$lab]}" ]; then continue; fi
    { grep -sv "^$lab " "$record"; echo "$lab ${hash[$lab]}"; } | LC_ALL=C sort >"$scratch/record"
    cp "$scratch/record" "$record"
    say "$lab: recorded"
  done
fi
exit $status
