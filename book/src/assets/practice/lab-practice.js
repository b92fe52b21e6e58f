// <lab-practice> shows the problem at the address `#KIND/SEED`, and checks the reader's answers.
/* global Practice, PracticeView */
'use strict';
(() => {
  const { add, addButton, addField, addStatement, start, lettered, keyOf } = PracticeView;
  const VERDICTS = { right: '✓ Right.', wrong: '✕ Not yet.', unreadable: 'Not checked.' };

  const newSeed = () => 1 + Math.floor(Math.random() * 999_999);

  /**
   * Keeps what the reader types for as long as the tab is open, because they may go to read a chapter and come back.
   * @param {HTMLInputElement} input @param {string} key
   */
  function keepDraft(input, key) {
    try {
      input.value = sessionStorage.getItem(key) ?? '';
      input.addEventListener('input', () => sessionStorage.setItem(key, input.value));
    } catch {
      // The browser forbids storage, so the draft only lasts as long as its field.
    }
  }

  /** @param {Element} parent @param {PracticeQuestion} question @param {number} i @param {string} address */
  function addQuestion(parent, question, i, address) {
    const form = add(parent, 'form');
    const row = add(form, 'div', { className: 'lp-row' });
    const input = addField(row, lettered(question.prompt, i));
    keepDraft(input, `lab-practice/${address}/${i}`);
    add(row, 'button', { textContent: 'Check' });
    const says = add(form, 'p', { role: 'status' });
    input.oninput = () => says.replaceChildren();
    form.onsubmit = (event) => {
      event.preventDefault();
      const { is, why } = question.check(input.value);
      says.className = `lp-${is}`;
      says.textContent = `${VERDICTS[is]} ${why}`;
    };
    const answer = add(form, 'details');
    add(answer, 'summary', { textContent: 'Answer' });
    add(answer, 'strong', { textContent: keyOf(question) });
    const reasons = add(answer, 'ul');
    for (const textContent of question.reasons) add(reasons, 'li', { textContent });
  }

  class LabPractice extends HTMLElement {
    select = document.createElement('select');
    problem = document.createElement('div');
    /** The `KIND/SEED` of the problem on the page, or '' if there's none. */
    address = '';

    connectedCallback() {
      const row = add(start(this), 'div', { className: 'lp-row' });
      add(row, 'label', { textContent: 'Kind of problem' }).append(this.select);
      this.select.append(...Practice.kinds.map(({ title, id }) => new Option(title, id)));
      const next = () => (location.hash = `${this.select.value}/${newSeed()}`);
      this.select.onchange = next;
      addButton(row, 'New problem', next);
      this.append(this.problem);
      addEventListener('hashchange', () => this.follow());
      this.follow();
    }

    follow() {
      const hash = location.hash.slice(1);
      const isHeading = !!document.getElementById(hash);
      // The browser has scrolled to the heading. A reload or a copied address should still give the problem.
      if (isHeading && this.address) return history.replaceState(null, '', `#${this.address}`);
      if (isHeading || !hash) return this.show(Practice.kinds[0], 1);

      const [, id, seed = 1] = hash.toLowerCase().match(/^(\w+)(?:\/(\d{1,15}))?\/?$/) ?? [];
      const kind = Practice.kinds.find((one) => one.id === id);
      if (kind) return this.show(kind, Number(seed));

      this.address = '';
      this.problem.replaceChildren();
      const textContent = 'This URL should end in something like #ring/42. Press "New problem" to get a problem.';
      add(this.problem, 'p', { role: 'alert', textContent });
    }

    /** @param {PracticeKind<unknown>} kind @param {number} seed */
    show(kind, seed) {
      const address = `${kind.id}/${seed}`;
      if (address === this.address) return;
      this.address = address;

      const problem = Practice.problem(kind, seed);
      this.problem.replaceChildren();
      this.select.value = kind.id;
      add(this.problem, 'h2', { textContent: `${kind.title}, problem ${seed}` });
      addStatement(this.problem, problem);
      problem.questions.forEach((question, i) => addQuestion(this.problem, question, i, address));
    }
  }

  customElements.define('lab-practice', LabPractice);
})();
