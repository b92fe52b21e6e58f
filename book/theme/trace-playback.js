// One run with its controls: the diagram, the caption of the current event, and the state of each node.
/* global TraceLabs, TraceRun, TraceLabels, TracePicture */
/* exported TracePlayback */
'use strict';
const TracePlayback = (() => {
  const { Run, esc, clamp, clock, brief, words, value } = TraceRun;
  // Pixels a second while the run plays, and the pixels that stay visible beside the current event.
  const SPEED = 110,
    MARGIN = 44;
  // The pixels of a printed row. On A4, labels then have about 7 pt.
  const PAPER = 780;
  /** @type {Record<string, string>} */
  const CLASSES = {
    request: 'request',
    reply: 'reply',
    refusal: 'rejection',
    gossip: 'message',
    lost: 'lost',
    copy: 'duplicate',
  };
  const quiet = matchMedia('(prefers-reduced-motion: reduce)');
  const ICON = (/** @type {string} */ d) =>
    `<svg viewBox="0 0 16 16" width="16" height="16" aria-hidden="true"><path d="${d}"/></svg>`;
  const ICONS = {
    first: ICON('M8 3v10L2 8zM14 3v10L8 8z'),
    back: ICON('M3 3h2v10H3zM13 3v10L6 8z'),
    next: ICON('M11 3h2v10h-2zM3 3v10l7-5z'),
    play: ICON('M4 2.5v11L13 8z'),
    pause: ICON('M3.5 3h3v10h-3zM9.5 3h3v10h-3z'),
  };

  /** @type {(v: unknown) => boolean} */
  const isFlat = (v) => (Array.isArray(v) ? v : [v]).every((one) => one === null || typeof one !== 'object');
  /** A record has a line for each field, and a list of records a block for each. @type {(v: unknown) => string} */
  const outline = (v) => {
    if (isFlat(v)) return esc(value(v));
    if (Array.isArray(v)) return v.map((one) => `<div class="tp-record">${outline(one)}</div>`).join('');
    const lines = Object.entries(Object(v)).map(([name, one]) => `<div>${esc(words(name))}: ${outline(one)}</div>`);
    return lines.join('') || 'none';
  };

  return class Playback {
    playing = false;
    rate = 1;
    /** All fields of the nodes are shown. */
    all = false;
    /** With cards, the nodes' fields show only on request. @type {TraceCards | undefined} */
    cards = undefined;
    /**
     * The cursor's pixel, the event that the caption tells, and the time and the request of the last animation frame.
     */
    x = 0;
    told = -1;
    clock = 0;
    frame = 0;
    /** What appears from an event and a pixel on. @type {{el: Element, i: number, x: number}[]} */
    parts = [];
    /** @type {{el: Element, x: number}[]} */
    ticks = [];

    /**
     * @param {HTMLElement} root
     * @param {Trace} trace
     * @param {{said: string[], broken: string}} texts `said` is plain text, and `broken` is HTML.
     * @param {string} id
     */
    constructor(root, trace, texts, id) {
      this.root = root;
      this.trace = trace;
      this.texts = texts;
      this.id = id;
      this.run = new Run(trace);
      this.orders = trace.nodes.map((n) => TraceLabs.order(trace, n.id));
      this.last = this.run.events.length - 1;
      this.i = this.last;
      this.build();
      this.listen();
      this.wide = root.clientWidth;
      this.picture = this.draw();
      this.begin();
      // A figure in a hidden tab has no width until its tab is chosen.
      new ResizeObserver(() => {
        if (!root.clientWidth) return;
        if (root.clientWidth === this.wide) return this.follow(true);
        this.wide = root.clientWidth;
        this.picture = this.draw();
        this.begin();
      }).observe(root);
    }

    /** @param {string} selector */
    $(selector) {
      return /** @type {HTMLElement} */ (this.root.querySelector(selector));
    }

    build() {
      const { trace, run } = this,
        kinds = new Set(run.messages.map((m) => m.kind));
      if (run.messages.some((m) => m.copy)) kinds.add('copy');
      const key = (/** @type {string} */ c) => {
        const head =
          {
            request: 'M30 7l-9-4v8z',
            gossip: 'M23 7a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0-7 0',
            reply: 'M22 2l8 5l-8 5',
            refusal: 'M22 2l8 5l-8 5M19 2v10',
            lost: 'M24 3l8 8m0-8l-8 8',
          }[c] || 'M30 7l-9-4v8z';
        const fill = c === 'request' || c === 'gossip' || c === 'copy' ? 'tp-fill' : 'tp-bar';
        const shaft = `<path class="tp-line${c === 'copy' ? ' tp-copy' : ''}" d="M1 7h${c === 'lost' ? 26 : 24}"/>`;
        const tip = `<path class="${fill}" d="${head}"/>`;
        const arrow = `<svg viewBox="0 0 34 14" width="34" height="14" aria-hidden="true">${shaft}${tip}</svg>`;
        return `<li class="tp-${c === 'copy' ? 'request' : c}">${arrow}${CLASSES[c]}</li>`;
      };
      const faults = () => (trace.kept.length ? `, faults: ${esc(trace.kept.join(', '))}` : '');
      const seed =
        trace.seed === null || trace.seed === undefined ? '' : `<p class="tp-seed">seed ${trace.seed}${faults()}</p>`;
      const keys = Object.keys(CLASSES)
        .filter((c) => kinds.has(c))
        .map(key)
        .join('');
      const legend = `<ul class="tp-legend" aria-label="Kinds of messages">${keys}</ul>`;
      const rates = [0.5, 1, 2, 4]
        .map((r) => `<option value="${r}"${r === 1 ? ' selected' : ''}>${r}×</option>`)
        .join('');
      const caption = '<div aria-live="polite" aria-atomic="true"><p class="tp-when"></p><p class="tp-said"></p></div>';
      const more = `<p class="tp-more"${this.folds() ? '' : ' hidden'}><button type="button" data-do="unfold"
 aria-expanded="false" aria-controls="${this.id}n">Show all fields</button></p>`;
      const scaleNote = '<p class="tp-scale-note" hidden>Time isn’t to scale: long waits are shortened (//).</p>';
      this.root.innerHTML = `<div class="tp-head"><p class="tp-title">${esc(trace.title)}</p>${seed}${legend}</div>
<div class="tp-stage"><div class="tp-scroll" tabindex="0" role="group"
 aria-label="Diagram: use the arrow keys to step and the space bar to play"></div><div class="tp-names"
 aria-hidden="true"></div></div>
<div class="tp-paper"></div><div class="tp-controls" role="group" aria-label="Playback">
<button type="button" data-do="first" aria-label="First event" title="First event (Home)">${ICONS.first}</button>
<button type="button" data-do="back" aria-label="Previous event" title="Previous event (←)">${ICONS.back}</button>
<button type="button" data-do="play" class="tp-play">${ICONS.play}<span>Play</span></button>
<button type="button" data-do="next" aria-label="Next event" title="Next event (→)">${ICONS.next}</button>
<input type="range" min="0" max="${this.last}" step="1" aria-label="Event">
<select aria-label="Speed">${rates}</select></div>
<div class="tp-caption">${caption}<p class="tp-broken" hidden></p></div>
<div class="tp-cards"></div><div class="tp-nodes" id="${this.id}n"></div>${more}${scaleNote}`;
    }

    listen() {
      const [slider, speed] = /** @type {HTMLInputElement[]} */ ([this.$('input'), this.$('select')]),
        scroll = this.$('.tp-scroll');
      const actions = {
        first: () => this.go(0),
        back: () => this.go(this.i - 1),
        next: () => this.go(this.i + 1),
        play: () => this.play(),
        unfold: () => this.unfold(),
      };
      for (const [name, action] of Object.entries(actions))
        this.root.querySelector(`[data-do=${name}]`)?.addEventListener('click', action);
      this.root.addEventListener('keydown', (event) => this.key(event));
      // A run opens at its end, so a clicker's first step leads to its start.
      this.root.addEventListener('step', (event) =>
        this.go((this.i + /** @type {CustomEvent} */ (event).detail) % (this.last + 1)),
      );
      this.root.addEventListener('jump', (event) =>
        this.go(/** @type {CustomEvent} */ (event).detail > 0 ? this.last : 0),
      );
      slider.addEventListener('input', () => this.go(+slider.value));
      speed.addEventListener('change', () => (this.rate = +speed.value));
      const scrub = (/** @type {MouseEvent} */ event) => {
        const { left, width } = this.$('svg[role]').getBoundingClientRect();
        this.seek(((event.clientX - left) / width) * this.picture.s.width);
      };
      scroll.addEventListener('pointerdown', (event) => {
        if (event.pointerType === 'mouse' && event.button === 0) {
          scroll.setPointerCapture(event.pointerId);
          scrub(event);
        }
      });
      scroll.addEventListener('pointermove', (event) => scroll.hasPointerCapture(event.pointerId) && scrub(event));
      // A finger drags the diagram; a tap chooses the moment.
      scroll.addEventListener('click', (event) => event.pointerType !== 'mouse' && scrub(event));
      scroll.addEventListener('scroll', () => this.shade());
    }

    // The names have a column of their own, so that they cover nothing when the diagram scrolls. On a phone they wrap.
    draw() {
      const { run } = this,
        wide = this.wide || 700,
        narrow = wide <= 620,
        stage = this.$('.tp-stage');
      const longest = Math.max(
        ...run.nodes.flatMap((n) => (narrow ? n.name.split(/(?<=-)| /) : n.name)).map(TraceLabels.widthOf),
      );
      const column = Math.ceil(narrow ? Math.min(longest * 0.92 + 4, 90) : Math.min(longest * 1.17 + 16, 170));
      stage.style.setProperty('--tp-column', column + 'px');
      stage.classList.toggle('tp-narrow', narrow);
      const room = wide - column - (narrow ? 8 : 16),
        picture = TracePicture.of(run, room, this.id);
      this.$('.tp-scroll').innerHTML = picture.svg(
        `Time diagram of “${this.trace.title}”: ${run.nodes.length} nodes, ${this.last + 1} events, described below.`,
      );
      this.$('.tp-names').innerHTML = run.nodes
        .map((n) => `<span style="top:${picture.y(n.id)}px">${esc(n.name)}</span>`)
        .join('');
      this.$('.tp-scale-note').hidden = picture.s.linear;
      return picture;
    }

    drawForPaper() {
      this.go(this.last);
      this.$('.tp-paper').innerHTML = TracePicture.of(this.run, PAPER, `${this.id}paper`).rows().join('');
    }

    // Shows the current event in a new picture.
    begin() {
      const all = (/** @type {string} */ selector) => [...this.root.querySelectorAll(selector)];
      this.parts = all('.tp-done > [data-i], .tp-labels > [data-i], .tp-flag').map((el) => ({
        el,
        i: Number(el.getAttribute('data-i')),
        x: Number(el.getAttribute('data-x')),
      }));
      this.ticks = all('.tp-tick-text').map((el) => ({ el, x: Number(el.getAttribute('x')) }));
      this.told = -1;
      this.show(this.i);
      this.follow(true);
    }

    /**
     * Shows the run up to event `i`.
     * @param {number} i @param {number} [x] The cursor's pixel, if it is after the event.
     */
    show(i, x) {
      const e = this.run.events[i],
        { s, arrows, marks, ofEvent } = this.picture,
        at = x ?? s.x(e.t),
        pill = clamp(at, 36, s.width - 36);
      const set = (/** @type {string} */ selector, /** @type {string} */ name, /** @type {string | number} */ to) =>
        this.$(selector).setAttribute(name, String(to));
      this.i = i;
      this.x = at;
      // A check can fail some time after the last event.
      set('clipPath rect', 'width', (i === this.last ? s.x(this.run.end) : at) + 21);
      set('.tp-cursor', 'transform', `translate(${at})`);
      set('.tp-cursor rect', 'transform', `translate(${pill - at})`);
      set('.tp-cursor text', 'x', pill - at);
      this.$('.tp-cursor text').textContent = brief(x === undefined ? e.t : s.t(at));
      for (const tick of this.ticks) tick.el.classList.toggle('tp-covered', Math.abs(tick.x - pill) < 64);
      this.$('.tp-flying').innerHTML = [...arrows]
        .filter(([m, line]) => m.i0 <= i && line[0] <= at && at < line[2])
        .map(
          ([m, [x0, y0, x1, y1]]) =>
            `<circle class="tp-${m.kind}" cx="${at}" cy="${y0 + ((y1 - y0) * (at - x0)) / (x1 - x0)}" r="4.5"/>`,
        )
        .join('');
      if (i === this.told) return;
      this.told = i;
      for (const part of this.parts) part.el.classList.toggle('tp-future', part.i > i || part.x > at);
      this.$('.tp-current').innerHTML = ofEvent.get(i)?.svg ?? '';
      set('.tp-focus', 'cx', marks.get(i) ?? s.x(e.t));
      set('.tp-focus', 'cy', this.picture.y(e.n));
      this.tell(i, e);
    }

    /** @param {number} i @param {TraceEvent} e */
    tell(i, e) {
      this.$('.tp-when').textContent = `Event ${i + 1} of ${this.last + 1} · ${clock(e.t)}`;
      this.$('.tp-said').textContent = this.texts.said[i] || '';
      const broken = this.$('.tp-broken'),
        now = i >= this.run.broken;
      broken.hidden = !now;
      broken.innerHTML = now ? this.texts.broken : '';
      this.root.classList.toggle('tp-is-broken', now);
      const range = /** @type {HTMLInputElement} */ (this.$('input'));
      range.valueAsNumber = i;
      range.style.setProperty('--tp-part', `${(100 * i) / (this.last || 1)}%`);
      range.setAttribute(
        'aria-valuetext',
        `event ${i + 1} of ${this.last + 1}, ${clock(e.t)}: ${this.texts.said[i] || ''}`,
      );
      this.nodes(i, e);
      this.root.dispatchEvent(new CustomEvent('trace-event', { bubbles: true, detail: i }));
    }

    /** @param {number} i @param {TraceEvent} e */
    nodes(i, e) {
      this.drawCards(i);
      const is = new Map();
      this.run.events.slice(0, i + 1).forEach((o) => {
        if (o.k === 'crash') is.set(o.n, 'down');
        if (o.k === 'pause') is.set(o.n, 'paused');
        if (o.k === 'up' || o.k === 'resume') is.delete(o.n);
      });
      const rows = Math.ceil(this.run.nodes.length / 4);
      this.$('.tp-nodes').style.setProperty('--tp-share', `${100 / Math.ceil(this.run.nodes.length / rows)}%`);
      this.$('.tp-nodes').innerHTML = this.run.nodes
        .map((n, lane) => {
          const mine = this.run.state(n.id, i),
            { names, shown } = this.orders[lane],
            folded = this.all ? [] : names.slice(shown);
          const rows = names
            .slice(0, names.length - folded.length)
            .map((name) => {
              // A field that is still to come keeps its row, so that the cards do not jump.
              const f = mine.get(name),
                text = value(f?.v),
                was = f?.was !== undefined && isFlat(f.was) ? `<small>was ${esc(value(f.was))}</small> ` : '';
              const cls = `${f?.now ? 'tp-changed' : ''}${text.length > 12 ? ' tp-long' : ''}`;
              return `<div class="${cls}"><dt>${esc(words(name))}</dt><dd>${was}${outline(f?.v)}</dd></div>`;
            })
            .join('');
          const now = folded.filter((name) => mine.get(name)?.now).map(words);
          const more = folded.length
            ? `<p class="tp-folded">${folded.length} more${now.length ? `, changed: ${esc(now.join(', '))}` : ''}</p>`
            : '';
          const heading = `<p>${esc(n.name)}${is.has(n.id) ? ` <b class="tp-is">${is.get(n.id)}</b>` : ''}</p>`;
          const fields = `${rows ? `<dl>${rows}</dl>` : ''}${more}`;
          return `<div class="tp-node${n.id === e.n ? ' tp-here' : ''}">${heading}${fields}</div>`;
        })
        .join('');
    }

    /** @param {number} i */
    drawCards(i) {
      try {
        this.cards?.(this.$('.tp-cards'), this.trace, i);
      } catch {
        // A learner's `View` can have a form that the drawing does not know.
        this.cards = undefined;
      }
      this.$('.tp-cards').hidden = !this.cards;
      this.$('.tp-nodes').hidden = Boolean(this.cards) && !this.all;
    }

    /** @param {TraceCards} cards */
    useCards(cards) {
      this.cards = cards;
      this.$('.tp-more').hidden = !this.orders.some(({ names }) => names.length);
      this.nodes(this.i, this.run.events[this.i]);
    }

    folds() {
      return this.orders.some(({ names, shown }) => names.length > shown);
    }

    unfold(all = !this.all) {
      this.all = all;
      this.root.querySelector('[data-do=unfold]')?.setAttribute('aria-expanded', String(all));
      this.nodes(this.i, this.run.events[this.i]);
    }

    // Scrolls to the current event. All of its arrow comes into sight if it fits.
    follow(atOnce = false) {
      const box = this.$('.tp-scroll'),
        { clientWidth: view, scrollLeft: now } = box;
      const { left, right } = this.picture.ofEvent.get(this.i) ?? { left: this.x, right: this.x };
      const whole = right - left <= view - 2 * MARGIN,
        [from, to] = whole ? [left, right] : [this.x, this.x];
      // A violation ends the run, and its flag stands before that end.
      const wanted = this.i >= this.run.broken ? this.picture.s.width - view : (from + to - view) / 2;
      const stays = this.i < this.run.broken && from - MARGIN >= now && to + MARGIN <= now + view;
      const smooth = !atOnce && !quiet.matches && Math.abs(wanted - now) < view;
      // A scroll to the present place ends an earlier scroll that is still moving.
      box.scrollTo({ left: stays ? now : wanted, behavior: smooth ? 'smooth' : 'instant' });
      this.shade();
    }

    // Scrolls as little as keeps the cursor in sight, with `ahead` pixels after it.
    pan(ahead = MARGIN) {
      const box = this.$('.tp-scroll');
      box.scrollTo({
        left: clamp(box.scrollLeft, this.x + ahead - box.clientWidth, this.x - MARGIN),
        behavior: 'instant',
      });
    }

    // An edge fades where the diagram goes on behind it.
    shade() {
      const { scrollLeft, scrollWidth, clientWidth } = this.$('.tp-scroll'),
        { classList } = this.$('.tp-stage');
      classList.toggle('tp-earlier', scrollLeft > 1);
      classList.toggle('tp-later', scrollLeft + clientWidth < scrollWidth - 1);
    }

    /** @param {number} i */
    go(i) {
      this.stop();
      this.show(clamp(i, 0, this.last));
      this.follow();
    }

    /** @param {number} x */
    seek(x) {
      this.stop();
      const { s } = this.picture,
        t = s.t(x);
      this.show(
        Math.max(
          0,
          this.run.events.findLastIndex((e) => e.t <= t),
        ),
        s.x(t),
      );
      this.pan();
    }

    play() {
      if (this.playing) return this.stop();
      if (this.i >= this.last) this.go(0);
      this.playing = true;
      this.button();
      // A caption a second would talk over itself.
      this.$('[aria-live]').setAttribute('aria-live', 'off');
      this.clock = performance.now();
      this.frame = requestAnimationFrame((now) => this.tick(now));
    }

    /** @param {number} now */
    tick(now) {
      if (!this.playing || !this.root.isConnected) return;
      const passed = (now - this.clock) / 1000;
      if (quiet.matches) {
        if (passed * this.rate > 1.2) {
          this.clock = now;
          this.show(this.i + 1);
          this.follow();
        }
      } else {
        this.clock = now;
        const { s } = this.picture,
          x = this.x + passed * SPEED * this.rate;
        let i = this.i;
        while (i < this.last && s.x(this.run.events[i + 1].t) <= x) i++;
        this.show(i, i === this.last ? undefined : x);
        this.pan(this.$('.tp-scroll').clientWidth * 0.3);
      }
      if (this.i >= this.last) this.stop();
      else this.frame = requestAnimationFrame((then) => this.tick(then));
    }

    stop() {
      if (!this.playing) return;
      this.playing = false;
      cancelAnimationFrame(this.frame);
      this.$('[aria-live]').setAttribute('aria-live', 'polite');
      this.button();
    }

    button() {
      this.$('.tp-play').innerHTML = this.playing
        ? `${ICONS.pause}<span>Pause</span>`
        : `${ICONS.play}<span>Play</span>`;
    }

    /** @param {KeyboardEvent} event */
    key(event) {
      const target = /** @type {Element} */ (event.target);
      if (event.altKey || event.ctrlKey || event.metaKey || target.closest('select')) return;
      const to = { ArrowLeft: this.i - 1, ArrowRight: this.i + 1, Home: 0, End: this.last }[event.key];
      if (to !== undefined) this.go(to);
      else if (event.key === ' ' && target.matches('.tp-scroll, input')) this.play();
      else return;
      event.preventDefault();
    }
  };
})();
