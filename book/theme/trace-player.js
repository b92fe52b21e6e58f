// <trace-player>: one run of the simulator, drawn as lanes over time.
//
// The element holds one or two <div class="trace" data-trace="lab/name">: a list with one sentence an event, and in it
// the run as JSON. The list is the figure without this script; with it, the sentences come from the list, so that page,
// terminal and player say the same. Two runs become two tabs.
/* global TraceLabs, TraceRun, TracePlayback, path_to_root */
'use strict';
(() => {
  const { esc } = TraceRun;
  let made = 0;
  /** @type {(root: Element, selector: string) => HTMLElement[]} */
  const all = (root, selector) => /** @type {HTMLElement[]} */ ([...root.querySelectorAll(selector)]);

  // A page of twenty runs opens at once: a run is drawn when the reader comes near.
  const near = new IntersectionObserver(
    (seen) =>
      font.then(() => seen.forEach((one) => one.isIntersecting && /** @type {TracePlayer} */ (one.target).draw())),
    { rootMargin: '1500px 0px' },
  );
  // The picture measures its texts, so their font comes first.
  const font = document.fonts.load('600 12px "Open Sans"').catch(() => {});

  const module = new URL('../assets/live/recorded.js', /** @type {HTMLScriptElement} */ (document.currentScript).src);
  /** @type {Record<string, Promise<TraceCards | undefined> | undefined>} */
  const loaded = {};
  /**
   * The cards of the lab's live picture. A page that is opened from a file cannot load them, and shows fields instead.
   * @param {string} lab
   */
  const cardsOf = (lab) => {
    if (!location.protocol.startsWith('http')) return undefined;
    return (loaded[lab] ??= import(module.href).then((it) => it.cardsOf(lab)).catch(() => undefined));
  };

  /**
   * The run that stands in the page; null if it cannot be read, undefined if there is none.
   * @type {(figure: HTMLElement) => Trace | null | undefined}
   */
  const inline = (figure) => {
    const script = figure.querySelector('script[type="application/json"]');
    try {
      return script ? JSON.parse(script.textContent) : undefined;
    } catch {
      return null;
    }
  };

  /**
   * A page of the stock build asks its own host for the run, and from a file shows the list.
   * @type {(figure: HTMLElement) => Promise<Trace | null>}
   */
  const fetched = async (figure) => {
    if (!location.protocol.startsWith('http')) return null;
    const root = typeof path_to_root === 'string' ? path_to_root : '';
    try {
      const answer = await fetch(`${root}assets/traces/${figure.dataset.trace}.json`);
      return answer.ok ? await answer.json() : null;
    } catch {
      return null;
    }
  };

  /**
   * Names the broken invariant, and puts the records in its reason into words.
   * @param {HTMLElement} figure
   * @param {string} lab
   */
  const wordVerdict = (figure, lab) => {
    const [verdict, ...reason] = figure.querySelector('.trace-violation')?.childNodes ?? [];
    if (verdict) verdict.textContent = TraceRun.named(verdict.textContent ?? '');
    for (const part of reason) part.textContent = TraceLabs.withoutRecords(lab, part.textContent ?? '');
  };

  class TracePlayer extends HTMLElement {
    /** @type {InstanceType<typeof TracePlayback>[]} */
    players = [];

    connectedCallback() {
      if (document.getElementById('whole-book')) {
        this.dataset.ready = 'list';
        // The whole book doesn't load the traces, but a trace's path starts with its lab.
        for (const figure of all(this, '.trace')) wordVerdict(figure, figure.dataset.trace?.split('/')[0] ?? '');
      }
      if (this.dataset.ready) return;
      this.dataset.ready = 'far';
      // The list that stands there until then scrolls, so the keyboard must reach it.
      for (const list of all(this, '.trace-events')) list.tabIndex = 0;
      addEventListener('beforeprint', () => {
        this.draw();
        for (const player of this.players) player.drawForPaper();
      });
      near.observe(this);
    }

    // Each list becomes a player, once. What stands in the page is drawn before this returns: a printer does not wait.
    async draw() {
      if (this.dataset.ready !== 'far') return;
      this.dataset.ready = 'loading';
      near.unobserve(this);
      const figures = all(this, '.trace');
      let traces = figures.map(inline);
      if (traces.includes(undefined))
        traces = await Promise.all(traces.map((trace, i) => (trace === undefined ? fetched(figures[i]) : trace)));
      if (!figures.length || !traces.every((trace) => trace !== null && trace !== undefined)) {
        this.dataset.ready = 'list';
        for (const list of this.querySelectorAll('.trace-events')) list.removeAttribute('tabindex');
        return;
      }
      this.players = figures.map((figure, i) => this.mount(figure, traces[i]));
      if (figures.length > 1) this.tabs(figures, traces);
      const pending = cardsOf(traces[0].lab),
        cards = pending && (await pending);
      if (cards) for (const player of this.players) player.useCards(cards);
      this.dataset.ready = 'yes';
    }

    /**
     * The list's sentences, with the protocol's names for messages there too, and without raw records.
     * @param {Trace} trace @param {HTMLElement[]} texts
     */
    named(trace, texts) {
      const sent = new Map();
      return trace.events.map((e, i) => {
        if (e.k === 'send' || e.k === 'dup') sent.set(e.id, e.k === 'send' ? e.m || '' : sent.get(e.of));
        const text = ['send', 'dup', 'recv', 'drop'].includes(e.k) && sent.get(e.id),
          name = text && TraceLabs.message(trace, text).text;
        if (!texts[i]) return '';
        const sentence = text ? texts[i].textContent.replace(`“${text}”`, () => `“${name}”`) : texts[i].textContent;
        return (texts[i].textContent = TraceLabs.withoutRecords(trace.lab, sentence));
      });
    }

    /** @param {HTMLElement} figure @param {Trace} trace */
    mount(figure, trace) {
      const items = all(figure, '.trace-events > li'),
        broken = figure.querySelector('.trace-violation');
      wordVerdict(figure, trace.lab);
      const said = this.named(
        trace,
        items.map((li) => all(li, '.trace-text')[0]),
      );
      const root = document.createElement('div');
      root.className = 'tp';
      figure.prepend(root);
      const list = document.createElement('details');
      list.className = 'tp-list';
      list.innerHTML = `<summary>All ${items.length} events as text</summary>`;
      const [events] = all(figure, '.trace-events');
      events.before(list);
      list.append(events, broken ?? '');
      all(figure, '.trace-title')[0].hidden = true;
      figure.addEventListener('trace-event', (event) =>
        items.forEach((li, i) => li.classList.toggle('tp-now', i === /** @type {CustomEvent} */ (event).detail)),
      );
      const player = new TracePlayback(root, trace, { said, broken: broken?.innerHTML ?? '' }, `tp${++made}`);
      list.addEventListener('click', (event) => {
        const item = /** @type {Element} */ (event.target).closest('li');
        if (item) player.go(items.indexOf(item));
      });
      return player;
    }

    /** @param {HTMLElement[]} figures @param {Trace[]} traces */
    tabs(figures, traces) {
      const names = (this.getAttribute('tabs') || 'With this bug | Without it').split('|').map((name) => name.trim());
      const bar = document.createElement('div');
      bar.className = 'tp-tabs';
      bar.setAttribute('role', 'tablist');
      bar.setAttribute('aria-label', 'Two runs');
      const base = `tp-tab${++made}`;
      bar.innerHTML = figures
        .map((_, i) => {
          const label = `${traces[i].violation ? '✕' : '✓'} ${esc(names[i] || traces[i].title)}`;
          return `<button type="button" role="tab" id="${base}-${i}" aria-controls="${base}-p${i}">${label}</button>`;
        })
        .join('');
      const buttons = all(bar, 'button');
      const choose = (/** @type {number} */ at) =>
        buttons.forEach((button, i) => {
          button.setAttribute('aria-selected', String(i === at));
          button.tabIndex = i === at ? 0 : -1;
          figures[i].hidden = i !== at;
          if (i !== at) this.players[i].stop();
        });
      figures.forEach((figure, i) => {
        figure.id = `${base}-p${i}`;
        figure.setAttribute('role', 'tabpanel');
        figure.setAttribute('aria-labelledby', `${base}-${i}`);
        figure.dataset.tab = names[i] || '';
      });
      buttons.forEach((button, i) => button.addEventListener('click', () => choose(i)));
      bar.addEventListener('keydown', (event) => {
        const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
        if (!step) return;
        const at =
          (buttons.findIndex((button) => button === document.activeElement) + step + buttons.length) % buttons.length;
        choose(at);
        buttons[at].focus();
      });
      this.prepend(bar);
      choose(0);
    }
  }

  customElements.define('trace-player', TracePlayer);
})();
