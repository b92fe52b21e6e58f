// Improves mdBook's search. Its index knows no phrases, no frequent words ("after", "who") and no other spellings.
'use strict';
(() => {
  const index = window.elasticlunr && window.elasticlunr.Index.prototype;
  if (!index) return;
  const inIndex = index.search;
  const exactly = (/** @type {string} */ word) => word.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&');
  const asWord = (/** @type {string} */ pattern) => new RegExp(`(?<!\\w)(?:${pattern})(?!\\w)`, 'gi');

  /** The pattern of a word in which one letter is wrong, missing, extra or swapped. @param {string} word */
  function nearly(word) {
    if (!/^[a-z]{5,30}$/i.test(word)) return exactly(word);
    const edits = [...word].flatMap((letter, i) => [
      `${word.slice(0, i)}\\w?${letter}?${word.slice(i + 1)}`,
      `${word.slice(0, i)}${word.charAt(i + 1)}${letter}${word.slice(i + 2)}`,
    ]);
    return edits.join('|');
  }

  /** The sections that have all words. @param {SearchIndex['documentStore']} store @param {string[]} words */
  function inText({ docs }, words) {
    const patterns = words.map(exactly).map(asWord);
    const all = Object.entries(docs).map(([ref, doc]) => {
      const each = patterns.map(
        (word) => 100 * (doc.title.match(word)?.length ?? 0) + (doc.body.match(word)?.length ?? 0),
      );
      return { ref, doc, score: Math.min(...each) };
    });
    return all.filter((one) => one.score > 0).sort((a, b) => b.score - a.score);
  }

  /** How the book spells this word most often. @param {SearchIndex['documentStore']} store @param {string} word */
  function corrected({ docs }, word) {
    const pattern = asWord(nearly(word));
    const counts = new Map([[word, 0]]);
    for (const { title, body } of Object.values(docs))
      for (const one of `${title} ${body}`.match(pattern) ?? []) counts.set(one, (counts.get(one) ?? 0) + 1);
    return [...counts].sort((a, b) => b[1] - a[1])[0][0];
  }

  index.search = function search(query, options) {
    let words = query.split(/\s+/).filter(Boolean);
    let found = inIndex.call(this, query, options);
    if (!found.length) found = inText(this.documentStore, words);
    if (!found.length) {
      words = words.map((word) => corrected(this.documentStore, word));
      found = inIndex.call(this, words.join(' '), options);
    }
    // A heading that has the very phrase comes first.
    const phrase = asWord(`${words.map(exactly).join('[ -]')}s?`);
    const rank = (/** @type {string} */ ref) => (this.documentStore.docs[ref].title.match(phrase) ? 0 : 1);
    return found.sort((a, b) => rank(a.ref) - rank(b.ref));
  };

  // A result in the glossary leads only to a letter, so go on to the term.
  const sought = new URLSearchParams(location.search).get('highlight')?.toLowerCase();
  const terms = [...document.querySelectorAll('.letters ~ p > b[id]')];
  const term = sought && terms.find((one) => one.textContent.toLowerCase().startsWith(sought));
  if (term) location.replace(`#${term.id}`);
})();
