#!/usr/bin/env bash
# ESLint on all JavaScript of the repository, and Prettier and `tsc --checkJs` on all that a browser loads.
# With `--write`, Prettier formats the files before the checks. Needs node and npm.
set -euo pipefail
case "$*" in
  "") mode=--check ;;
  --write) mode=--write ;;
  *) echo "usage: $0 [--write]" >&2; exit 2 ;;
esac
cd "$(dirname "$0")/../../.."
settings=tests/proofs/browser
# The tools have a folder of their own, because a browser test may reinstall its packages at the same time.
tools=target/javascript

if ! cmp -s "$settings/package-lock.json" "$tools/installed.json"; then
  mkdir -p "$tools"
  cp "$settings/package.json" "$settings/package-lock.json" "$tools"
  (cd "$tools" && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error)
  cp "$settings/package-lock.json" "$tools/installed.json"
fi
cp "$settings/eslint.config.mjs" "$tools"

page_scripts() {
  git ls-files -z --cached --others --exclude-standard '*.js' '*.d.ts' ':!tests/proofs/real/clients'
}

failed=0
page_scripts |
  xargs -0 "$tools/node_modules/.bin/prettier" --config "$settings/prettier.config.mjs" --log-level warn "$mode" ||
  { echo "To format the files, run: bash tests/proofs/scripts/javascript.sh --write"; failed=1; }
page_scripts | xargs -0 node "$settings/width.mjs" || failed=1
git ls-files -z --cached --others --exclude-standard '*.js' '*.mjs' |
  xargs -0 "$tools/node_modules/.bin/eslint" --config "$tools/eslint.config.mjs" --max-warnings 0 || failed=1
"$tools/node_modules/.bin/tsc" --project "$settings/tsconfig.json" || failed=1
[ "$failed" -eq 0 ] || { echo "javascript: FAILED"; exit 1; }
echo "javascript: ok"
