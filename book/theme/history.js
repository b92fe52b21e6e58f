// <lab-history> draws the history in its listing. With `goals`, the reader moves the operations, and the checkers judge
// each move.
/* global HistoryModels */
'use strict';
(() => {
  const { parse, holds, culprits, readFromFuture, witness, collide, models } = HistoryModels;
  /** The height of a client's row, in pixels. */
  const ROW = 54;
  /** @type {Record<string, [columns: number, rows: number] | undefined>} */
  const KEYS = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };

  /** @param {Element} parent @param {string} tag @param {string} className */
  const add = (parent, tag, className, textContent = '') =>
    parent.appendChild(Object.assign(document.createElement(tag), { className, textContent }));
  const sentence = (/** @type {HistoryOp} */ op) => {
    const accesses = op.accesses.map((one) => `${one.write ? 'writes' : 'reads'} ${one.key} = ${one.value}`);
    return `${op.client} ${op.label ?? accesses.join(', ')}`;
  };

  class Picture {
    /** @param {Element} box @param {HistoryOp[]} ops @param {string} tag The element of a bar. */
    constructor(box, ops, tag) {
      this.ops = ops;
      this.clients = [...new Set(ops.map((op) => op.client))];
      this.first = Math.min(...ops.map((op) => op.from));
      this.columns = Math.max(...ops.map((op) => op.to)) + 1 - this.first;
      this.frame = add(box, 'div', 'lh-frame');
      this.frame.style.setProperty('--row', `${ROW}px`);
      const names = add(this.frame, 'div', 'lh-names');
      this.clients.forEach((client) => add(names, 'div', '', client));
      this.rows = add(this.frame, 'div', 'lh-rows');
      add(this.frame, 'div', 'lh-time', 'time →');
      this.bars = ops.map((op) => {
        const bar = add(this.rows, tag, op.accesses.some((one) => one.write) ? 'lh-bar lh-write' : 'lh-bar'),
          width = op.to + 1 - op.from;
        bar.style.width = `${(100 * width) / this.columns}%`;
        for (const { write, key, value, middle } of op.accesses)
          add(bar, 'span', '', `${write ? 'writes' : 'reads'}\n${key} = ${value}`).style.left =
            `${(100 * middle) / width}%`;
        if (op.label) add(bar, 'span', '', op.label.replace(': ', ':\n')).style.left = '50%';
        bar.classList.toggle('lh-open', Boolean(op.label?.endsWith('timeout')));
        return bar;
      });
      this.place();
    }

    place() {
      this.ops.forEach((op, i) =>
        Object.assign(this.bars[i].style, {
          left: `${(100 * (op.from - this.first)) / this.columns}%`,
          top: `${this.clients.indexOf(op.client) * ROW}px`,
        }),
      );
    }

    /** @param {HistoryOp} op */
    describe(op) {
      return `${sentence(op)}, from time ${op.from - this.first} to ${op.to - this.first}`;
    }

    /** The column and the row under a pointer. @param {MouseEvent} event */
    under({ clientX, clientY }) {
      const { left, top, width, height } = this.rows.getBoundingClientRect();
      const row = Math.floor(((clientY - top) / height) * this.clients.length);
      return { column: this.first + ((clientX - left) / width) * this.columns, row };
    }
  }

  class Puzzle {
    /** The operation that a clicker, or a click on an empty place, moves. @type {HistoryOp | null} */
    selected = null;

    /**
     * @param {Element} box
     * @param {HistoryOp[]} ops
     * @param {string[]} claims One for each item of `list`.
     * @param {Element} list
     */
    constructor(box, ops, claims, list) {
      add(
        box,
        'p',
        'lh-help',
        'Drag an operation to another time or client. Or select it, then click an empty spot or use the arrow keys.',
      );
      this.picture = new Picture(box, ops, 'button');
      const report = add(box, 'div', ''),
        verdicts = add(report, 'ul', 'lh-verdicts'),
        start = structuredClone(ops);
      report.setAttribute('aria-live', 'polite');
      this.verdicts = models.map(() => add(verdicts, 'li', ''));
      this.reason = add(report, 'p', 'lh-reason');
      this.goals = claims.map((claim, i) => ({ claim, mark: add(list.children[i], 'strong', 'lh-solved') }));
      report.append(list);
      add(box, 'button', 'lh-reset', 'Reset the operations').addEventListener('click', () => {
        ops.forEach((op, i) => Object.assign(op, start[i]));
        this.selected = null;
        this.judge();
      });
      ops.forEach((op, i) => this.listen(op, this.picture.bars[i]));
      this.picture.rows.addEventListener('click', (event) => {
        if (event.target !== this.picture.rows || !this.selected) return;
        const { column, row } = this.picture.under(event);
        this.move(this.selected, column - (this.selected.to - this.selected.from) / 2, row);
        this.award();
      });
      box.addEventListener('step', (event) => this.slide(2 * /** @type {CustomEvent} */ (event).detail));
      box.addEventListener('jump', (event) =>
        this.slide(this.picture.columns * /** @type {CustomEvent} */ (event).detail),
      );
      this.judge();
    }

    /** Moves the selected operation, or else the first one, along its row. @param {number} columns */
    slide(columns) {
      const { ops, clients } = this.picture;
      const op = (this.selected ??= ops[0]);
      this.move(op, op.from + columns, clients.indexOf(op.client), Math.sign(columns));
      this.award();
    }

    /** @param {HistoryOp} op @param {HTMLElement} bar */
    listen(op, bar) {
      let grip = 0;
      bar.addEventListener('focus', () => {
        this.selected = op;
        this.judge();
      });
      bar.addEventListener('pointerdown', (event) => {
        if (event.button) return;
        grip = this.picture.under(event).column - op.from;
        bar.setPointerCapture(event.pointerId);
        bar.focus({ preventScroll: true });
      });
      bar.addEventListener('pointermove', (event) => {
        if (!bar.hasPointerCapture(event.pointerId)) return;
        const { column, row } = this.picture.under(event);
        this.move(op, column - grip, row);
      });
      // mdBook would take a quick drag for a swipe, and open the sidebar.
      bar.addEventListener('touchmove', (event) => event.stopPropagation(), { passive: true });
      // A history that the reader only drags through solves no goal.
      bar.addEventListener('pointerup', () => this.award());
      bar.addEventListener('keydown', (event) => {
        const step = KEYS[event.key];
        if (!step || event.altKey || event.metaKey) return;
        event.preventDefault();
        // mdBook would turn the page.
        event.stopPropagation();
        this.move(op, op.from + 2 * step[0], this.picture.clients.indexOf(op.client) + step[1], step[0]);
        this.award();
      });
    }

    /**
     * Moves an operation to the nearest free place of a row, if there is one.
     * @param {HistoryOp} op
     * @param {number} column
     * @param {number} row
     * @param {number} direction With -1 or 1, only places on that side count.
     */
    move(op, column, row, direction = 0) {
      const { ops, clients, first, columns } = this.picture,
        length = op.to - op.from,
        client = clients[row] ?? op.client;
      const [nearest] = Array.from({ length: columns - length }, (_, i) => ({
        ...op,
        client,
        from: first + i,
        to: first + i + length,
      }))
        .filter(
          (place) =>
            (!direction || Math.sign(place.from - op.from) === direction) &&
            !ops.some((other) => other !== op && collide(other, place)),
        )
        .sort((a, b) => Math.abs(a.from - column) - Math.abs(b.from - column));
      Object.assign(op, nearest);
      this.judge();
    }

    judge() {
      const { ops, bars } = this.picture,
        broken = models.filter((model) => !holds(ops, model)),
        weakest = broken.at(-1);
      const order = witness(ops.toSorted((a, b) => a.from - b.from)),
        early = weakest === 'causal' && readFromFuture(ops),
        blamed = early ? [early] : weakest ? culprits(ops, weakest) : [];
      this.picture.place();
      ops.forEach((op, i) => {
        bars[i].dataset.order = order ? String(order.indexOf(op) + 1) : '';
        bars[i].setAttribute(
          'aria-label',
          this.picture.describe(op) + (order ? `, number ${bars[i].dataset.order}` : ''),
        );
        bars[i].classList.toggle('lh-blamed', blamed.includes(op));
        bars[i].classList.toggle('lh-selected', op === this.selected);
      });
      models.forEach((model, i) => {
        this.verdicts[i].classList.toggle('lh-broken', broken.includes(model));
        announce(this.verdicts[i], `${model}: ${broken.includes(model) ? 'no' : 'yes'}`);
      });
      const relation = weakest ? ', but it contradicts' : ' and agrees with';
      const numbers = order ? `The numbers show one order that explains every read${relation} real time.` : '';
      const cause = blamed.map(sentence).join(' and ') + (early ? ', a value that isn’t written until later' : '');
      announce(this.reason, weakest ? `“${weakest}” fails because ${cause}. ${numbers}` : numbers);
    }

    award() {
      this.goals
        .filter(({ claim }) => holds(this.picture.ops, claim))
        .forEach(({ mark }) => announce(mark, ' ✓\u00a0Solved'));
    }
  }

  /**
   * A screen reader repeats a live text whenever it is set, so set only a new one.
   * @param {Element} element @param {string} text
   */
  function announce(element, text) {
    if (element.textContent !== text) element.textContent = text;
  }

  customElements.define(
    'lab-history',
    class extends HTMLElement {
      connectedCallback() {
        const listing = this.querySelector('pre > code'),
          list = this.querySelector('ol'),
          goals = this.getAttribute('goals');
        if (this.dataset.ready || !listing) return;
        const ops = parse(listing.textContent, this.hasAttribute('labels')),
          box = add(this, 'div', 'lab-history');
        if (goals && list) new Puzzle(box, ops, goals.split('; '), list);
        else {
          const picture = new Picture(box, ops, 'div');
          picture.frame.setAttribute('role', 'img');
          picture.frame.setAttribute('aria-label', ops.map((op) => picture.describe(op)).join('. '));
        }
        this.dataset.ready = 'yes';
      }
    },
  );
})();
