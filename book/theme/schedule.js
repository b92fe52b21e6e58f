// <lab-schedule model="NAME"> lets the reader order the steps of a small system. Its content is for print, and for
// readers without JavaScript.
/* global ScheduleModels */
'use strict';
(() => {
  const { models, play, schedules } = ScheduleModels;

  /** @param {Element} parent @param {string} tag @param {string} className */
  const add = (parent, tag, className, textContent = '') =>
    parent.appendChild(Object.assign(document.createElement(tag), { className, textContent }));

  /** @param {Element} parent @param {string} label @param {() => void} action */
  function addButton(parent, label, action) {
    const button = add(parent, 'button', '', label);
    button.addEventListener('click', action);
    return button;
  }

  /** One design of a model, with the steps that the reader has taken. */
  class Board {
    /** @type {number[]} */
    schedule = [];
    /** @type {HTMLElement[]} */
    views = [];
    /** For each step, its button and its place in the schedule. @type {{button: HTMLElement, place: HTMLElement}[]} */
    steps = [];

    /** @param {Element} box @param {() => ScheduleSystem} design */
    constructor(box, design) {
      this.design = design;
      box.replaceChildren();
      const cards = add(box, 'div', 'ls-nodes');
      design().nodes.forEach((node) => this.addCard(cards, node));
      this.verdict = add(box, 'p', 'ls-verdict');
      this.verdict.setAttribute('role', 'status');
      const controls = add(box, 'div', 'ls-buttons');
      addButton(controls, 'Undo', () => this.show(this.schedule.slice(0, -1)));
      addButton(controls, 'Start over', () => this.show([]));
      addButton(controls, 'Try all orders', () => this.search());
      this.show([]);
    }

    /** @param {Element} cards @param {ScheduleNode} node */
    addCard(cards, { name, steps }) {
      const card = add(cards, 'div', 'ls-node');
      card.setAttribute('role', 'group');
      card.setAttribute('aria-label', name);
      add(card, 'strong', '', name);
      const view = add(card, 'div', 'ls-view');
      view.setAttribute('aria-live', 'polite');
      this.views.push(view);
      for (const { label } of steps) {
        const number = this.steps.length;
        const button = addButton(card, label, () => {
          if (play(this.design, this.schedule).ready.includes(number)) this.show([...this.schedule, number]);
        });
        this.steps.push({ button, place: add(button, 'span', 'ls-place') });
      }
    }

    /** @param {number[]} schedule */
    show(schedule) {
      this.schedule = schedule;
      const { nodes, ready, outcome } = play(this.design, schedule);
      this.views.forEach((view, i) => {
        const text = nodes[i].view().join('\n');
        // A screen reader repeats a live text whenever it is set.
        if (view.textContent !== text) view.textContent = text;
      });
      this.steps.forEach(({ button, place }, number) => {
        // A button with `disabled` would lose the keyboard's focus.
        button.setAttribute('aria-disabled', String(!ready.includes(number)));
        place.textContent = schedule.includes(number) ? String(schedule.indexOf(number) + 1) : '';
      });
      this.verdict.classList.toggle('ls-broken', !!outcome?.isBroken);
      this.verdict.textContent = outcome
        ? `${outcome.isBroken ? 'Broken!' : 'No harm done.'} ${outcome.text}`
        : `Choose step ${schedule.length + 1} of ${this.steps.length}.`;
    }

    /** Takes the first step that is ready, or takes the last one back. @param {number} direction */
    step(direction) {
      const next = play(this.design, this.schedule).ready.slice(0, 1);
      this.show(direction > 0 ? [...this.schedule, ...next] : this.schedule.slice(0, -1));
    }

    /** Steps as far as possible. @param {number} direction */
    jump(direction) {
      for (let i = 0; i < this.steps.length; i++) this.step(direction);
    }

    search() {
      const all = schedules(this.design);
      const broken = all.filter((schedule) => play(this.design, schedule).outcome?.isBroken);
      this.show(broken[0] ?? all[0]);
      this.verdict.append(` This design fails in ${broken.length || 'none'} of ${all.length} orders.`);
    }
  }

  customElements.define(
    'lab-schedule',
    class extends HTMLElement {
      connectedCallback() {
        if (this.dataset.ready) return;
        const { goal, designs } = models[this.getAttribute('model') ?? ''];
        const box = add(this, 'div', 'lab-schedule');
        add(box, 'p', 'ls-goal', goal);
        const choices = add(box, 'div', 'ls-buttons ls-designs', 'Design:');
        const board = add(box, 'div', '');
        const names = Object.keys(designs);
        const buttons = names.map((name) => addButton(choices, name, () => choose(name)));
        /** @type {Board} */
        let shown;
        box.addEventListener('step', (event) => shown.step(/** @type {CustomEvent} */ (event).detail));
        box.addEventListener('jump', (event) => shown.jump(/** @type {CustomEvent} */ (event).detail));
        /** @param {string} name */
        function choose(name) {
          buttons.forEach((button, i) => button.setAttribute('aria-pressed', String(names[i] === name)));
          shown = new Board(board, designs[name]);
        }
        choose(names[0]);
        this.dataset.ready = 'yes';
      }
    },
  );
})();
