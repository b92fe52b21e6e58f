// Where the nodes of a cluster stand, and the way from one to another. Lengths are pixels.
/** @import {Drawing, Node, Point} from './types.js' */

/** Below this width, the cards stand under the cluster. */
const WIDE = 620;

/**
 * @typedef {Point & {side: string, height: number}} Place `side` is where the node's name or card is.
 * @typedef {{kind: string, width: number, height: number, radius: number, card: number,
 *   places: Map<number, Place>}} Layout
 *   `kind` is `table` or `sides`, with ` narrow` behind it on a small screen. `card` is the width of a card at a side.
 */

/** @type {(nodes: Node[], drawing: Drawing, width: number) => Layout} */
export const layOut = (nodes, drawing, width) =>
  drawing.card ? onTwoSides(nodes, drawing.card, width) : inCircle(nodes, width);

/** @type {(nodes: Node[], whole: number) => Layout} */
const inCircle = (nodes, whole) => {
  const wide = whole >= WIDE,
    width = wide ? Math.round(whole * 0.53) : whole,
    radius = wide ? 26 : 21;
  const across = Math.min(width / 2 - radius - 22, 160),
    margin = radius + (wide ? 38 : 33);
  const turn = nodes.length === 2 ? -0.5 : 0;
  const angles = nodes.map((_, i) => (2 * Math.PI * (i + turn)) / nodes.length);
  const top = Math.max(...angles.map(Math.cos)),
    bottom = Math.min(...angles.map(Math.cos));
  const down = Math.min(across, (wide ? 272 : 186) / Math.max(1, top - bottom));
  const places = new Map(
    nodes.map((node, i) => [
      node.id,
      {
        x: width / 2 + across * Math.sin(angles[i]),
        y: margin + down * (top - Math.cos(angles[i])),
        side: Math.cos(angles[i]) > 0.1 ? 'above' : 'below',
        height: 0,
      },
    ]),
  );
  return {
    kind: wide ? 'table' : 'table narrow',
    width,
    height: 2 * margin + down * (top - bottom),
    radius,
    card: 0,
    places,
  };
};

/** @type {(nodes: Node[], cardOf: NonNullable<Drawing['card']>, width: number) => Layout} */
const onTwoSides = (nodes, cardOf, width) => {
  const wide = width >= WIDE,
    gap = wide ? 14 : 0,
    card = wide ? Math.round(width * 0.285) : 0;
  const cards = nodes.map((node) => ({ id: node.id, ...cardOf(node) }));
  const sides = ['left', 'right'].map((side) => cards.filter((one) => one.side === side));
  const room = (/** @type {{height: number}} */ one) => (wide ? one.height + gap : 80);
  const needs = sides.map((side) => side.reduce((sum, one) => sum + room(one), gap));
  const height = Math.max(...needs, wide ? 190 : 120) + 14,
    edge = wide ? card + 24 : 50,
    places = new Map();
  sides.forEach((side, s) => {
    const spare = (height - needs[s]) / side.length;
    let y = gap / 2;
    for (const one of side) {
      const slot = room(one) + spare;
      places.set(one.id, {
        x: s ? width - edge : edge,
        y: y + slot / 2 - (wide ? 0 : 6),
        side: one.side,
        height: one.height,
      });
      y += slot;
    }
  });
  return { kind: wide ? 'sides' : 'sides narrow', width, height, radius: wide ? 24 : 20, card, places };
};

/** A link, as a quadratic curve. It is straight unless both nodes stand on the same side. */
export class Way {
  /** @param {Layout} layout @param {number} from @param {number} to */
  constructor(layout, from, to) {
    const a = /** @type {Place} */ (layout.places.get(from)),
      b = /** @type {Place} */ (layout.places.get(to));
    const inward = a.side === b.side ? ({ left: 1, right: -1 }[a.side] ?? 0) : 0;
    const bend = inward * Math.min(70 + Math.abs(a.y - b.y) * 0.3, layout.width * 0.4);
    this.a = a;
    this.b = b;
    this.control = { x: (a.x + b.x) / 2 + bend, y: (a.y + b.y) / 2 };
    const middle = this.at(0.5);
    this.length = Math.max(1, 2 * Math.hypot(middle.x - a.x, middle.y - a.y));
  }

  /** The point at `part` of the way, from 0 to 1, and the direction there. @param {number} part */
  at(part) {
    const { a, b, control } = this,
      rest = 1 - part;
    return {
      x: rest * rest * a.x + 2 * rest * part * control.x + part * part * b.x,
      y: rest * rest * a.y + 2 * rest * part * control.y + part * part * b.y,
      angle: Math.atan2(
        rest * (control.y - a.y) + part * (b.y - control.y),
        rest * (control.x - a.x) + part * (b.x - control.x),
      ),
    };
  }

  get path() {
    const [a, control, b] = [this.a, this.control, this.b].map((p) => `${p.x.toFixed(1)} ${p.y.toFixed(1)}`);
    return `M${a}Q${control} ${b}`;
  }
}
