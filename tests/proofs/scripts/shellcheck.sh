#!/usr/bin/env bash
# Runs ShellCheck on every shell script, except those that tests/proofs/scripts/shellcheck-exempt.txt lists.
set -euo pipefail
cd "$(dirname "$0")/../../.."
git ls-files --cached --others --exclude-standard '*.sh' .ci/run |
  grep -vxFf tests/proofs/scripts/shellcheck-exempt.txt |
  xargs shellcheck --external-sources
echo "shellcheck: ok"
