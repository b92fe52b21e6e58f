// A run of the simulator, ready to be drawn: what belongs together, and how it is said.
/* global TraceLabs */
/* exported TraceRun */
'use strict';
const TraceRun = (() => {
  /** @type {(text: unknown) => string} */
  const esc = (text) => String(text).replace(/[&<>"]/g, (letter) => `&#${letter.charCodeAt(0)};`);
  /** @type {(text: string, most: number) => string} */
  const short = (text, most) => (text.length > most ? text.slice(0, most - 1) + '…' : text);
  /** @type {(v: number, low: number, high: number) => number} */
  const clamp = (v, low, high) => Math.min(high, Math.max(low, v));
  /** @type {(t: number) => string} */
  const clock = (t) => (t / 1e3).toFixed(3) + ' ms';
  /** @type {(t: number) => string} */
  const brief = (t) => +(t / 1e3).toFixed(1) + ' ms';
  /** @type {(name: string) => string} */
  const words = (name) => name.replace(/_/g, ' ');
  /** A reader sees "Fencing" where a trace has "D-I2 Fencing". @type {(invariant: string) => string} */
  const named = (invariant) => invariant.replace(/^[A-Z]+-I\d+ (?=\S)/, '');
  /** The band of a pause says how long it is, but not where in a handler it began. @type {(text?: string) => string} */
  const pause = (text) => (!text || text.startsWith('between two effects') ? 'paused' : text);

  /** A field of a view, in the same words as in the terminal. @type {(name: string, v: unknown) => string} */
  const part = (name, v) => {
    // A very large token arrives as a string of digits, and still needs its name.
    if (typeof v === 'string' && !/^\d{16,}$/.test(v)) return v;
    if (Array.isArray(v) && v.length > 1) return `${words(name)} [${value(v)}]`;
    if (v && typeof v === 'object' && !Array.isArray(v) && Object.keys(v).length) return `${words(name)} (${value(v)})`;
    const text = Number.isInteger(v) && name.endsWith('until') ? clock(Number(v)) + ' on its clock' : value(v);
    return `${words(name)} ${text}`;
  };
  /** @type {(v: unknown) => string} */
  const value = (v) => {
    if (v === null || v === undefined) return '–';
    if (v === true) return 'yes';
    if (v === false) return 'no';
    if (typeof v !== 'object') return String(v);
    const parts = Array.isArray(v)
      ? v.map(item).join('; ')
      : Object.entries(v)
          .map(([k, x]) => part(k, x))
          .join(' · ');
    return parts || 'none';
  };
  /** One of a list; a pair is an entry of a map. @type {(v: unknown) => string} */
  const item = (v) => (Array.isArray(v) && v.length === 2 ? v.map(value).join(': ') : value(v));

  /**
   * Ends the span that is open under `key`.
   * @type {<K>(open: Map<K, TraceSpan>, key: K, t1: number, i1: number) => void}
   */
  const finish = (open, key, t1, i1) => {
    Object.assign(open.get(key) ?? {}, { t1, i1 });
    open.delete(key);
  };

  // What the drawing needs to know of a trace, without a pixel: messages with both ends, stretches on lanes and links.
  class Run {
    /** @type {TraceMessage[]} */
    messages = [];
    /** @type {TraceBand[]} */
    bands = [];
    /** @type {TraceCut[]} */
    cuts = [];

    /** @param {Trace} trace */
    constructor(trace) {
      this.trace = trace;
      this.violation = trace.violation && { ...trace.violation, invariant: named(trace.violation.invariant) };
      this.nodes = trace.nodes;
      this.events = trace.events;
      this.start = trace.events[0]?.t ?? 0;
      this.end = Math.max(trace.events.at(-1)?.t ?? 0, trace.violation?.t ?? 0);
      this.collectMessages();
      this.collectBands();
      this.collectCuts();
      const v = trace.violation;
      // Several events may share the violation's moment: it shows after the last of them.
      this.broken = v ? this.events.filter((e) => e.t <= v.t).length - 1 : Infinity;
    }

    /** The place of a node among the lanes. @param {number} id */
    lane(id) {
      return this.nodes.findIndex((node) => node.id === id);
    }

    collectMessages() {
      /**
       * The `send` event of each message; for a copy, that of the original.
       * @type {Map<number | undefined, TraceEvent>}
       */
      const sends = new Map();
      /** @type {Map<number | undefined, TraceMessage>} */
      const byId = new Map();
      this.events.forEach((e, i) => {
        const sent = e.k === 'send' ? e : e.k === 'dup' && sends.get(e.of),
          known = byId.get(e.id);
        if (known && (e.k === 'recv' || e.k === 'drop'))
          Object.assign(known, { t1: e.t, i1: i }, e.k === 'drop' && { kind: 'lost' });
        if (!sent) return;
        const called = TraceLabs.message(this.trace, sent.m ?? '');
        const message = {
          from: sent.n,
          to: sent.to ?? sent.n,
          ...called,
          kind: sent.c ?? 'gossip',
          copy: e !== sent,
          t0: e.t,
          i0: i,
        };
        this.messages.push(message);
        sends.set(e.id, sent);
        byId.set(e.id, message);
      });
    }

    collectBands() {
      /** @type {Map<number, TraceBand>} */
      const stopped = new Map();
      /** @type {Map<number, Map<string, TraceBand>>} */
      const leases = new Map();
      this.events.forEach((e, i) => {
        const open = leases.get(e.n) ?? new Map();
        leases.set(e.n, open);
        // A crash ends what the node held in memory. Its lease as other nodes see it stands on their lanes.
        if (e.b || e.k === 'crash') this.lease(open, e, i);
        if (['crash', 'pause', 'up', 'resume'].includes(e.k)) finish(stopped, e.n, e.t, i);
        if (e.k !== 'crash' && e.k !== 'pause') return;
        const band = { n: e.n, t0: e.t, i0: i, text: e.k === 'crash' ? 'down' : pause(e.m), kind: e.k, ticks: [] };
        this.bands.push(band);
        stopped.set(e.n, band);
      });
    }

    /**
     * An event lists the bands that are open from now on: one that goes on is the same band, with a tick if renewed.
     * @param {Map<string, TraceBand>} open @param {TraceEvent} e @param {number} i
     */
    lease(open, e, i) {
      const listed = e.b ?? [];
      for (const text of [...open.keys()]) if (!listed.some((b) => b.l === text)) finish(open, text, e.t, i);
      for (const { l: text, u: until } of listed) {
        const now = open.get(text);
        if (now && (now.until ?? Infinity) >= e.t) {
          if (until !== now.until) now.ticks.push(e.t);
          now.until = until;
        } else {
          const band = { n: e.n, t0: e.t, i0: i, text, until, kind: 'lease', ticks: [] };
          this.bands.push(band);
          open.set(text, band);
        }
      }
    }

    collectCuts() {
      /** @type {Map<string, TraceCut>} */
      const open = new Map();
      this.events.forEach((e, i) => {
        if (e.k === 'heal') finish(open, `${e.n}>${e.to}`, e.t, i);
        if (e.k !== 'part') return;
        const cut = { a: e.n, b: e.to ?? e.n, t0: e.t, i0: i };
        this.cuts.push(cut);
        open.set(`${e.n}>${e.to}`, cut);
      });
    }

    /** When a span ends in the picture. @param {TraceSpan & {until?: number | null}} span */
    ends(span) {
      return Math.min(span.t1 ?? Infinity, span.until ?? Infinity, this.end);
    }

    /**
     * The fields of a node after event `i`, and those that the event changed.
     * @param {number} node @param {number} i
     */
    state(node, i) {
      /** @type {Map<string, {v: unknown, now: boolean, was?: unknown}>} */
      const fields = new Map();
      this.events.slice(0, i + 1).forEach((e, j) => {
        if (e.n !== node) return;
        for (const [name, v] of Object.entries(e.s ?? {}))
          fields.set(name, { v, now: j === i, was: j === i ? fields.get(name)?.v : undefined });
      });
      return fields;
    }
  }

  return { named, Run, esc, short, clamp, clock, brief, words, value };
})();
