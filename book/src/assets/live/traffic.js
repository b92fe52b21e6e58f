// The messages of a cluster: one button for each, on its link, with its name where there is room.
/** @import {Cargo, Message, Point} from './types.js' */
/** @import {Layout} from './layout.js' */
import { clamp, element, find, html } from './html.js';
import { Way } from './layout.js';

/** The side of a message's button, and how far it travels to the right of its link. */
const SIZE = 25,
  LANE = 8;
/** @type {Record<string, string>} */
const STATES = { held: ', held', waiting: ', waiting at its receiver', lost: ', lost' };
const SHAPE = html`<svg viewBox="-12 -12 24 24" aria-hidden="true"><path class="cl-tail" d="M-3 -5L-30 0L-3 5z"/>
<circle r="8"/><path class="cl-arrow" d="M-1.8 -3.5L2 0L-1.8 3.5"/><path class="cl-stop" d="M0 -4V4"/></svg>`;

/**
 * @typedef {Point & {message: Message, way: Way, button: HTMLElement, shape: HTMLElement, label: HTMLElement,
 *   name: string, part: number, angle: number, corner: number}} Dot
 * @typedef {[number, number, number, number]} Box Left, top, right, bottom.
 */

/** @type {(a: Box, b: Box) => boolean} */
const overlap = (a, b) => a[0] < b[2] && a[2] > b[0] && a[1] < b[3] && a[3] > b[1];
/** @type {(p: Point, reach: number) => Box} */
const around = (p, reach) => [p.x - reach, p.y - reach, p.x + reach, p.y + reach];

/** @type {(message: Message) => boolean} */
const isMinor = (message) => message.dull || message.from === message.to;

export class Traffic {
  /**
   * @param {HTMLElement} root
   * @param {(message: Message) => string} nameOf
   * @param {(message: Message) => Cargo | undefined} cargoOf
   */
  constructor(root, nameOf, cargoOf) {
    this.cargoOf = cargoOf;
    this.root = root;
    this.nameOf = nameOf;
    /** @type {Map<string, Dot>} */
    this.dots = new Map();
  }

  /** @param {Message[]} messages @param {Layout} layout @param {(id: number) => string} nodeName */
  show(messages, layout, nodeName) {
    const before = this.dots;
    this.dots = new Map();
    for (const message of messages) {
      if (!layout.places.has(message.from) || !layout.places.has(message.to)) continue;
      const id = String(message.id),
        old = before.get(id),
        dot = old ?? this.add(id);
      before.delete(id);
      const name = this.nameOf(message),
        cargo = this.cargoOf(message),
        { button, label } = dot;
      const laden = cargo ? ` cl-laden cl-hue${cargo.hue % 6}` : '';
      const kind = `cl-message cl-${message.class} cl-${message.state}${isMinor(message) ? ' cl-dull' : ''}${laden}`;
      if (button.className !== kind || old?.message.text !== message.text || old.message.to !== message.to) {
        button.className = kind;
        const route = `from ${nodeName(message.from)} to ${nodeName(message.to)}`;
        button.ariaLabel = `${name} ${route}${STATES[message.state] ?? ''}`;
        if (message.state === 'lost') this.takeFocusFrom(button);
        button.toggleAttribute('disabled', message.state === 'lost');
        label.textContent = name;
        find(button, 'b').dataset.text = cargo?.text ?? '';
      }
      button.dataset.offers = message.offers.map((offer) => `[${offer.action}]`).join('');
      this.dots.set(id, Object.assign(dot, { message, name, way: new Way(layout, message.from, message.to) }));
    }
    for (const { button } of before.values()) {
      this.takeFocusFrom(button);
      button.remove();
    }
  }

  /** The picture's keys go on working when the focused message arrives or is lost. @param {HTMLElement} button */
  takeFocusFrom(button) {
    if (button === document.activeElement) this.root.parentElement?.focus({ preventScroll: true });
  }

  /** @param {string} id */
  add(id) {
    const content = html`${SHAPE}<b aria-hidden="true"></b><span aria-hidden="true"></span>`;
    const button = element(html`<button type="button" data-message="${id}">${content}</button>`);
    this.root.append(button);
    return {
      button,
      shape: find(button, 'svg'),
      label: find(button, 'span'),
      x: 0,
      y: 0,
      part: 0,
      angle: 0,
      corner: -1,
    };
  }

  /**
   * Puts the messages where they are at `time`. If the picture stands `still`, no message covers another.
   * @param {number} time @param {Layout} layout @param {boolean} still
   */
  move(time, layout, still) {
    const dots = [...this.dots.values()],
      links = new Map();
    for (const dot of dots) {
      const { from, to, sent, arrives, stopped, state } = dot.message,
        key = `${from} ${to}`;
      const part = arrives > sent ? (Math.min(stopped ?? time, time) - sent) / (arrives - sent) : 0.5;
      dot.part = state === 'waiting' ? 1 : clamp(part, 0, 1);
      links.set(key, [...(links.get(key) ?? []), dot]);
    }
    for (const queue of links.values()) (queue[0].way.a === queue[0].way.b ? orbit : lineUp)(queue, layout);
    if (still)
      separate(
        dots.filter((dot) => dot.message.state !== 'lost'),
        layout,
      );
    for (const dot of dots) {
      dot.button.style.transform = `translate(${dot.x.toFixed(1)}px, ${dot.y.toFixed(1)}px)`;
      dot.shape.style.rotate = `${dot.angle.toFixed(2)}rad`;
    }
    placeLabels(dots, layout);
  }
}

/**
 * Places the messages of one link in one direction. They keep clear of the nodes, and queue behind each other.
 * @type {(queue: Dot[], layout: Layout) => void}
 */
const lineUp = (queue, { radius }) => {
  const { way } = queue[0],
    first = Math.min(0.4, (radius + 17) / way.length),
    span = 1 - 2 * first;
  const gap = Math.min(18 / (way.length * span), 1 / queue.length);
  let limit = 1;
  queue
    .sort((a, b) => b.part - a.part)
    .forEach((dot, i) => {
      const part = clamp(dot.part, (queue.length - 1 - i) * gap, limit),
        { x, y, angle } = way.at(first + part * span);
      limit = part - gap;
      Object.assign(dot, { x: x - LANE * Math.sin(angle), y: y + LANE * Math.cos(angle), angle });
    });
};

/**
 * A message from a node to itself passes the node on its outer side.
 * @type {(queue: Dot[], layout: Layout) => void}
 */
const orbit = (queue, { radius, width, card }) =>
  queue.forEach((dot, i) => {
    const { x, y } = dot.way.a,
      outward = card ? Math.PI / 2 : x < width / 2 ? Math.PI : 0,
      angle = outward + (dot.part - 0.5 - i) * 0.7;
    Object.assign(dot, {
      x: x + (radius + 15) * Math.cos(angle),
      y: y + (radius + 15) * Math.sin(angle),
      angle: angle + Math.PI / 2,
    });
  });

/**
 * Pushes messages apart until each can be clicked.
 * @type {(dots: Dot[], layout: Layout) => void}
 */
const separate = (dots, layout) => {
  for (let round = 0, moved = true; moved && round < 60; round++) {
    moved = false;
    dots.forEach((a, i) => {
      for (const b of dots.slice(i + 1)) {
        const dx = b.x - a.x,
          dy = b.y - a.y,
          missing = SIZE - Math.max(Math.abs(dx), Math.abs(dy));
        if (missing <= 0) continue;
        const axis = Math.abs(dx) > Math.abs(dy) ? 'x' : 'y',
          push = (b[axis] < a[axis] ? -1 : 1) * (missing / 2 + 0.3);
        a[axis] -= push;
        b[axis] += push;
        moved = true;
      }
      for (const place of layout.places.values()) {
        const dx = a.x - place.x,
          dy = a.y - place.y,
          scale = (layout.radius + 14) / (Math.hypot(dx, dy) || 1);
        if (scale > 1) Object.assign(a, { x: place.x + dx * scale, y: place.y + dy * scale });
      }
      a.x = clamp(a.x, SIZE / 2, layout.width - SIZE / 2);
      a.y = clamp(a.y, SIZE / 2, layout.height - SIZE / 2);
    });
  }
};

/**
 * Shows each name on a free side of its message, or not at all. A name stays on its side while that is free.
 * @type {(dots: Dot[], layout: Layout) => void}
 */
const placeLabels = (dots, layout) => {
  const taken = [...layout.places.values()].flatMap((place) => {
    const name = place.y + (place.side === 'above' ? -1 : 1) * (layout.radius + 16);
    return [
      around(place, layout.radius + 4),
      /** @type {Box} */ ([place.x - 30, name - 8, place.x + 30, name + 8]),
    ].slice(0, layout.card ? 1 : 2);
  });
  const margin = layout.card ? layout.card + 14 : 2;
  for (const dot of [...dots].sort((a, b) => +a.message.dull - +b.message.dull)) {
    const half = dot.name.length * 3.2 + 7,
      offsets = [
        [0, 22],
        [0, -22],
        [half + 13, 0],
        [-half - 13, 0],
      ];
    const boxAt = (/** @type {number} */ corner) => {
      const x = dot.x + offsets[corner][0],
        y = dot.y + offsets[corner][1];
      return /** @type {Box} */ ([x - half, y - 9, x + half, y + 9]);
    };
    const free = (/** @type {Box} */ box) =>
      box[0] > margin &&
      box[2] < layout.width - margin &&
      box[1] > 0 &&
      box[3] < layout.height &&
      !taken.some((other) => overlap(box, other)) &&
      !dots.some((other) => other !== dot && overlap(box, around(other, 12)));
    const outward = Math.cos(dot.angle) >= 0 ? [0, 1] : [1, 0],
      crowded = isMinor(dot.message) && dots.length > 2;
    const corner = crowded ? -1 : ([dot.corner, ...outward, 2, 3].find((one) => one >= 0 && free(boxAt(one))) ?? -1);
    if (corner >= 0) {
      taken.push(boxAt(corner));
      dot.label.style.translate = `calc(${offsets[corner][0]}px - 50%) calc(${offsets[corner][1]}px - 50%)`;
    }
    dot.corner = corner;
    dot.label.hidden = corner < 0;
  }
};
