// Hash ring, stage 2: which keys four maps move when one of ten servers leaves.
/** @import {Key} from './parts.js' */
import { html } from '../html.js';
import { PANEL, box, count, homeless, label, legend, mark, moves, panel, range, verdict } from './parts.js';

/** @typedef {{maps: {name: string, keys: Key[]}[]}} Data */

const SERVERS = range(10);
const COLUMN = PANEL / SERVERS.length;
const FLOOR = 92;

/** @type {(keys: Key[], leaving: number) => number} */
const needless = (keys, leaving) => keys.filter((key) => moves(key) && key.from !== leaving).length;

/** A server, under the keys that it had. @type {(server: number, keys: Key[], leaving: number) => unknown} */
const column = (server, keys, leaving) => {
  const own = keys.filter((key) => key.from === server);
  const middle = COLUMN * (server + 0.5);
  const row = Math.min(8, (FLOOR - 6) / Math.ceil(own.length / 3));
  const marks = own.map((key, i) => {
    const x = middle + 8 * ((i % 3) - 1);
    const y = FLOOR - 7 - row * Math.floor(i / 3);
    if (!moves(key)) return mark('circle', 'fg-bar', x, y, 1.6);
    return server === leaving ? mark('circle', 'fg-solid fg-blue', x, y, 2.8) : mark('cross', 'fg-needless', x, y, 2.4);
  });
  return html`<g data-value="${server}">
    ${box(server === leaving ? 'fg-hollow fg-blue' : 'fg-track', middle - 14.5, 1, 29, FLOOR, 5)}${marks}
    ${label(server === leaving ? 'fg-middle fg-bold fg-blue' : 'fg-middle', middle, FLOOR + 16, server + 1)}</g>`;
};

/** @type {import('./figure.js').Design} */
export default {
  title: 'One of ten servers leaves',
  controls: [
    { kind: 'choice', name: 'leaving', label: 'Remove server', values: SERVERS, start: 4, text: (i) => `${i + 1}` },
  ],
  draw(/** @type {Data} */ { maps }, { leaving }) {
    const panels = maps.map(({ name, keys }) => {
      const wasted = needless(keys, leaving);
      const note = verdict(!wasted, count(wasted, 'needless move'));
      const spoken = `${keys.filter(moves).length} of ${keys.length} keys move`;
      const columns = SERVERS.map((server) => column(server, keys, leaving));
      return panel({ title: name, note, spoken, height: FLOOR + 20 }, columns);
    });
    return html`${panels}${legend({
      'a key that stays': mark('circle', 'fg-bar', 0, 0, 2),
      'must move': mark('circle', 'fg-solid fg-blue', 0, 0, 4),
      'moves although its server stays': mark('cross', 'fg-needless', 0, 0, 4),
    })}`;
  },
  say(/** @type {Data} */ { maps }, { leaving }) {
    const counts = maps.map(({ name, keys }) => `${name} ${needless(keys, leaving)}`);
    return html`${homeless(maps.flatMap((map) => map.keys))} Only the keys of server ${leaving + 1} must move.
      Needless moves among ${maps[0].keys.length} keys: <b>${counts.join(', ')}</b>.`;
  },
};
