#!/usr/bin/env bash
# Checks that node, services, sim and the labs' skeletons are a compatible release of the last one, whatever their version says.
#
#   api.sh [COMMIT]   compares the working tree with this commit, by default the last of tests/releases.txt
#   api.sh --planted  checks the check: removing an item must fail, even a hidden one, and adding or hiding one must pass
set -euo pipefail
cd "$(dirname "$0")/../../.."

build=$PWD/target/api
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Unpacks the archive on standard input as the tree $1. All trees share one build folder, so the files get new times.
unpack() {
    mkdir "$work/$1"
    tar -xm -C "$work/$1"
}

# The files that git tracks or would add, as an archive.
working_tree() {
    git ls-files --cached --others --exclude-standard | sort -u |
        comm -23 - <(git ls-files --deleted | sort -u) | tar -c -T -
}

# Writes rustdoc's description of the packages that the options select in the tree $1. This format is unstable, hence RUSTC_BOOTSTRAP.
document() {
    RUSTC_BOOTSTRAP=1 CARGO_BUILD_BUILD_DIR=$build \
        RUSTDOCFLAGS="-Z unstable-options --output-format json --document-private-items --document-hidden-items --cap-lints allow" \
        cargo doc --quiet --locked --lib --no-deps --manifest-path "$work/$1/Cargo.toml" --target-dir "$build" "${@:2}"
}

# Writes one file for each crate of the tree $1 into its folder `api`.
# cargo-semver-checks takes a hidden item for private. Ours are promised too, so the description loses that attribute.
# The source loses it first, because rustdoc does not say whether a hidden type is Send or Sync.
describe() {
    local file
    find "$work/$1"/{labs,tests/sim} -name '*.rs' -exec sed -i '/^ *#\[doc(hidden)\]$/d' {} +
    # Only `sim::internal` isn't promised, so it stays hidden.
    sed -i 's/^pub mod internal;$/#[doc(hidden)] &/' "$work/$1/tests/sim/src/lib.rs"
    rm -rf "$build/doc"
    document "$1" --all-features --package node --package services --package sim
    # A lab's other features add no public item, and would compile the dependencies of its server.
    document "$1" --package '*-lab'
    mkdir "$work/$1/api"
    for file in "$build"/doc/*.json; do
        jq -c '.index |= map_values(if .name == "internal" and .inner.module then . else
                .attrs |= map(select(tostring | test("#\\[doc\\(.*\\bhidden\\b") | not)) end)' \
            "$file" >"$work/$1/api/${file##*/}"
    done
}

# Fails if code that uses the tree $1 can break with the tree $2. A crate that only $2 has can break no such code.
compare() {
    local file status=0
    for file in "$work/$1"/api/*.json; do
        echo "$(basename "$file" .json): from $1 to $2"
        cargo semver-checks --release-type minor --color never \
            --baseline-rustdoc "$file" --current-rustdoc "$work/$2/api/${file##*/}" || status=1
    done
    return $status
}

fail() {
    echo "api.sh: $1" >&2
    exit 1
}

check_against() {
    if ! git cat-file -e "$1^{commit}"; then
        echo "NOT RUN: this clone does not have the commit $1. Try: git fetch --unshallow"
        exit 77
    fi
    git archive "$1" | unpack release
    describe release
    compare release current || fail "keep these items, and mark them as deprecated: see tests/proofs/docs/api.md"
}

check_planted() {
    local tree=$work/planted items=(behind_feature visible hidden in_hidden_module) item lab
    working_tree | unpack planted
    echo '#[cfg(feature = "shell")] pub fn planted_behind_feature() {}' >>"$tree/labs/node/src/lib.rs"
    echo 'pub fn planted_visible() {}' >>"$tree/labs/services/src/lib.rs"
    echo '#[doc(hidden)] pub fn planted_hidden() {}' >>"$tree/tests/sim/src/lib.rs"
    echo 'pub fn planted_in_hidden_module() {}' >>"$tree/tests/sim/src/time.rs"
    sed -i '1i #![doc(hidden)]' "$tree/tests/sim/src/time.rs"
    echo 'pub fn planted_in_internal() {}' >>"$tree/tests/sim/src/internal.rs"
    for lab in $(bash tests/proofs/scripts/labs.sh); do
        item=in_${lab//-/_}
        items+=("$item")
        echo "pub fn planted_$item() {}" >>"$tree/labs/$lab/src/lib.rs"
    done
    describe planted

    compare current planted || fail "adding or hiding an item was refused"
    if compare planted current >"$work/removed.log" 2>&1; then
        fail "removing items was accepted"
    fi
    for item in "${items[@]}"; do
        grep -w "planted_$item" "$work/removed.log" || fail "the removal of planted_$item was not reported"
    done
    if grep -w planted_in_internal "$work/removed.log"; then
        fail "removing an item from sim::internal was refused"
    fi
}

working_tree | unpack current
describe current
case ${1:-} in
--planted) check_planted ;;
"") check_against "$(awk '/^[0-9a-f]/ { last = $1 } END { print last }' tests/releases.txt)" ;;
*) check_against "$1" ;;
esac
