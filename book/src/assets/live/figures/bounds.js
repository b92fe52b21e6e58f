// Hash ring, stage 3: where the keys go that a full bin refuses.
/** @import {Key} from './parts.js' */
import { html } from '../html.js';
import { PANEL, box, count, homeless, label, legend, line, mark, moves, panel, range, verdict } from './parts.js';

/** @typedef {{bins: number, cap: number, walk: Key[], jump: Key[]}} Data */

const FLOOR = 170;
/** The height of one key. */
const KEY = 5;

/** @type {(keys: Key[], bins: number) => number[]} */
const loadsOf = (keys, bins) => range(bins).map((bin) => keys.filter((key) => key.to === bin).length);

/** @type {(keys: Key[], data: Data) => string} */
const fullBins = (keys, { bins, cap }) => count(loadsOf(keys, bins).filter((load) => load >= cap).length, 'bin');

/** @type {(title: string, keys: Key[], data: Data) => unknown} */
const chart = (title, keys, data) => {
  const { bins, cap } = data;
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
  const ways = away.map(({ from, to }) => {
    if (from === null || to === null) return false;
    const span = column * (to - from);
    const depth = 4.5 * Math.sqrt(Math.abs(span));
    return line('fg-way fg-amber', `M${column * (from + 0.5)} ${FLOOR + 3}c0 ${depth} ${span} ${depth} ${span} 0`);
  });
  const top = FLOOR - unit * cap;
  return panel(
    { title, note: `${fullBins(keys, data)} full`, spoken: `Loads, clockwise: ${loads.join(', ')}`, height: FLOOR + 64 },
    html`${line('fg-faint', `M0 ${FLOOR}H${PANEL}`)}${bars}${line('fg-dashed', `M0 ${top}H${PANEL}`)}
      ${label('fg-end fg-bold', PANEL, top - 6, `cap ${cap}`)}${ways}`,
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
      values: range(21).map((i) => 100 * i),
      start: 2000,
      text: (permille) => (permille / 1000).toFixed(1),
    },
  ],
  draw: (/** @type {Data} */ data) =>
    html`${chart('Walk clockwise', data.walk, data)}${chart('Jump at random', data.jump, data)}${legend({
      'keys with their owner': mark('square', 'fg-tint fg-blue'),
      'keys of another, full bin': mark('square', 'fg-solid fg-amber'),
      'their way': line('fg-amber', 'M-6-4c0 11 12 11 12 0'),
    })}`,
  say(/** @type {Data} */ data) {
    const { bins, cap, walk, jump } = data;
    const most = Math.max(...loadsOf(walk, bins), ...loadsOf(jump, bins));
    return html`${homeless([...walk, ...jump])} ${most > cap && verdict(false, `A bin has ${most} keys.`)}
      The cap is ${cap}. The walk fills <b>${fullBins(walk, data)}</b>, and takes
      ${count(walk.filter(moves).length, 'key')} from their owners. The jumps fill <b>${fullBins(jump, data)}</b>, and
      take ${jump.filter(moves).length}.`;
  },
};
