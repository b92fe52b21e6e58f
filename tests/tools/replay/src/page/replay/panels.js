// Renders the side panels: the selected step with its full values, the source line behind it, the nodes' state after
// it, and the reader's choices once they've taken over the run.
/* global TraceRun */
import { html } from '/assets/live/html.js';
import { sentence } from './steps.js';

/** @typedef {import('./types.js').Selected} Selected */
/** @typedef {import('./types.js').Line} Line */
/** @typedef {import('./types.js').NodeState} NodeState */

/** A longer value is listed item by item. At twice this length, the list starts out collapsed. */
const MAX_INLINE_LENGTH = 160;

/**
 * Renders one line of a step, with a button that shows its source.
 * @param {Line} line
 * @param {string} location The `file:line` that the source panel is showing.
 */
const lineItem = (line, location) => {
  const sourceButton =
    line.at &&
    html`<button type="button" class="rp-at" data-at="${line.at}"
      aria-pressed="${String(line.at === location)}">${line.at.split('/').at(-1)}</button>`;
  const fullValue = !line.text.includes(line.whole) && html`<samp>${line.whole}</samp>`;
  return html`<li class="${line.is_unusual && 'rp-unusual'}">${sourceButton}
  ${sentence(line)}${fullValue}</li>`;
};

/**
 * @param {Selected} selected
 * @param {string} location The `file:line` that the source panel is showing.
 * @param {boolean} canTakeOver
 */
export const stepPanel = ({ step }, location, canTakeOver) => html`<h2>Step ${step.number}, at ${TraceRun.clock(step.t)}
  ${canTakeOver && html`<button type="button" data-do="take-over">Take over here</button>`}</h2>
  <ul>${[step.head, ...step.lines].map((line) => lineItem(line, location))}</ul>`;

/**
 * Renders a whole source file, with one line highlighted.
 * @param {Selected} selected
 * @param {string} location A `file:line`, or an empty string if the step has none.
 */
export const sourcePanel = ({ sources, version }, location) => {
  const [, file, lineNumber] = location.match(/^(.*):(\d+)$/) ?? [];
  if (!sources[file]) return html`<h2>Source</h2><p>This step has no line of code to show.</p>`;

  const lines = sources[file].split('\n').map((text, i) => {
    const isCurrent = i + 1 === Number(lineNumber);
    const isComment = text.trim().startsWith('//');
    return html`<div class="${isCurrent && 'rp-here'} ${isComment && 'rp-comment'}"><i>${i + 1}</i>${text}</div>`;
  });
  const age = version.edits && ', as it was before your last edit';
  return html`<h2>${location}${age}</h2><div class="rp-code">${lines}</div>`;
};

/**
 * @param {string} text
 * @param {string[]} items The parts of `text`, to list instead if it's too long.
 */
const inlineOrList = (text, items) => {
  if (text.length <= MAX_INLINE_LENGTH || !items.length) return text;

  const isOpen = text.length < 2 * MAX_INLINE_LENGTH;
  const rows = items.map((item) => html`<div>${item}</div>`);
  return html`<details ${isOpen && 'open'}><summary>${items.length} items</summary>${rows}</details>`;
};

/** @param {NodeState['fields'][number]} field */
const fieldEntry = ({ name, value, items, changes }) => {
  const highlights = changes.map((change) => html`<ins>${change.replace(`${name}: `, '')}</ins>`);
  const changeShowsValue = changes[0]?.endsWith(`→ ${value}`);
  return html`<dt>${name}</dt><dd>${highlights}${!changeShowsValue && inlineOrList(value, items)}</dd>`;
};

/**
 * Renders a node's fields, with the changed ones first, and then its timers.
 * @param {NodeState} node
 */
const nodeSection = ({ name, status, fields, timers }) => {
  const changedFirst = fields.toSorted((a, b) => Number(!a.changes.length) - Number(!b.changes.length));
  return html`<h3>${name} ${status && html`<span class="tp-is">${status}</span>`}</h3><dl>
    ${changedFirst.map(fieldEntry)}
    ${timers.length > 0 && html`<dt>timers</dt><dd>${inlineOrList(timers.join('; '), timers)}</dd>`}</dl>`;
};

/**
 * Renders every node that has something to show, starting with the step's own node.
 * @param {Selected} selected
 */
export const statePanel = ({ step, nodes }) => {
  const sections = nodes
    .filter((node) => node.fields.length || node.timers.length || node.status)
    .toSorted((a, b) => Number(b.id === step.node) - Number(a.id === step.node))
    .map(nodeSection);
  return html`<h2>State after step ${step.number}</h2>${sections}`;
};

/**
 * Groups the offers by what they act on, and numbers them from 1. Two messages can have the same description, so a
 * repeated verb starts a new group too.
 * @param {import('./types.js').Offer[]} offers
 */
const groupOffers = (offers) => {
  /** @type {{subject: string, numbers: Map<string, number>}[]} */
  const groups = [];
  for (const [i, { subject, deed }] of offers.entries()) {
    const last = groups.at(-1);
    if (last?.subject === subject && !last.numbers.has(deed)) last.numbers.set(deed, i + 1);
    else groups.push({ subject, numbers: new Map([[deed, i + 1]]) });
  }
  return groups;
};

/**
 * Renders a button for each thing that can happen next, grouped by what it acts on, such as a message.
 * @param {import('./types.js').Story} story
 */
export const offerPanel = ({ version, head: { offers = [], chosen = [] } }) => {
  // After an edit, a choice would run the new code, whose list can differ from this one.
  const disabled = version.edits && 'disabled';
  const subjects = groupOffers(offers).map(({ subject, numbers }) => {
    const buttons = [...numbers].map(
      ([deed, number]) => html`<button type="button" data-choice="${number}" ${disabled}>${deed}</button> `,
    );
    return html`<li>${subject}
    ${buttons}</li>`;
  });

  return html`<h2>${offers.length ? 'Choose what happens next' : 'The run has ended'}
  ${chosen.length > 0 && html`<button type="button" data-do="undo">Undo “${chosen.at(-1)?.deed}”</button>`}</h2>
  <ul>${subjects}</ul>`;
};
