// The texts of a time diagram. A text stands only where it touches no arrow, no mark and no other text.
/* global TraceRun */
/* exported TraceLabels */
'use strict';
const TraceLabels = (() => {
  const { esc, short } = TraceRun;
  // Pixels: a line of text, its part above the baseline, and the distance of a text from its own arrow and from other
  // arrows.
  const LINE = 14,
    ASCENT = 11,
    NEAR = 4,
    APART = 7;
  // A long run has thousands of texts, so obstacles are kept by stretches of this many pixels.
  const STRETCH = 100;
  const pen = /** @type {CanvasRenderingContext2D} */ (document.createElement('canvas').getContext('2d'));
  /** @type {Map<string, number>} */
  const widths = new Map();
  document.fonts.addEventListener('loadingdone', () => widths.clear());

  /** @type {(text: string) => number} */
  const widthOf = (text) => {
    if (!widths.has(text)) {
      pen.font = '600 12px "Open Sans", sans-serif';
      widths.set(text, pen.measureText(text).width + 2);
    }
    return widths.get(text) ?? 0;
  };

  /**
   * The least and the greatest x of a line between two heights.
   * @type {(line: TraceBox, top: number, bottom: number) => number[]}
   */
  const reach = ([x0, y0, x1, y1], top, bottom) => {
    const low = Math.max(top, Math.min(y0, y1)),
      high = Math.min(bottom, Math.max(y0, y1));
    if (low > high) return [Infinity, -Infinity];
    const [a, b] = y0 === y1 ? [x0, x1] : [low, high].map((y) => x0 + ((x1 - x0) * (y - y0)) / (y1 - y0));
    return [Math.min(a, b), Math.max(a, b)];
  };

  /**
   * `text` in one line, and in two lines of nearly equal width if it has a blank.
   * @type {(text: string) => string[][]}
   */
  const shapes = (text) => {
    const splits = [...text.matchAll(text.includes(' · ') ? / · /g : / /g)].map((at) => [
      text.slice(0, at.index),
      text.slice(at.index + at[0].length),
    ]);
    const widest = (/** @type {string[]} */ lines) => Math.max(...lines.map(widthOf));
    return [[text], ...splits.sort((a, b) => widest(a) - widest(b)).slice(0, 1)];
  };

  return class Labels {
    static widthOf = widthOf;
    /** @type {Map<number, {boxes: TraceBox[], lines: TraceBox[]}>} */
    stretches = new Map();
    /** @type {string[]} */
    svg = [];

    /** @param {number} width */
    constructor(width) {
      this.width = width;
    }

    /** @param {number} left @param {number} right */
    between(left, right) {
      const found = [];
      for (let i = Math.floor(left / STRETCH); i <= Math.floor(right / STRETCH); i++) {
        const stretch = this.stretches.get(i) ?? { boxes: [], lines: [] };
        this.stretches.set(i, stretch);
        found.push(stretch);
      }
      return found;
    }

    /** @param {TraceBox} box */
    avoid(box) {
      for (const stretch of this.between(box[0], box[2])) stretch.boxes.push(box);
    }

    /** @param {TraceBox} line */
    avoidLine(line) {
      for (const stretch of this.between(Math.min(line[0], line[2]), Math.max(line[0], line[2])))
        stretch.lines.push(line);
    }

    /** @param {TraceBox} box @param {TraceBox} [own] The arrow that the text names. */
    isFree([left, top, right, bottom], own) {
      const apart = own ? APART : 2;
      return (
        left >= 2 &&
        right <= this.width - 2 &&
        this.between(left - apart, right + apart).every(
          ({ boxes, lines }) =>
            boxes.every((other) => left >= other[2] || right <= other[0] || top >= other[3] || bottom <= other[1]) &&
            lines.every((line) => {
              const [from, to] = reach(line, top - 1, bottom + 1);
              return line === own || from >= right + apart || to <= left - apart;
            }),
        )
      );
    }

    /**
     * Writes `lines` with their top left corner at the first free spot. Returns whether there was one.
     * @param {string[]} lines @param {number[][]} spots
     * @param {{i: number, cls: string, own?: TraceBox, from?: number}} label It shows from the event `i` and the pixel
     *   `from` on.
     */
    put(lines, spots, { i, cls, own, from = 0 }) {
      const width = Math.max(...lines.map(widthOf));
      const boxAt = (/** @type {number[]} */ [x, y]) =>
        /** @type {TraceBox} */ ([x, y, x + width, y + lines.length * LINE]);
      const spot = spots.find((one) => this.isFree(boxAt(one), own));
      if (!spot) return false;
      const [left, top, right, bottom] = boxAt(spot),
        isLeftOfArrow = own && right <= reach(own, top, bottom)[0];
      this.avoid([left - 3, top, right + 3, bottom]);
      lines.forEach((text, row) => {
        const x = isLeftOfArrow ? right - widthOf(text) + 1 : left + 1,
          y = top + ASCENT + row * LINE;
        this.svg.push(
          `<text data-i="${i}" data-x="${from.toFixed(0)}" class="tp-label ${cls}${row ? ' tp-second' : ''}"
 x="${x.toFixed(1)}" y="${y.toFixed(1)}">${esc(text)}</text>`,
        );
      });
      return true;
    }

    /**
     * Writes `text` beside one of `arrows`, as near to its middle as possible.
     * @param {string} text @param {{i: number, cls: string, own: TraceBox}[]} arrows
     */
    beside(text, arrows) {
      return shapes(text).some((lines) =>
        arrows.some((arrow) => {
          const [x0, y0, x1, y1] = arrow.own,
            width = Math.max(...lines.map(widthOf)),
            height = lines.length * LINE,
            spots = [];
          for (let away = 0; away <= Math.abs(y1 - y0) / 2; away += 4) {
            for (const top of new Set([-away, away].map((by) => (y0 + y1 - height) / 2 + by))) {
              const [from, to] = reach(arrow.own, top - 2, top + height + 2);
              if (Math.min(x0, x1) <= to) spots.push([to + NEAR, top], [from - NEAR - width, top]);
            }
          }
          return this.put(lines, spots, arrow);
        }),
      );
    }

    /**
     * Writes `text` into a long field, and again after each `again` pixels, because its beginning scrolls away. If
     * there is no room for all of the text, writes its beginning and returns false.
     * @param {string} text @param {TraceBox} field @param {number} again @param {{i: number, cls: string}} label
     */
    along(text, [left, top, right, bottom], again, label) {
      const y = (top + bottom - LINE) / 2;
      const write = (/** @type {string} */ part) => {
        let written = false;
        for (let x = left + 5; x + widthOf(part) <= right - 2; x += 6) {
          if (!this.put([part], [[x, y]], { ...label, from: written ? x : 0 })) continue;
          written = true;
          x += Math.max(again, widthOf(part) + 40);
        }
        return written;
      };
      if (write(text)) return true;
      [24, 18, 13, 9].filter((most) => most < text.length).some((most) => write(short(text, most)));
      return false;
    }
  };
})();
