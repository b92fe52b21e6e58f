// Hash ring, stage 3: where the keys go that a full bin refuses.
/** @import {Key} from './parts.js' */
import { html } from '../html.js';
import { PANEL, box, count, homeless, label, legend, line, mark, moves, panel, range, verdict } from './parts.js';

/** @typedef {{bins: number, cap: number, walk: Key[], jump: Key[]}} Data */

const FLOOR = 140;
/** The height of one key. */
const KEY = 6;

/** @type {(keys: Key[], bins: number) => number[]} */
const loadsOf = (keys, bins) => range(bins).map((bin) => keys.filter((key) => key.to === bin).length);

/** The bin that owns the most keys, the keys that it refuses, and how many bins take them. */
const overflow = (/** @type {Key[]} */ keys, /** @type {number} */ bins) => {
  const owned = range(bins).map((bin) => keys.filter((key) => key.from === bin).length);
  const busiest = owned.indexOf(Math.max(...owned));
  const refused = keys.filter((key) => key.from === busiest && moves(key));
  return { busiest, refused, takers: new Set(refused.map((key) => key.to)).size };
};

/** @type {(title: string, keys: Key[], data: Data) => unknown} */
const chart = (title, keys, { bins, cap }) => {
  const { busiest, refused } = overflow(keys, bins);
  const column = PANEL / bins;
  const loads = loadsOf(keys, bins);
  const away = keys.filter(moves);
  const unit = Math.min(KEY, (FLOOR - 20) / Math.max(cap, ...loads));
  const bars = loadsOf(away, bins).map((guests, bin) => {
    const own = loads[bin] - guests;
    const x = column * bin + 2;
    return html`${box('fg-tint fg-blue', x, FLOOR - unit * own, column - 4, unit * own, 1)}
      ${box('fg-solid fg-amber', x, FLOOR - unit * loads[bin], column - 4, unit * guests, 1)}`;
  });
  const ways = refused.map(({ from, to }) => {
    if (from === null || to === null) return false;
    const span = column * (to - from);
    const depth = 4.5 * Math.sqrt(Math.abs(span));
    return line('fg-way fg-amber', `M${column * (from + 0.5)} ${FLOOR + 3}c0 ${depth} ${span} ${depth} ${span} 0`);
  });
  const top = FLOOR - unit * cap;
  return panel(
    {
      title,
      note: `${count(away.length, 'key')} passed on`,
      spoken: `Loads, clockwise: ${loads.join(', ')}`,
      height: FLOOR + 64,
    },
    html`${line('fg-faint', `M0 ${FLOOR}H${PANEL}`)}${bars}${line('fg-dashed', `M0 ${top}H${PANEL}`)}
      ${label('fg-end fg-bold', PANEL, top - 6, `cap ${cap}`)}
      ${label('fg-middle', column * (busiest + 0.5), top - 6, 'busiest')}${ways}`,
  );
};

/** @type {import('./figure.js').Design} */
export default {
  title: '200 keys in 20 bins, listed clockwise',
  controls: [
    {
      kind: 'slider',
      name: 'permille',
      label: 'Allowance ε',
      values: range(11).map((i) => 100 * i),
      start: 1000,
      text: (permille) => (permille / 1000).toFixed(1),
    },
  ],
  draw: (/** @type {Data} */ data) =>
    html`${chart('Walk clockwise', data.walk, data)}${chart('Jump at random', data.jump, data)}${legend({
      'keys with their owner': mark('square', 'fg-tint fg-blue'),
      'keys of another, full bin': mark('square', 'fg-solid fg-amber'),
      'where the busiest bin’s keys go': line('fg-amber', 'M-6-4c0 11 12 11 12 0'),
    })}`,
  say(/** @type {Data} */ { bins, cap, walk, jump }) {
    const { refused, takers } = overflow(walk, bins);
    const most = Math.max(...loadsOf(walk, bins), ...loadsOf(jump, bins));
    return html`${homeless([...walk, ...jump])} ${most > cap && verdict(false, `A bin has ${most} keys.`)}
      The cap is ${cap}. With the walk, the busiest bin passes ${count(refused.length, 'key')} on to
      <b>${count(takers, 'bin')}</b>. The jumps scatter its overflow over
      <b>${count(overflow(jump, bins).takers, 'bin')}</b>.`;
  },
};
