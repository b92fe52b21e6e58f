// What <lab-practice> and <lab-exam> both put on a page.
/* exported PracticeView */
'use strict';
const PracticeView = (() => {
  /**
   * @template {keyof HTMLElementTagNameMap} Tag
   * @param {Element} parent @param {Tag} tag @param {Partial<HTMLElementTagNameMap[Tag]>} properties
   * @returns {HTMLElementTagNameMap[Tag]}
   */
  const add = (parent, tag, properties = {}) =>
    parent.appendChild(Object.assign(document.createElement(tag), properties));

  /** @param {Element} parent @param {string} textContent @param {() => void} onclick */
  const addButton = (parent, textContent, onclick) => add(parent, 'button', { type: 'button', textContent, onclick });

  /** @param {Element} parent @param {string} label */
  function addField(parent, label) {
    const input = add(add(parent, 'label', { textContent: label }), 'input', { type: 'text', spellcheck: false });
    for (const help of ['autocomplete', 'autocapitalize', 'autocorrect']) input.setAttribute(help, 'off');
    return input;
  }

  /** @param {Element} parent @param {PracticeProblem} problem */
  function addStatement(parent, { kind, facts }) {
    const statement = add(parent, 'div', { className: 'lp-statement' });
    const text = add(statement, 'div');
    for (const textContent of kind.statement(facts)) add(text, 'p', { textContent });
    add(statement, 'figure', { className: 'drawing', innerHTML: kind.figure(facts) });
  }

  /** Replaces the text for readers without JavaScript. @param {HTMLElement} element */
  function start(element) {
    element.replaceChildren();
    element.classList.add('lp');
    // mdBook turns the page at ← and → on a button, which would discard what the reader has typed.
    element.addEventListener('keydown', (event) => event.key.startsWith('Arrow') && event.stopPropagation());
    return add(element, 'div', { className: 'lp-controls' });
  }

  /** @param {string} text @param {number} i */
  const lettered = (text, i) => `(${'abcdef'[i]}) ${text}`;
  const keyOf = (/** @type {PracticeQuestion} */ { key }) => key.join(' or ');

  return { add, addButton, addField, addStatement, start, lettered, keyOf };
})();
