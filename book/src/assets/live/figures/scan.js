// Cache, stage 3: what a scan leaves of the popular items, under three policies.
import { html } from '../html.js';
import { box, count, label, legend, mark, panel, range, verdict } from './parts.js';

/** @typedef {{popular: string[], policies: {name: string, items: string[]}[]}} Data `items` are by slot. */

const KINDS = { popular: 'fg-solid fg-violet', unread: 'fg-hollow', scanned: 'fg-tint fg-amber' };

/** @type {(items: string[], popular: string[]) => number} */
const kept = (items, popular) => popular.filter((item) => items.includes(item)).length;

/** @type {import('./figure.js').Design} */
export default {
  title: 'One scan, three caches',
  controls: [
    { kind: 'slider', name: 'length', label: 'Items scanned', values: range(21), play: 'Start the scan' },
    { kind: 'switch', name: 'twice', label: 'Read each one twice' },
  ],
  draw(/** @type {Data} */ { popular, policies }, { length }, width) {
    const panels = policies.map(({ name, items }) => {
      const column = width / items.length;
      const tiles = items.map((item, slot) => {
        const kind = popular.includes(item) ? 'popular' : Number(item) ? 'scanned' : 'unread';
        const middle = column * (slot + 0.5);
        return html`<g><g class="fg-tile" data-key="${item}">
          ${box(KINDS[kind], middle - column * 0.44, 2, column * 0.88, 36, 7)}${label('fg-inside', middle, 25, item)}
          ${Number(item) === length && mark('triangle', 'fg-solid', middle, 47, 4)}</g></g>`;
      });
      const left = kept(items, popular);
      const note = verdict(left === popular.length, `${left} of ${popular.length} popular items`);
      return panel({ title: name, note, spoken: `It holds ${items.join(', ')}`, width, height: 52 }, tiles);
    });
    return html`${panels}${legend({
      'popular: read three times': mark('square', KINDS.popular),
      'never read': mark('square', KINDS.unread),
      'from the scan': mark('square', KINDS.scanned),
      newest: mark('triangle', 'fg-solid', 0, 0, 4),
    })}`;
  },
  say(/** @type {Data} */ { popular, policies }, { length }) {
    if (!length) return html`The caches are full, so each item of the scan must replace another one.`;
    const counts = policies.map(({ name, items }) => `${name} ${kept(items, popular)}`);
    return html`After a scan of ${count(length, 'item')}, the caches still have this many popular items:
      <b>${counts.join(', ')}</b>.`;
  },
};
