// Loads `src/assets/practice` into a page that has a <lab-practice> or a <lab-exam>.
'use strict';
(() => {
  if (!document.querySelector('lab-practice, lab-exam')) return;
  const KINDS = ['clocks', 'history', 'fencing', 'ring', 'cache', 'log', 'commit', 'election'];
  const SHARED = ['random', 'problems', 'questions', 'figures', 'view'];
  const SCRIPTS = [...SHARED, ...KINDS.map((id) => `kinds/${id}`), 'lab-practice', 'lab-exam'];
  const folder = new URL('../assets/practice/', /** @type {HTMLScriptElement} */ (document.currentScript).src);

  /** @param {string} tag @param {object} properties */
  const load = (tag, properties) => document.head.append(Object.assign(document.createElement(tag), properties));
  load('link', { rel: 'stylesheet', href: `${folder}practice.css` });
  // Without `async`, they run in this order.
  for (const name of SCRIPTS) load('script', { src: `${folder}${name}.js`, async: false });
})();
