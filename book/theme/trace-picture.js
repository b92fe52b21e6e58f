// The picture of a run: lanes, messages, bands and marks as SVG, each with the event from which it is there.
/* global TraceRun, TraceScale, TraceLabels */
/* exported TracePicture */
'use strict';
const TracePicture = (() => {
  const { esc, short, clamp, brief } = TraceRun,
    { widthOf } = TraceLabels;
  // Pixels: above the first lane, from lane to lane, half of a band, and the room that a missing label asks for.
  const TOP = 40,
    LANE = 82,
    EDGE = 11,
    MORE = 24;
  // How often the time axis is widened for missing labels, and the number of events that count as the last ones.
  const ROUNDS = 5,
    LAST = 20;
  // The pixels that two printed rows share, so that a label at the cut can be read.
  const OVERLAP = 110;
  /** @type {Record<string, string>} */
  const MARKS = {
    timer: '<circle class="tp-ring" r="8"/><path class="tp-hand" d="M0 -5V0L3.5 2.5"/>',
    clock: '<circle class="tp-ring" r="8"/><path class="tp-hand" d="M-5 1q2.5 -5 5 0t5 0"/>',
    write:
      '<rect class="tp-ring" x="-6" y="-6" width="12" height="12" rx="1.5"/>' +
      '<path class="tp-hand" d="M-3 -1.5h6M-3 2h4"/>',
    sync:
      '<rect class="tp-solid" x="-6" y="-6" width="12" height="12" rx="1.5"/>' +
      '<path class="tp-tick" d="M-3 0l2 2.5L3.2 -2.5"/>',
    note: '<path class="tp-ring" d="M0 -8L8 0L0 8L-8 0z"/><path class="tp-hand" d="M0 -3.5v4M0 3v.6"/>',
    crash: '<path class="tp-bolt" d="M-6 -6l12 12m0 -12l-12 12"/>',
    up: '<circle class="tp-ring" r="7"/><path class="tp-hand" d="M0 4V-3.5M-3 -.5L0 -3.5L3 -.5"/>',
    pause: '<circle class="tp-ring" r="7"/><path class="tp-hand" d="M-2 -3v6M2 -3v6"/>',
    resume: '<circle class="tp-ring" r="7"/><path class="tp-solid" d="M-2 -3.5L4 0L-2 3.5z"/>',
    op: '<path class="tp-call" d="M0 -11l-5.5 -10h11z"/>',
    ret: '<path class="tp-call tp-back" d="M0 -21l-5.5 10h11z"/>',
  };

  /** @type {(e: TraceEvent) => boolean} */
  const isCall = (e) => e.k === 'op' || e.k === 'ret';

  /** @type {<T>(all: T[], keyOf: (one: T) => string) => T[][]} */
  const groupsOf = (all, keyOf) => {
    const groups = new Map();
    for (const one of all) groups.set(keyOf(one), [...(groups.get(keyOf(one)) ?? []), one]);
    return [...groups.values()];
  };

  /** The parts of a message's text that fit into a label, then its name alone. @type {(m: TraceMessage) => string[]} */
  const wordings = (m) => {
    const [first, ...rest] = m.text.split(' · ');
    let text = short(first, 30);
    while (rest.length && text.length + rest[0].length + 3 <= 30) text += ` · ${rest.shift()}`;
    return [text, m.name || short(first, 18)];
  };

  return class Picture {
    static MARKS = MARKS;
    /**
     * Draws `run` at least `width` pixels wide, and wider if its labels need that.
     * @param {TraceRunData} run @param {number} width @param {string} id
     */
    static of(run, width, id) {
      let picture = new Picture(run, new TraceScale(run, width), id);
      for (let round = 0; round < ROUNDS && picture.wishes.length; round++)
        picture = new Picture(run, picture.s.widened(picture.wishes), id);
      return picture;
    }

    /** @type {string[]} */
    scene = [];
    /** The cursor does not clip the marks, because those of one moment reach past it. @type {string[]} */
    markScene = [];
    /** The mark or the arrow of each event. @type {Map<number, {svg: string, left: number, right: number}>} */
    ofEvent = new Map();
    /** The x of each event's mark. @type {Map<number, number>} */
    marks = new Map();
    /** @type {Map<TraceMessage, TraceBox>} */
    arrows = new Map();
    /** Where labels lack room. @type {{t0: number, t1: number, pixels: number}[]} */
    wishes = [];
    /** @type {Set<string>} */
    seen = new Set();

    /** @param {TraceRunData} run @param {InstanceType<typeof TraceScale>} scale @param {string} id */
    constructor(run, scale, id) {
      this.run = run;
      this.s = scale;
      this.id = id;
      this.height = TOP + (run.nodes.length - 0.5) * LANE + (run.violation ? 40 : 24);
      this.labels = new TraceLabels(scale.width);
      const fields = [
        ...groupsOf(run.cuts, (cut) => `${cut.t0} ${cut.t1}`).flatMap((group) => this.cut(group)),
        ...this.bands(),
      ];
      run.messages.forEach((m) => this.arrow(m));
      this.placeMarks();
      this.flag = this.placeFlag();
      // The texts inside the fields come first. After that, fields and lanes are obstacles.
      for (const { span, text, box, cls } of fields) {
        const fits = this.labels.along(text, box, clamp(scale.least - 60, 200, 420), { i: span.i0, cls });
        this.wish(`${box[1]} ${text}`, fits, span.t0, run.ends(span));
      }
      for (const { box } of fields) if (box[3] - box[1] <= 2 * EDGE) this.labels.avoid(box);
      for (const n of run.nodes) this.labels.avoid([0, this.y(n.id) - 4, scale.width, this.y(n.id) + 4]);
      this.marks.forEach((x, i) => this.callLabel(i, x));
      // A broadcast has one label.
      groupsOf(
        run.messages.filter((m) => m.text && !m.copy),
        (m) => `${m.from} ${m.t0} ${m.text}`,
      ).forEach((group) => this.arrowLabel(group));
    }

    /** @param {number} node */
    y(node) {
      return TOP + 30 + this.run.lane(node) * LANE;
    }

    /** @param {number} i @param {string} svg */
    add(i, svg, cls = '', scene = this.scene) {
      scene.push(`<g data-i="${i}" class="${cls}">${svg}</g>`);
      return `<g class="${cls}">${svg}</g>`;
    }

    /**
     * Asks for room if a label did not fit. A label that repeats, such as a heartbeat's, asks only at its first place.
     * @param {string} key @param {boolean} fits @param {number} t0 @param {number} t1
     */
    wish(key, fits, t0, t1) {
      if (!fits && !this.seen.has(key)) this.wishes.push({ t0, t1, pixels: MORE });
      this.seen.add(key);
    }

    /**
     * Links that are cut together are one partition. One cut link between neighbours is a field between their lanes;
     * a wider partition says on each lane which nodes cannot be reached.
     * @param {TraceCut[]} group
     */
    cut(group) {
      const { run, s } = this,
        c = group[0],
        x0 = s.x(c.t0),
        x1 = Math.max(s.x(run.ends(c)), x0 + 8);
      const field = (/** @type {number} */ top, /** @type {number} */ tall, /** @type {string} */ text) => {
        this.add(
          c.i0,
          `<rect class="tp-cut" x="${x0}" y="${top}" width="${x1 - x0}" height="${tall}" rx="4"
 fill="url(#${this.id}c)"/>`,
        );
        return { span: c, text, box: /** @type {TraceBox} */ ([x0, top, x1, top + tall]), cls: 'tp-cutlabel' };
      };
      const pairs = new Set(group.map((o) => [o.a, o.b].sort().join())),
        down = run.lane(c.b) - run.lane(c.a);
      if (pairs.size === 1 && Math.abs(down) === 1) {
        const text = group.length > 1 ? 'link cut' : down > 0 ? 'cut ↓' : 'cut ↑';
        return [field(Math.min(this.y(c.a), this.y(c.b)) + EDGE + 3, LANE - 2 * EDGE - 6, text)];
      }
      return run.nodes.flatMap((n) => {
        const to = group.filter((o) => o.a === n.id).map((o) => run.nodes[run.lane(o.b)].name);
        return to.length ? [field(this.y(n.id) + EDGE + 2, 16, `cut off from ${to.join(', ')}`)] : [];
      });
    }

    bands() {
      const { run, s } = this,
        rows = new Map(),
        texts = [...new Set(run.bands.map((b) => b.text))];
      return run.bands.map((b) => {
        const x0 = s.x(b.t0),
          x1 = Math.max(s.x(run.ends(b)), x0 + 6),
          y = this.y(b.n),
          isLease = b.kind === 'lease';
        // Bands that overlap on one lane share its height.
        const peers = run.bands.filter(
          (o) => o.n === b.n && o.kind === 'lease' && isLease && o.t0 < run.ends(b) && b.t0 < run.ends(o),
        );
        const many = Math.min(peers.length, 3),
          row = [0, 1, 2].find((r) => peers.every((o) => rows.get(o) !== r)) ?? 0;
        rows.set(b, row);
        const tall = many > 1 ? 15 : 2 * EDGE,
          top = many > 1 ? y - (many * 16) / 2 + row * 16 : y - EDGE;
        const cls = isLease ? `tp-lease tp-hue${texts.indexOf(b.text) % 4}` : `tp-${b.kind}`;
        const fill = isLease ? '' : ` fill="url(#${this.id}${b.kind === 'crash' ? 'd' : 'p'})"`;
        const ticks = b.ticks.map((t) => `<path class="tp-renew" d="M${s.x(t)} ${top + 3}v${tall - 6}"/>`).join('');
        for (const t of b.ticks) this.labels.avoid([s.x(t) - 2, top, s.x(t) + 2, top + tall]);
        this.add(b.i0, `<rect x="${x0}" y="${top}" width="${x1 - x0}" height="${tall}" rx="5"${fill}/>${ticks}`, cls);
        return {
          span: b,
          text: b.text,
          box: /** @type {TraceBox} */ ([x0, top, x1, top + tall]),
          cls: `tp-band ${cls}`,
        };
      });
    }

    /**
     * A message that does not arrive ends a little after half of its way.
     * @param {TraceMessage} m @returns {TraceBox}
     */
    lineOf(m) {
      const { run, s } = this,
        down = this.y(m.to) < this.y(m.from) ? -1 : 1,
        t1 = run.ends(m);
      const edge = (/** @type {number} */ n, /** @type {number} */ t) =>
        run.bands.some((b) => b.n === n && b.t0 <= t && run.ends(b) >= t) ? EDGE + 1 : 2;
      const x0 = s.x(m.t0),
        y0 = this.y(m.from) + down * edge(m.from, m.t0),
        y1 = this.y(m.to) - down * edge(m.to, t1);
      return m.t1 !== undefined && m.kind !== 'lost'
        ? [x0, y0, s.x(t1), y1]
        : [x0, y0, Math.max(s.x(t1), x0 + 12), y0 + (y1 - y0) * 0.55];
    }

    /** @param {TraceMessage} m */
    arrow(m) {
      const line = this.lineOf(m),
        [x0, y0, x1, y1] = line,
        angle = Math.atan2(y1 - y0, x1 - x0);
      const back = (/** @type {number} */ by, /** @type {number} */ turn) => [
        x1 - by * Math.cos(angle + turn),
        y1 - by * Math.sin(angle + turn),
      ];
      const at = (/** @type {number} */ by, /** @type {number} */ turn) =>
        back(by, turn)
          .map((v) => v.toFixed(1))
          .join(' ');
      const open = `<path class="tp-line" d="M${at(10, 0.5)}L${x1} ${y1}L${at(10, -0.5)}"/>`;
      const head =
        m.t1 === undefined
          ? `<circle class="tp-open" cx="${x1}" cy="${y1}" r="3.5"/>`
          : ({
              reply: open,
              refusal: `${open}<path class="tp-bar" d="M${at(13, 0.55)}L${at(13, -0.55)}"/>`,
              gossip: `<circle class="tp-fill" cx="${x1}" cy="${y1}" r="4"/>`,
              lost: `<path class="tp-bar" d="M${x1 - 5} ${y1 - 5}l10 10m0 -10l-10 10"/>`,
            }[m.kind] ?? `<path class="tp-fill" d="M${x1} ${y1}L${at(11, 0.38)}L${at(11, -0.38)}z"/>`);
      const svg = this.add(
        m.i0,
        `<path class="tp-line${m.copy ? ' tp-copy' : ''}" d="M${x0} ${y0}L${x1} ${y1}"/>${head}`,
        `tp-msg tp-${m.kind}`,
      );
      for (const i of [m.i0, m.i1 ?? m.i0]) this.ofEvent.set(i, { svg, left: x0, right: x1 });
      this.arrows.set(m, line);
      this.labels.avoidLine(line);
      const corners = [[x1 - 6, y1 - 6], [x1 + 6, y1 + 6], back(13, 0.55), back(13, -0.55)],
        [xs, ys] = [0, 1].map((axis) => corners.map((p) => p[axis]));
      this.labels.avoid([Math.min(...xs), Math.min(...ys), Math.max(...xs), Math.max(...ys)]);
    }

    /** A message whose label has no room is still told by the caption. @param {TraceMessage[]} group */
    arrowLabel(group) {
      const m = group[0],
        [text, name] = wordings(m);
      const arrows = group.map((one) => ({
        i: m.i0,
        cls: `tp-${one.kind}`,
        own: /** @type {TraceBox} */ (this.arrows.get(one)),
      }));
      const fits = this.labels.beside(text, arrows),
        named = fits || (name !== text && this.labels.beside(name, arrows));
      // Arrows without a label must not hide each other.
      if (!named && m.t1 !== m.t0 && this.s.x(this.run.ends(m)) - this.s.x(m.t0) < MORE)
        this.wishes.push({ t0: m.t0, t1: this.run.ends(m), pixels: MORE / 2 });
      // Of a long text, the name is enough. The reader sees the last messages first, so each of them asks for room.
      this.wish(
        this.run.events.length - m.i0 < LAST ? `${m.i0}` : `${m.from} ${m.to} ${text}`,
        fits || (named && text !== m.text),
        m.t0,
        this.run.ends(m),
      );
    }

    // Marks of one moment stand side by side. A call stands above its lane.
    placeMarks() {
      const last = new Map();
      this.run.events.forEach((e, i) => {
        if (!MARKS[e.k] || (e.k === 'up' && e.t === this.run.start)) return;
        const due = this.s.x(e.t),
          y = this.y(e.n),
          x = isCall(e) ? due : clamp((last.get(e.n) ?? -Infinity) + 15, due, due + 30);
        if (!isCall(e)) last.set(e.n, x);
        this.marks.set(i, x);
        this.labels.avoid(isCall(e) ? [x - 7, y - 22, x + 7, y - 10] : [x - 10, y - 10, x + 10, y + 10]);
        this.ofEvent.set(i, {
          svg: this.add(
            i,
            `<g transform="translate(${x} ${y})">${MARKS[e.k]}</g>`,
            `tp-mark tp-${e.k}mark`,
            this.markScene,
          ),
          left: due,
          right: x,
        });
      });
    }

    /** Beside its mark, higher where two bands share the lane; else above it. @param {number} i @param {number} x */
    callLabel(i, x) {
      const e = this.run.events[i],
        y = this.y(e.n);
      if (!isCall(e) || !e.m) return;
      const text = short(e.m, 24),
        w = widthOf(text);
      const spots = [
        ...[26, 31].flatMap((up) => [
          [x + 8, y - up],
          [x - w - 8, y - up],
        ]),
        ...[6, w / 2, w - 6].map((left) => [x - left, y - 37]),
      ];
      this.wish(`${e.n} ${text}`, this.labels.put([text], spots, { i, cls: 'tp-calllabel' }), e.t, e.t);
    }

    // The violation: a line through all lanes, a ring on each node that has a part in it, and the invariant's name.
    placeFlag() {
      const { run, s, height } = this,
        v = run.violation;
      if (!v) return '';
      let text = v.invariant;
      while (text.length > 8 && widthOf(text) > s.least - 80) text = short(text, text.length - 1);
      const x = s.x(v.t),
        w = widthOf(text) + 36,
        left = clamp(x - w + 10, 2, s.width - w - 2);
      const ys = v.nodes.filter((n) => run.lane(n) >= 0).map((n) => this.y(n));
      this.labels.avoid([left, height - 22, left + w, height]);
      this.labels.avoidLine([x, 0, x, height]);
      const rings = ys.map((y) => `<circle class="tp-hit" cx="${x}" cy="${y}" r="14"/>`).join('');
      const pole = `<path d="M${x} ${TOP - 12}V${height - 20}"/>`;
      const banner = `<rect x="${left}" y="${height - 22}" width="${w}" height="20" rx="10"/>`;
      const label = `<text x="${left + 10}" y="${height - 8}">✕ ${esc(text)}</text>`;
      return `<g class="tp-flag" data-i="${run.broken}">${pole}${rings}${banner}${label}</g>`;
    }

    axis() {
      const { s } = this;
      let free = 0;
      const ticks = s.ticks().map((t) => {
        const half = widthOf(brief(t)) / 2,
          x = clamp(s.x(t), half, s.width - half);
        if (x - half < free) return '';
        free = x + half + (s.linear ? 6 : 26);
        const label = `<text class="tp-tick-text" x="${x}" y="${TOP - 20}">${brief(t)}</text>`;
        return `<path class="tp-grid" d="M${s.x(t)} ${TOP - 12}V${this.height - 8}"/>${label}`;
      });
      return [
        ...ticks,
        ...s.breaks.map((x) => `<path class="tp-break" d="M${x - 4} ${TOP - 8}l4 -7M${x} ${TOP - 8}l4 -7"/>`),
      ].join('');
    }

    /** The patterns, the axis and the lanes. */
    background() {
      const { s, run, id } = this;
      const lanes = run.nodes.map((n) => `<path class="tp-lane" d="M4 ${this.y(n.id)}H${s.width - 6}"/>`);
      const hatches = Object.entries({
        p: 'M-2 10L10 -2',
        d: 'M-2 10L10 -2M-2 -2L10 10',
        c: 'M-2 2L2 -2M-2 10L10 -2M6 10L10 6',
      }).map(([key, d]) => {
        const tile = `<rect class="tp-hatch-${key}-bg" width="8" height="8"/><path class="tp-hatch-${key}" d="${d}"/>`;
        return `<pattern id="${id}${key}" width="8" height="8" patternUnits="userSpaceOnUse">${tile}</pattern>`;
      });
      return `<defs>${hatches.join('')}</defs><g>${this.axis()}${lanes.join('')}</g>`;
    }

    /** The whole run for paper, in rows of the least width. Each row repeats the end of the row above. */
    rows() {
      const { s, run, height } = this;
      const content = [this.background(), ...this.scene, ...this.markScene, ...this.labels.svg, this.flag].join('');
      const names = run.nodes.map((n) => `<text y="${this.y(n.id) + 4}">${esc(n.name)}</text>`).join('');
      const column = Math.max(...run.nodes.map((n) => widthOf(n.name))) + 8;
      // The rows shrink a little if that saves a last row that is nearly empty.
      const count = Math.ceil((s.width - OVERLAP) / (s.least - OVERLAP) - 0.15);
      const width = Math.max(s.least, (s.width - OVERLAP) / count + OVERLAP);
      return Array.from({ length: count }, (_, row) => {
        const view = `${row * (width - OVERLAP)} 0 ${width} ${height}`;
        const part = `<svg x="${column}" width="${width}" viewBox="${view}">${content}</svg>`;
        return `<svg viewBox="0 0 ${column + width} ${height}">${names}${part}</svg>`;
      });
    }

    /** @param {string} title */
    svg(title) {
      const { s, id, height } = this,
        scene = this.scene.join(''),
        marks = this.markScene.join('');
      const done = `<g class="tp-done" clip-path="url(#${id}k)">${scene}</g><g class="tp-done">${marks}</g>`;
      const cursorLabel = `<rect x="-34" y="${TOP - 34}" width="68" height="20" rx="10"/><text y="${TOP - 20}"></text>`;
      const labels = `<g class="tp-labels">${this.labels.svg.join('')}</g>`;
      return `<svg role="img" aria-label="${esc(title)}"
 viewBox="0 0 ${s.width} ${height}" width="${s.width}" height="${height}">
<defs><clipPath id="${id}k"><rect x="-20" y="0" width="0" height="${height}"/></clipPath></defs>
${this.background()}<g class="tp-ghost">${scene}${marks}</g>${done}
<g class="tp-cursor"><path d="M0 ${TOP - 12}V${height - 8}"/>${cursorLabel}</g>
<g class="tp-current"></g><circle class="tp-focus" r="13"/>${labels}${this.flag}<g class="tp-flying"></g></svg>`;
    }
  };
})();
