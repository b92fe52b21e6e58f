// Hash ring, stage 3: how many keys a walk and random jumps move when a bin leaves.
/** @import {Markup} from '../html.js' */
/** @import {Key} from './keys.js' */
/** @import {Result} from './review.js' */
import { html } from '../html.js';
import { KEY_MARKS, areOurs, haveServers, keyMark, moves, needless } from './keys.js';
import { around, box, count, label, line, panel, range, verdict } from './parts.js';

/** @typedef {{cap: number, keys: Key[], owners: Key['to'][]}} Data Cap and owners are those after the bin has left. */

const BINS = 15;
const LEAVING = 0;
const HEIGHT = 290;
/** The bins stand on this circle. Each has three columns of places, so far apart. */
const RADIUS = 88;
const PLACE = 7;

const place = around(HEIGHT);

/** A bin's keys, from the circle outwards. @type {(bin: number, data: Data, wrong: unknown[]) => Markup} */
const stack = (bin, { keys, cap }, wrong) => {
  const own = keys.filter((key) => key.to === bin);
  const rows = Math.ceil(Math.max(own.length, cap) / 3);
  const row = Math.min(PLACE, (HEIGHT / 2 - RADIUS - 4) / rows);
  const marks = own.map((key, i) =>
    keyMark(key, LEAVING, wrong.includes(key), PLACE * ((i % 3) - 1), -5.5 - row * Math.floor(i / 3)),
  );
  const kind = wrong.includes('cap') ? 'fg-hollow fg-wrong' : bin === LEAVING ? 'fg-hollow fg-blue' : 'fg-track';
  return html`<g transform="translate(${place(bin / BINS, RADIUS).join()}) rotate(${(360 * bin) / BINS})">
    ${box(kind, -13, -4 - row * rows, 26, 4 + row * rows, 4)}${marks}</g>`;
};

/** Where a bin's keys go. More keys make a thicker curve. @type {(from: number, keys: Key[]) => unknown} */
const ways = (from, keys) =>
  range(BINS).map((to) => {
    const { length } = keys.filter((key) => moves(key) && key.from === from && key.to === to);
    const [start, end] = [from, to].map((bin) => place(bin / BINS, RADIUS - 4));
    const bend = place(0, 0).map((middle, axis) => 0.4 * middle + 0.3 * (start[axis] + end[axis]));
    const curve = line(`fg-way ${from === LEAVING ? 'fg-blue' : 'fg-amber'}`, `M${start}Q${bend} ${end}`);
    return length > 0 && html`<g style="--width:${0.6 * length}">${curve}</g>`;
  });

/** @type {import('./figure.js').Design} */
export default {
  title: 'One server leaves. How many other keys move?',
  controls: [
    {
      kind: 'slider',
      name: 'permille',
      label: 'The cap exceeds the mean by ε =',
      values: range(11).map((i) => 100 * i),
      start: 100,
      text: (permille) => `${permille / 10}%`,
    },
  ],
  parts: { Walk: 'Walk clockwise', Jump: 'Jump at random' },
  draw({ title, data, wrong }) {
    const { keys, cap } = data;
    const note = verdict('amber', count(needless(keys, LEAVING).length, 'needless move'));
    return panel(
      { title, note, spoken: `${keys.filter(moves).length} of ${keys.length} keys move`, height: HEIGHT },
      html`${range(BINS).map((bin) => html`<g>${stack(bin, data, wrong)}${ways(bin, keys)}</g>`)}
        ${label('fg-middle fg-bold fg-blue fg-upright', ...place(0, RADIUS + 22), 'gone')}
        ${label('', 0, 16, `cap: ${count(cap, 'key')}`)}`,
    );
  },
  legend: KEY_MARKS,
  say(/** @type {Result<Data>[]} */ results) {
    const counts = results.map(
      ({ id, data }) => `${needless(data.keys, LEAVING).length} with the ${id === 'Walk' ? 'walk' : 'jumps'}`,
    );
    return html`The missing server’s keys fill up other servers, which then have to pass on their own keys.
      Needless moves among ${results[0].data.keys.length} keys: <b>${counts.join(', ')}</b>.`;
  },
  rules(/** @type {Result<Data>} */ { data: { keys, cap, owners }, ours }, { permille }) {
    const right = Math.ceil((keys.length * (1000 + permille)) / (1000 * (BINS - 1)));
    const above = range(BINS).flatMap((bin) => keys.filter((key) => key.to === bin).slice(cap));
    const ownerHasRoom = (/** @type {number} */ i) =>
      keys.slice(0, i).filter(({ to }) => to === owners[i]).length < cap;
    const strayed = keys.filter((key, i) => key.to !== owners[i] && ownerHasRoom(i));
    return [
      [cap !== right && ['cap'], `the cap is ${cap}, but it should be ${right}.`],
      haveServers(keys),
      [above, 'your code puts # of the keys on a server that’s already full.'],
      [strayed, 'your code passes on # of the keys even though their owner has room.'],
      areOurs(keys, ours?.keys),
    ];
  },
  isFixed: true,
  hardCases: [{ permille: 0 }, { permille: 100 }, { permille: 500 }],
  tries: 'tasks 3.1 to 3.3, with all servers allowed',
};
