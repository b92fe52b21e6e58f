// Message log, stage 1: what recovery keeps of a segment after a power cut, or with a flipped bit.
import { html } from '../html.js';
import { box, count, legend, line, mark, panel, range, verdict } from './parts.js';

/** @typedef {{length: number, kept: number, batches: number, refused: boolean}} Data */

const BATCHES = 3;
const BATCH = 152;
const COLUMNS = 38;
const ROW = 13;
/** The fields of a batch, each with its first byte. */
const FIELDS = Object.entries({
  'base offset': 0,
  length: 8,
  'leader epoch': 12,
  'magic byte': 16,
  checksum: 17,
  header: 21,
  records: 61,
});
const KINDS = {
  kept: 'fg-tint fg-green',
  'cut off': 'fg-solid fg-red',
  'left for an operator': 'fg-hollow fg-amber',
  'not written': 'fg-track',
};

/** @type {(byte: number, data: Data) => keyof typeof KINDS} */
const fate = (byte, { length, kept, refused }) => {
  if (byte < kept) return 'kept';
  if (byte >= length) return 'not written';
  return refused ? 'left for an operator' : 'cut off';
};

/** The middle of a byte's left edge. @type {(byte: number, column: number) => {x: number, y: number}} */
const place = (byte, column) => ({ x: column * (byte % COLUMNS), y: ROW * Math.floor((byte % BATCH) / COLUMNS) + 9 });

/** @type {(byte: number, data: Data, column: number) => unknown} */
const cell = (byte, data, column) => {
  const { x, y } = place(byte, column);
  const shape = box(KINDS[fate(byte, data)], x + 1, y - ROW / 2 + 1, column - 2, ROW - 2);
  return html`<g class="fg-byte" data-value="${byte}">${shape}</g>`;
};

/** @type {(byte: number, flip: boolean, column: number) => unknown} */
const pointer = (byte, flip, column) => {
  const { x, y } = place(byte, column);
  if (!flip) return line('fg-pointer fg-bolt', `M${x + 4} ${y - 14}l-11 16h6l-3 12 11-16h-6z`);
  return [mark('circle', 'fg-pointer', x + column / 2, y, 9), mark('cross', 'fg-pointer', x + column / 2, y, 3.5)];
};

/** @type {import('./figure.js').Design} */
export default {
  title: 'Which bytes does recovery keep?',
  controls: [
    { kind: 'slider', name: 'byte', label: 'At byte', values: range(BATCHES * BATCH + 1), start: 344 },
    { kind: 'choice', name: 'flip', label: 'What happens', text: (flip) => (flip ? 'a bit flips' : 'the power fails') },
  ],
  draw(/** @type {Data} */ data, { byte: chosen, flip }, width) {
    const column = width / COLUMNS;
    const panels = range(BATCHES).map((batch) => {
      const first = batch * BATCH;
      const cells = range(BATCH).map((i) => cell(first + i, data, column));
      const fates = range(BATCH).map((i) => fate(first + i, data));
      const note = [...new Set(fates)].map((one) => `${count(fates.filter((it) => it === one).length, 'byte')} ${one}`);
      return panel(
        {
          title: `Batch ${batch + 1}`,
          note: note.join(', '),
          spoken: `Bytes ${first} to ${first + BATCH - 1}`,
          width,
          height: 4 * ROW + 4,
        },
        html`${cells}${Math.floor(chosen / BATCH) === batch && pointer(chosen, flip, column)}`,
      );
    });
    const samples = Object.entries(KINDS).map(([text, kind]) => [text, mark('square', kind)]);
    return html`${panels}${legend(Object.fromEntries(samples))}`;
  },
  say(/** @type {Data} */ { length, kept, batches, refused }, { byte, flip }) {
    const isFlipped = flip && byte < length;
    const field = FIELDS.findLast(([, first]) => first <= byte % BATCH)?.[0];
    const cause = isFlipped
      ? `A bit flips in the ${field} of batch ${Math.floor(byte / BATCH) + 1}.`
      : `The disk has ${count(length, 'byte')}.`;
    if (refused) return html`${cause} ${verdict(false, 'Recovery reports damage, and the broker refuses the log.')}`;
    const cut = kept < length ? count(length - kept, 'byte') : 'nothing';
    return html`${cause} <b>Recovery keeps ${count(batches, 'batch', 'batches')}, and cuts off ${cut}.</b>
      ${isFlipped && (kept > byte ? 'It has not noticed the flip.' : 'It takes the flip for a torn write.')}
      ${isFlipped && field === 'leader epoch' && 'The checksum does not cover this field.'}`;
  },
};
