// The time axis of a run: microseconds to pixels. It is to scale if that can be read. Otherwise long waits are
// shortened, and the gaps between events are widened where a label needs room.
/* global TraceRun */
/* exported TraceScale */
'use strict';
const TraceScale = (() => {
  const { clamp } = TraceRun;
  // Pixels: the margins, the least width of a usual gap, and the most that a gap is widened.
  const LEFT = 20,
    RIGHT = 44,
    USUAL = 16,
    WIDEST = 130;
  /** @type {(all: number[]) => number} */
  const sum = (all) => all.reduce((a, b) => a + b, 0);
  /** @type {(all: number[]) => number} */
  const median = (all) => [...all].sort((a, b) => a - b)[all.length >> 1] || 1;

  /** The last place in `sorted` whose value is at most `v`, or 0. @type {(sorted: number[], v: number) => number} */
  const placeOf = (sorted, v) => {
    let low = 0,
      high = sorted.length;
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (sorted[middle] <= v) low = middle;
      else high = middle;
    }
    return low;
  };

  /** @type {(from: number[], to: number[], v: number) => number} */
  const interpolate = (from, to, v) => {
    const i = placeOf(from, v);
    return v <= from[0] || i === from.length - 1
      ? to[i]
      : to[i] + ((v - from[i]) / (from[i + 1] - from[i])) * (to[i + 1] - to[i]);
  };

  return class Scale {
    /**
     * @param {TraceRunData} run
     * @param {number} width The least width.
     * @param {number[]} extra Further pixels for each gap.
     */
    constructor(run, width, extra = []) {
      const times = new Set([run.start, run.end, ...run.events.map((e) => e.t), ...run.bands.map((b) => run.ends(b))]);
      this.run = run;
      this.least = width;
      this.extra = extra;
      this.ts = [...times].filter((t) => t >= run.start && t <= run.end).sort((a, b) => a - b);
      const gaps = this.ts.slice(1).map((t, i) => t - this.ts[i]),
        room = width - LEFT - RIGHT;
      let widths = gaps.map((gap) => (gap * room) / (run.end - run.start));
      this.linear = !sum(extra) && widths.filter((w) => w < 9).length <= gaps.length * 0.35;
      if (!this.linear) {
        const usual = median(gaps),
          weights = gaps.map((gap) => clamp((gap / usual) ** 0.4, 0.5, 3));
        const unit = Math.max((room - sum(extra)) / sum(weights), USUAL);
        widths = weights.map((weight, i) => weight * unit + (extra[i] ?? 0));
        // A violation may come long after the last event. Both must be in sight together.
        const tail = placeOf(this.ts, run.events.at(-1)?.t ?? 0),
          shrink = Math.min(1, room / sum(widths.slice(tail)));
        widths = widths.map((w, i) => (i < tail ? w : w * shrink));
      }
      this.xs = [LEFT];
      widths.forEach((w, i) => this.xs.push(this.xs[i] + w));
      this.width = Math.max(width, Math.round(this.xs[gaps.length] + RIGHT));
      const ratios = widths.map((w, i) => gaps[i] / w),
        usual = median(ratios);
      /** The middles of the shortened waits. */
      this.breaks = ratios.flatMap((ratio, i) => (ratio > 5 * usual ? [(this.xs[i] + this.xs[i + 1]) / 2] : []));
    }

    /**
     * A scale with more pixels between the times of each wish.
     * @param {{t0: number, t1: number, pixels: number}[]} wishes
     */
    widened(wishes) {
      const more = this.ts.slice(1).map(() => 0);
      for (const { t0, t1, pixels } of wishes) {
        const first = Math.min(placeOf(this.ts, t0), more.length - 1),
          count = Math.max(1, placeOf(this.ts, t1) - first);
        for (let i = first; i >= 0 && i < first + count; i++) more[i] = Math.max(more[i], pixels / count);
      }
      return new Scale(
        this.run,
        this.least,
        more.map((pixels, i) => Math.min(WIDEST, pixels + (this.extra[i] ?? 0))),
      );
    }

    /** @param {number} t */
    x(t) {
      return interpolate(this.ts, this.xs, t);
    }

    /** @param {number} x */
    t(x) {
      return interpolate(this.xs, this.ts, x);
    }

    /** The times that the axis may name. */
    ticks() {
      if (!this.linear) return this.ts;
      const { start, end } = this.run,
        raw = ((end - start) * 80) / this.width || 1,
        ten = 10 ** Math.floor(Math.log10(raw));
      const step = [1, 2, 5].map((n) => n * ten).find((n) => n >= raw) ?? 10 * ten,
        ticks = [];
      for (let t = Math.ceil(start / step) * step; t <= end; t += step) ticks.push(t);
      return ticks;
    }
  };
})();
