// mdBook's search index leaves out frequent English words ("after", "who"), so that a search for one finds nothing.
// Where the index has no answer, this looks for the words in the text.
'use strict';
(() => {
  const index = window.elasticlunr && window.elasticlunr.Index.prototype;
  if (!index) return;
  const inIndex = index.search;
  /** @type {(text: string, word: string) => number} */
  const count = (text, word) => {
    const letters = word.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&'),
      edge = '[^\\p{L}\\p{N}]';
    return (text.match(new RegExp(`(?<=^|${edge})${letters}(?=$|${edge})`, 'giu')) || []).length;
  };
  index.search = function search(query, options) {
    const found = inIndex.call(this, query, options);
    if (found.length) return found;
    const words = query.split(/\s+/).filter(Boolean),
      docs = this.documentStore.docs;
    /** @type {(doc: {title: string, body: string}) => number} */
    const score = ({ title, body }) => {
      const each = words.map((word) => 100 * count(title, word) + count(body, word));
      return Math.min(...each);
    };
    const all = Object.keys(docs).map((ref) => ({ ref, doc: docs[ref], score: score(docs[ref]) }));
    return all.filter((one) => one.score > 0).sort((a, b) => b.score - a.score);
  };
})();
