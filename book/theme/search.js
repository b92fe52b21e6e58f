// Improves mdBook's search. Its index knows no phrases, no frequent words ("after", "who") and no other spellings, and
// it contains our solutions, our hints and the events of recorded runs.
'use strict';
(() => {
  if (!window.elasticlunr) return;
  const { elasticlunr } = window;
  /** A marked passage, with any recorded runs in it, which have brackets of their own. */
  const SPOILER = /⟦[^⟦⟧]*(?:⟦[^⟦⟧]*⟧[^⟦⟧]*)*⟧/g;
  const index = elasticlunr.Index.prototype;
  const inIndex = index.search;
  const exactly = (/** @type {string} */ word) => word.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&');
  const asWord = (/** @type {string} */ pattern) => new RegExp(`(?<!\\w)(?:${pattern})(?!\\w)`, 'gi');

  /** Removes the passages that `tests/tools/figures/src/spoilers.rs` has marked. @param {SearchIndex} book */
  function removeSpoilers(book) {
    // A recorded run repeats a few words hundreds of times, so each word is only stemmed once.
    const tokensOf = (/** @type {string} */ text) => book.pipeline.run([...new Set(elasticlunr.tokenizer(text))]);
    for (const [ref, section] of Object.entries(book.documentStore.docs)) {
      const spoilers = section.body.match(SPOILER);
      if (!spoilers) continue;

      section.body = section.body.replace(SPOILER, '');
      const kept = new Set(tokensOf(`${section.breadcrumbs} ${section.body}`));
      const removed = tokensOf(spoilers.join(' ')).filter((token) => !kept.has(token));
      // mdBook's index also lists the words of a section's text under its breadcrumbs.
      for (const field of Object.values(book.index)) for (const token of removed) field.removeToken(token, ref);
    }
  }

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

  /**
   * First come the sections with the very phrase in their heading, led by a lab or a page of that name. Then come those
   * with it in their text, led by the glossary, and then those with the most words. Equals keep their order.
   * @param {SearchIndex} book @param {string[]} words @param {{ref: string, score: number}[]} found
   * @param {object} options
   */
  function ranked(book, words, found, options) {
    const phrase = asWord(`${words.map(exactly).join('[\\s-]+')}s?`);
    const sectionsOf = words.map((word) => new Set(inIndex.call(book, word, options).map(({ ref }) => ref)));
    const rank = (/** @type {string} */ ref) => {
      const { title, body, breadcrumbs } = book.documentStore.docs[ref];
      const [topPage, ...below] = breadcrumbs.split(' » ');
      if (title.match(phrase)) return words.length + (below.length === 1 && topPage.match(phrase) ? 4 : 3);
      if (words.length > 1 && body.match(phrase)) return words.length + (breadcrumbs.startsWith('Glossary') ? 2 : 1);
      return sectionsOf.filter((sections) => sections.has(ref)).length;
    };
    return found.map((one) => ({ ...one, rank: rank(one.ref) })).sort((a, b) => b.rank - a.rank);
  }

  index.search = function search(query, options) {
    removeSpoilers(this);

    let words = query.split(/\s+/).filter(Boolean);
    let found = inIndex.call(this, query, options);
    if (!found.length) found = inText(this.documentStore, words);
    if (!found.length) {
      words = words.map((word) => corrected(this.documentStore, word));
      found = inIndex.call(this, words.join(' '), options);
    }
    return ranked(this, words, found, options);
  };

  const sought = new URLSearchParams(location.search).get('highlight')?.toLowerCase();
  if (!sought) return;

  // mdBook has marked the matches. Those in the result's section may be collapsed.
  let part = document.getElementById(location.hash.slice(1))?.nextElementSibling;
  for (; part && !part.matches('h1, h2, h3'); part = part.nextElementSibling)
    if (part.matches('details:has(> :not(summary) mark):not(:has(> .spoiler))')) part.toggleAttribute('open', true);

  // A result in the glossary leads only to a letter, so go on to the term. Its other names follow it in brackets.
  const terms = [...document.querySelectorAll('.letters ~ p > b[id]')];
  const otherNames = (/** @type {Element} */ term) =>
    term.parentElement?.textContent.match(/^[^:(]*\(([^)]*)/)?.[1] ?? '';
  const term =
    terms.find((one) => one.textContent.toLowerCase().startsWith(sought)) ??
    terms.find((one) => otherNames(one).toLowerCase().includes(sought));
  if (term) location.replace(`#${term.id}`);
})();
