// Hash ring, stage 1: the same keys on a ring and by `hash % n`, when a server joins.
/** @import {Markup} from '../html.js' */
import { html } from '../html.js';
import { PANEL, box, count, homeless, label, legend, line, mark, moves, panel } from './parts.js';

/** @typedef {import('./parts.js').Key & {at: number}} Key */
/** @typedef {{at: number, server: number}} Point */
/** @typedef {{name: string, share: number}} Server */
/** @typedef {{servers: Server[], points: Point[], ring: Key[], modulo: Key[]}} Data */

const RADIUS = 122;
const HEIGHT = 272;
const LOOKS = [
  { shape: 'circle', hue: 'fg-blue' },
  { shape: 'square', hue: 'fg-amber' },
  { shape: 'triangle', hue: 'fg-green' },
  { shape: 'diamond', hue: 'fg-violet' },
];
const NEW_SERVER = 3;

/** @type {(server: number | null) => {shape: string, hue: string}} */
const look = (server) => LOOKS[server ?? -1] ?? { shape: 'cross', hue: 'fg-red' };

/** @type {(share: number) => string} */
const percent = (share) => `${Math.round(100 * share)}\u00a0%`;

/** @type {(turn: number, radius: number) => [number, number]} */
const place = (turn, radius) => [
  PANEL / 2 + radius * Math.sin(2 * Math.PI * turn),
  HEIGHT / 2 - radius * Math.cos(2 * Math.PI * turn),
];

/** Each point, and the arc that ends at it. @type {(points: Point[]) => Markup} */
const rim = (points) => {
  const arcs = points.map(({ at, server }, i) => {
    const from = i ? points[i - 1].at : points[points.length - 1].at - 1;
    const halves = [(from + at) / 2, at].map((turn) => `A${RADIUS} ${RADIUS} 0 0 1 ${place(turn, RADIUS)}`);
    return line(`fg-arc ${look(server).hue}`, `M${place(from, RADIUS)}${halves.join('')}`);
  });
  // More marks would cover each other, and the keys' shapes still show the owners.
  const marks = (points.length <= 40 ? points : []).map(({ at, server }) =>
    mark(look(server).shape, `fg-point ${look(server).hue}`, ...place(at, RADIUS), points.length <= 12 ? 9 : 7),
  );
  return html`<g>${arcs}</g><g>${marks}</g>`;
};

/** Neighbours stand in different lanes, so that they do not cover each other. @type {(keys: Key[]) => Markup[]} */
const keyMarks = (keys) =>
  [...keys]
    .sort((a, b) => a.at - b.at)
    .map((key, i) => {
      const { shape, hue } = look(key.to);
      const kind = `fg-key ${hue} ${moves(key) ? 'fg-solid' : 'fg-tint'}`;
      return mark(shape, kind, ...place(key.at, RADIUS - 17 - 9 * ((2 * i) % 5)), moves(key) ? 4 : 2.3);
    });

/** @type {(servers: Server[]) => Markup[]} */
const shareBars = (servers) =>
  servers.map(({ name, share }, i) => {
    const { shape, hue } = look(i);
    const y = HEIGHT / 2 + 20 * (i - servers.length / 2) + 11;
    return html`${mark(shape, `fg-solid ${hue}`, 123, y - 3, 4)}${label('', 132, y + 1, name)}
      ${label('fg-end fg-bold', 202, y + 1, percent(share))}
      ${box('fg-track', 132, y + 4, 70, 3)}${box(`fg-bar ${hue}`, 132, y + 4, 70 * share, 3)}`;
  });

/** @type {(title: string, keys: Key[], servers: Server[], points: Point[]) => Markup} */
const circle = (title, keys, servers, points) => {
  const note =
    servers.length > NEW_SERVER ? `${keys.filter(moves).length} of ${keys.length} keys move` : `${keys.length} keys`;
  const spoken = `Shares: ${servers.map(({ name, share }) => `${name} ${percent(share)}`).join(', ')}`;
  return panel(
    { title, note, spoken, height: HEIGHT },
    html`<circle class="fg-line fg-faint" cx="${PANEL / 2}" cy="${HEIGHT / 2}" r="${RADIUS}"/>
      ${rim(points)}<g>${keyMarks(keys)}</g><g>${shareBars(servers)}</g>`,
  );
};

/** @type {(keys: Key[]) => Markup} */
const movement = (keys) => {
  const moved = keys.filter(moves);
  const needless = moved.filter((key) => key.to !== NEW_SERVER).length;
  return html`<b>${count(moved.length, 'key')}</b>, ${needless || 'none'} of them between old servers`;
};

/** @type {import('./figure.js').Design} */
export default {
  title: 'Who owns the keys?',
  controls: [
    { kind: 'slider', name: 'points', label: 'Points per server', values: [1, 2, 3, 5, 10, 20, 40, 80, 160] },
    { kind: 'switch', name: 'joined', label: 'Add a server' },
  ],
  draw(/** @type {Data} */ { servers, points, ring, modulo }) {
    const even = servers.map(({ name }) => ({ name, share: 1 / servers.length }));
    return html`${circle(`Ring with ${count(points.length, 'point')}`, ring, servers, points)}
      ${circle(`hash % ${servers.length}`, modulo, even, [])}
      ${legend({
        'a key, in the shape of its server': mark('diamond', 'fg-tint', 0, 0, 3),
        'a key that has moved': mark('diamond', 'fg-solid'),
      })}`;
  },
  say(/** @type {Data} */ { servers, ring, modulo }, { joined }) {
    const [busiest] = [...servers].sort((a, b) => b.share - a.share);
    return html`${homeless(ring)}
      The busiest server, ${busiest.name}, owns <b>${percent(busiest.share)}</b> of the ring.
      A fair share is ${percent(1 / servers.length)}.
      ${joined && html`The ring moves ${movement(ring)}. <code>hash % n</code> moves ${movement(modulo)}.`}`;
  },
};
