// Renders the list of steps, in the same words as the terminal. Each row is a button that selects its step or expands
// its fold. `replay.js` handles the clicks, and lines up the diagram with the `.rp-row` elements.
/* global TraceRun */
import { html } from '/assets/live/html.js';
import { lastStepBefore } from './diagram.js';

/** @typedef {import('./types.js').Story} Story */
/** @typedef {import('./types.js').Step} Step */
/** @typedef {import('/assets/live/html.js').Markup} Markup */

/** The kinds of effect that are listed even if the reader hasn't asked for every effect. */
const ALWAYS_SHOWN = ['ret', 'print', 'note'];

/**
 * Renders a line of a step, with its message, request, response or timer in bold.
 * @param {import('./types.js').Line} line
 */
export const sentence = ({ text, lead, value }) =>
  value ? html`${lead}<b>${value}</b>${text.slice(lead.length + value.length)}` : html`${text}`;

/**
 * Renders the notice that goes before step `number`, if that's where this run diverges from the earlier one.
 * @param {Story} story
 * @param {number} number
 */
const partingNotice = ({ parting }, number) => {
  if (parting?.number !== number) return null;
  if (!parting.other) return html`<div class="rp-parting">The earlier run ended here.</div>`;

  const { head, changes, lines } = parting.other;
  const earlier = [head.text, ...changes, ...lines.map((line) => line.text)].join('; ');
  return html`<div class="rp-parting">The two runs diverge here. In the earlier one: ${earlier}</div>`;
};

/** @param {import('./types.js').Fold} fold */
const foldRow = ({ from, to, text }) => html`<button type="button" class="rp-row rp-fold" tabindex="-1"
      data-from="${from}" data-to="${to}">⋮ ${text}</button>`;

/** @type {(step: Step, isDetailed: boolean) => Markup[]} */
const changeLines = ({ changes }, isDetailed) => {
  const shown = isDetailed ? changes : changes.slice(0, 1);
  const hidden = changes.length - shown.length;
  const suffix = hidden > 0 && ` (and ${hidden} more)`;
  return shown.map((change) => html`<span class="rp-below rp-change">${change}${suffix}</span>`);
};

/** @type {(step: Step, isDetailed: boolean) => Markup[]} */
const effectLines = ({ head, lines }, isDetailed) => {
  // If the trace doesn't have a step's trigger, its effects are all there is to show.
  const hasNoTrigger = head.kind === 'send';
  return lines
    .filter((line) => isDetailed || hasNoTrigger || line.is_unusual || ALWAYS_SHOWN.includes(line.kind))
    .map((line) => html`<span class="rp-below ${line.is_unusual && 'rp-unusual'}">${sentence(line)}</span>`);
};

/** @type {(story: Story, step: Step, selected: Step | undefined, isDetailed: boolean) => Markup} */
const stepRow = (story, step, selected, isDetailed) => {
  const { number, node, head } = step;
  const isSelected = number === selected?.number;
  const isPointedTo = story.opening.look_at.some((pointer) => pointer.number === number);
  const isNamed = isPointedTo || story.verdict?.steps.includes(number);
  const isPast = number <= lastStepBefore(story, selected, node);
  const trigger = sentence({ ...head, text: head.text.replace(head.aside, '') });

  return html`${partingNotice(story, number)}<button type="button" data-step="${number}"
    tabindex="${isSelected ? 0 : -1}" aria-current="${String(isSelected)}"
    class="rp-row ${node === null && 'rp-links'} ${isNamed && 'rp-named'} ${isPast && 'rp-past'}">
    <span class="rp-when">#${number} <i>${TraceRun.brief(step.t)}</i></span>
    <span class="${head.is_unusual && 'rp-unusual'}">${trigger}</span>
    ${changeLines(step, isDetailed)}
    ${effectLines(step, isDetailed)}</button>`;
};

/**
 * Renders all of the story's rows, followed by the violation.
 * @param {Story} story
 * @param {Step | undefined} selected
 * @param {boolean} isDetailed Show every change and effect, not only the first change and the notable effects.
 */
export const steps = (story, selected, isDetailed) => {
  const { verdict } = story;
  const rows = story.rows.map((row) => (row.row === 'fold' ? foldRow(row) : stepRow(story, row, selected, isDetailed)));
  const violation =
    verdict && html`<div class="rp-end">✕ The run fails at ${TraceRun.brief(verdict.t)}: ${verdict.invariant}</div>`;
  return html`${rows}${partingNotice(story, story.length + 1)}${violation}`;
};
