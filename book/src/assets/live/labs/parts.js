// What the drawings of several labs are made of.
/** @import {Look, Node, Snapshot} from '../types.js' */
/** @import {Markup} from '../html.js' */
import { html } from '../html.js';
import { icon } from '../icons.js';

/** The number of entries that a row of a log shows. */
const WINDOW = 10;

/**
 * The timer whose text matches, for the ring of a disc.
 * @type {(node: Node, pattern: RegExp) => Look['ring']}
 */
export const timer = (node, pattern) => node.timers.find((one) => pattern.test(one.text));

/**
 * The colour of a name that ends with a letter or a digit. `client B` and `web-2` get the second.
 * @type {(name: string) => number}
 */
export const hueOfName = (name) =>
  /(^|\W)\w$/.test(name) ? [5, 3, 0, 2, 4, 1][(name.charCodeAt(name.length - 1) % 16) % 6] : 1;

/** @type {(text: unknown, hue?: number, kind?: string) => Markup} */
export const chip = (text, hue, kind = '') => {
  const colour = hue === undefined ? 'cl-grey' : `cl-hue${hue % 6}`;
  return html`<span class="cl-chip ${colour} ${kind}" data-key="${text}">${text}</span>`;
};

/** @type {(left: unknown, right: unknown) => Markup} */
export const line = (left, right) => html`<div class="cl-line"><span>${left}</span><span>${right}</span></div>`;

/** @type {(text: string) => Markup} */
export const nothing = (text) => html`<div class="cl-nothing">${text}</div>`;

/**
 * The last `most` of `rows`, and how many are left out.
 * @type {(rows: Markup[], most: number, empty: string) => Markup}
 */
export const some = (rows, most, empty) => {
  if (rows.length <= most) return rows.length ? html`${rows}` : nothing(empty);
  return html`${rows.slice(1 - most)}${nothing(`and ${rows.length - most + 1} more`)}`;
};

/**
 * A bar that is full at `set` and empty at `due`.
 * @type {(text: string, hue: number, time: {set: number, due: number}) => Markup}
 */
export const bar = (text, hue, { set, due }) =>
  html`<div class="cl-bar cl-hue${hue % 6}"><span>${text}</span><i data-set="${set}" data-due="${due}"></i></div>`;

/**
 * The newest requests of a node's callers, each with its answer.
 * @type {(node: Node, frame: Snapshot, most?: number) => Markup}
 */
export const calls = (node, frame, most = 1) =>
  html`${frame.calls
    .filter((call) => call.node === node.id)
    .slice(-most)
    .map((call) => {
      const [state, name] =
        call.answer !== null ? ['answered', 'check'] : call.gone ? ['gone', 'cross'] : ['open', 'fire'];
      const answer =
        call.answer !== null && html` → <b>${call.answer.replace(/^(the row is|answered by) | · [\d.]+$/, '')}</b>`;
      const text = html`<span>${call.text.replace(' · key', '')}${answer}${call.gone && ': no answer'}</span>`;
      const mark = state !== 'answered' && icon(name);
      return html`<div class="cl-call cl-${state}" data-key="${call.id}">${mark}${text}</div>`;
    })}`;

/** The newest request to any node, below the rows of a table. @type {(frame: Snapshot) => Markup} */
export const newestCall = (frame) => {
  const asked = frame.nodes.find((node) => node.id === frame.calls.at(-1)?.node);
  return html`<div class="cl-foot">${asked && calls(asked, frame)}</div>`;
};

/**
 * The first position of the logs' common window, so that equal positions stand below each other.
 * @type {(first: number, lastPositions: number[]) => number}
 */
export const windowStart = (first, lastPositions) => Math.max(first, Math.max(first, ...lastPositions) - WINDOW + 2);

/**
 * A log from position `start` on. An entry is filled once it is committed, and has the colour of its term. It shows its
 * `face`, or else its term.
 * @param {(position: number) => {term: number, text: string, face?: string} | 'compacted' | undefined} entryAt
 * @param {{start: number, uncommitted: number, unit: string, spoken: string}} log `uncommitted` is the first position
 *   that is not committed. `unit` is the lab's word for a term.
 */
export const logRow = (entryAt, { start, uncommitted, unit, spoken }) => {
  const cells = Array.from({ length: WINDOW }, (_, i) => {
    const position = start + i,
      entry = entryAt(position);
    if (!entry) return html`<i data-key="${position}"></i>`;
    if (entry === 'compacted') return html`<i data-key="${position} compacted" class="cl-compacted"></i>`;
    const classes = html`cl-entry cl-hue${entry.term % 6}${position < uncommitted && ' cl-committed'}`;
    return html`<i data-key="${position} ${entry.term}" class="${classes}"
 title="${entry.text}">${entry.face ?? entry.term}</i>`;
  });
  const entries = cells.flatMap((_, i) => {
    const entry = entryAt(start + i);
    if (!entry) return [];
    if (entry === 'compacted') return `entry ${start + i} is compacted`;
    return `entry ${start + i} ${entry.face ? `is order ${entry.face}` : `has ${unit} ${entry.term}`}`;
  });
  return html`<div class="cl-log" role="img" aria-label="Log: ${[...entries, spoken].join(', ')}"
 style="--mark:${Math.max(0, uncommitted - start)}"><b></b>${cells}</div>`;
};

/**
 * The positions below the rows of logs, and what the cells mean.
 * @type {(start: number, words: {position: string, filled: string, mark: string, more: string}) => Markup}
 */
export const logLegend = (start, words) => {
  const positions = Array.from({ length: WINDOW }, (_, i) => html`<span>${start + i}</span>`);
  const filled = html`<span><i class="cl-entry cl-hue1 cl-committed"></i>${words.filled}</span>`;
  const axis = html`<span>${words.position}</span><div class="cl-log">${positions}</div>`;
  return html`<div class="cl-axis" aria-hidden="true">${axis}</div>
<p class="cl-key">${filled}<span><i class="cl-entry cl-hue1"></i>not yet</span>
<span><b></b>${words.mark}</span><span>${words.more}</span></p>`;
};

/** @type {(value: unknown) => string} */
const inText = (value) => (typeof value === 'object' ? JSON.stringify(value).replace(/"/g, '') : String(value));

/** A node for which its lab has no drawing shows the first fields of its view. @type {(node: Node) => Look} */
export const plain = ({ view, role }) => {
  const fields = typeof view === 'object' ? Object.entries(view) : [['state', view]];
  return {
    icon: role === 'client' ? 'client' : 'server',
    body: html`${fields.slice(0, 3).map(([name, value]) => line(name.replace(/_/g, ' '), inText(value)))}`,
  };
};
