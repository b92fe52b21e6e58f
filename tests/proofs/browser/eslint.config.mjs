// The linter's rules. `tests/proofs/scripts/javascript.sh` runs it; the patterns are relative to the repository's root.
import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  {
    linterOptions: { reportUnusedDisableDirectives: 'error' },
    languageOptions: { globals: globals.browser },
    rules: {
      eqeqeq: 'error',
      'no-var': 'error',
      'prefer-const': ['error', { destructuring: 'all' }],
      'no-eval': 'error',
      'no-implied-eval': 'error',
      'no-new-func': 'error',
      'no-throw-literal': 'error',
      'array-callback-return': 'error',
    },
  },
  {
    // These are no modules, because a page that is opened from a file cannot load a module.
    files: ['book/theme/*.js', 'book/src/assets/practice/**/*.js', 'tests/tools/book/src/serve/live.js'],
    languageOptions: { sourceType: 'script' },
    rules: { strict: ['error', 'global'] },
  },
  {
    // A browser test runs in Node, and the functions that it passes to a page run in the browser.
    files: ['**/*.mjs', 'tests/proofs/real/clients/**'],
    languageOptions: { globals: globals.node },
  },
];
