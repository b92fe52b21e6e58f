// The format of all JavaScript that a browser loads. `tests/proofs/scripts/javascript.sh --write` applies it.
export default {
  printWidth: 120,
  singleQuote: true,
  // Formatting the markup in an `html` template would change the whitespace of the page.
  embeddedLanguageFormatting: 'off',
};
