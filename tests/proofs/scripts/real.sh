#!/usr/bin/env bash
# Real clients against our servers, and each lab's exercise against its real system. A check that cannot run here fails.
#   real.sh [LAB…]               every check of these labs, or of all, except for the three recordings below
#   real.sh --recordings         Redis, memcached and etcd respond as recorded. With other versions of them, it exits with 77
#   real.sh --one-client [LAB…]  each server meets one real client
#   real.sh --postgresql-18      the checks of two-phase commit on a PostgreSQL from conda-forge
#   real.sh --etcd-3.7           Raft's exercise and the checks with etcdctl, on an etcd that Go builds
# The servers' own tests are the job `server-tests`.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# Most of the time goes into compiling; no check here asks how fast a server is.
# `lto` has cargo's default: the workbook's own `off` applies to what `real` links but not to what only macros link, so some
# crates would be compiled twice.
export CARGO_PROFILE_DEV_OPT_LEVEL=0 CARGO_PROFILE_DEV_LTO=false
# Other builds have other settings, and a folder of its own does not wait for their lock.
export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$PWD/target}/real
export CARGO_BUILD_BUILD_DIR=$CARGO_TARGET_DIR

failures=0 not_run=0
check() { # NAME COMMAND…: one check of the lab $lab
  local name="real: $lab: $1" start=$SECONDS
  "${@:2}"
  case $? in
  0) echo "$name: ok, $((SECONDS - start)) s" && return ;;
  3) echo "$name: NOT RUN (something is missing, see above)" && not_run=$((not_run + 1)) ;;
  *) echo "$name: FAILED" ;;
  esac
  failures=$((failures + 1))
}

features=checks
real() { cargo run --locked --quiet -p real --features "$features" -- "$@"; }

one_client() {
  case $lab in
  lock) check redis-cli real clients redis-cli ;;
  cache) check memccapable real cache memccapable ;;
  hash-ring) check python-consul real hash-ring python-consul ;;
  raft) check etcdctl real raft etcdctl ;;
  message-log) check kcat real message-log kcat ;;
  two-phase-commit) check psql real two-phase-commit psql ;;
  rpc) check "the exercise" real rpc --solution --yes ;;
  esac
}

every_check() {
  if ! grep -q "^$lab = " tests/exercises/real/Cargo.toml; then
    echo "real: $lab: has no exercise"
    return
  fi
  local features=$features
  case $lab in
  # These two clients take minutes to compile. Both labs ask for both, so that they share one build.
  raft | message-log) features+=,etcd-client,rdkafka ;;
  hash-ring | capstone) check "Consul is there" real hash-ring get-consul ;;
  esac
  if [ "$lab" = capstone ]; then
    check "the contract, kills, and systems that are given" real capstone checks
    check "the shop's page" bash tests/proofs/scripts/shop.sh --features "$features"
    return
  fi
  check "the exercise" real "$lab" --solution --yes
  [ -d "labs/servers/$lab" ] || return
  [ "$lab" = raft ] || check "the exercise on our server" real "$lab" --solution --ours
  case $lab in
  lock | cache | raft) check "clients and kills" real "$lab" checks --no-recording ;;
  *) check "clients and kills" real "$lab" checks ;;
  esac
  [ "$lab" != message-log ] || check "first contact, on Kafka and on our server" real message-log first-contact
}

on_postgresql_18() {
  local conda prefix=$scratch/postgresql
  conda=$(command -v micromamba || echo conda)
  # If root starts the server, it runs as another user, who must be able to read this folder.
  chmod 755 "$scratch" &&
    "$conda" create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge postgresql=18 &&
    POSTGRES_BIN=$prefix/bin real two-phase-commit simulated statements psql kill
}

on_etcd_3_7() {
  local packages=(go.etcd.io/etcd/{server,etcdctl,etcdutl}/v3)
  # `go install` refuses these modules, because they have `replace` directives.
  go -C "$scratch" mod init etcd &&
    go -C "$scratch" get "${packages[@]/%/@v3.7.5}" &&
    go -C "$scratch" build -o bin/ "${packages[@]}" &&
    mv "$scratch/bin/server" "$scratch/bin/etcd" &&
    PATH=$scratch/bin:$PATH real raft --solution &&
    PATH=$scratch/bin:$PATH real raft etcdctl etcdctl-faults members snapshot
}

mode=
[[ ${1-} != --* ]] || { mode=$1 && shift; }
[ "$mode" != --postgresql-18 ] || set -- two-phase-commit
[ "$mode" != --etcd-3.7 ] || set -- raft
[ "$mode" != --recordings ] || set -- lock cache raft
labs=${*:-$(bash tests/proofs/scripts/labs.sh)} || exit 1
for lab in $labs; do
  [ -d "tests/graded/$lab" ] || { echo "real: there is no lab $lab" >&2 && exit 2; }
  case $mode in
  "") every_check ;;
  --one-client) one_client ;;
  --recordings) check "the recording" real "$lab" recorded ;;
  --postgresql-18) check "on PostgreSQL 18" on_postgresql_18 ;;
  --etcd-3.7) check "on etcd 3.7" on_etcd_3_7 ;;
  *) echo "real: there is no option $mode" >&2 && exit 2 ;;
  esac
done
if [ "$mode" = --recordings ] && [ "$not_run" -gt 0 ] && [ "$not_run" -eq "$failures" ]; then
  exit 77
fi
[ "$failures" -eq 0 ]
