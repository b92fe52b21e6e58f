// Forwards a shared run of a puzzle that has moved to another page. Readers keep these links, and they
// contain the reader's moves.
//
// The old page has `<span data-run="PUZZLE" data-moved-to="PAGE.html">`.
'use strict';
(() => {
  if (document.getElementById('whole-book')) return;

  function forward() {
    const [, run] = location.hash.match(/^#run\/([^/]+)/) ?? [];
    const marks = /** @type {HTMLElement[]} */ ([...document.querySelectorAll('[data-moved-to]')]);
    const mark = marks.find((candidate) => candidate.dataset.run === run);
    if (mark) location.replace(mark.dataset.movedTo + location.search + location.hash);
  }
  addEventListener('hashchange', forward);
  forward();
})();
