#!/usr/bin/env bash
# Installs a program that Debian 12 lacks, or has too old a version of, into target/tools/bin, where only the jobs find it.
#   get-tool.sh actionlint|go|node
set -euo pipefail
cd "$(dirname "$0")/../../.."
tools=$PWD/target/tools
prefix=$tools/${1:?name actionlint, go or node}
conda=$(command -v micromamba || command -v conda || true)

link() { # FOLDER PROGRAM…
  local program
  mkdir -p "$tools/bin"
  for program in "${@:2}"; do
    ln -sf "$1/$program" "$tools/bin/"
  done
}

from_conda_forge() { # PACKAGE PROGRAM…
  if [ -z "$conda" ]; then
    echo "get-tool.sh: can't install $2 without micromamba or conda. Install one of them, or put a recent $2 in PATH" >&2
    exit 1
  fi
  "$conda" create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "$1"
  link "$prefix/bin" "${@:2}"
}

# The quick jobs need Node.js, so this has to work with nothing but Debian's packages. Debian's npm can't find its own modules
# under another build of Node.js, which is why we get npm too.
node_from_npm() {
  local package
  package=node-linux-$(node --print process.arch)
  npm install --prefix "$prefix" --ignore-scripts --no-audit --no-fund --loglevel=error "$package@26.15.1" npm@11.21.3
  link "$prefix/node_modules/.bin" node npm
}

case $1 in
  actionlint) from_conda_forge actionlint actionlint ;;
  # The package `go` would expect conda's own C compiler.
  go) from_conda_forge 'go-nocgo>=1.27' go ;;
  node) if [ -n "$conda" ]; then from_conda_forge nodejs=26 node npm; else node_from_npm; fi ;;
  *) echo "usage: get-tool.sh actionlint|go|node" >&2; exit 2 ;;
esac
