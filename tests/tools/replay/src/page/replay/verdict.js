// Renders the top of the page: the violation, the steps to look at, the faults, and the chart for a failure under load.
// `replay.js` handles the buttons, based on their `data-` attributes.
/* global TraceRun */
import { html } from '/assets/live/html.js';

/** @typedef {import('./types.js').Story} Story */

/** If the violation names more operations than this, only the last ones get a button. */
const MAX_STEP_BUTTONS = 6;
const CHART_HUES = 4;

/** @param {number} number */
const stepButton = (number) => html`<button type="button" data-step="${number}">step ${number}</button> `;

/** @param {Story['opening']} opening */
const lookAt = ({ look_at: pointers, advice }) => {
  const items = pointers.map(
    ({ number, text, place }) => html`<li>${stepButton(number)}<span>${text} <i>${place}</i></span></li>`,
  );
  const list = items.length > 0 && html`<div class="rp-look"><b>Look at</b><ol>${items}</ol></div>`;
  return html`${list}${advice !== null && html`<p>${advice}</p>`}`;
};

/**
 * Returns the run's title, including the test's name and how the reader has changed the run.
 * @param {Story['head']} head
 */
const fullTitle = ({ lab, title, test, replay }) => {
  // The faults that remain are numbered from 1 again.
  const without = replay?.without && `without the original run's fault ${replay.without}`;
  const takeover = replay?.from && `by hand after step ${replay.from}`;
  return [lab, title, test, without, takeover].filter(Boolean).join(' · ');
};

/** @param {Story} story */
const resultMessage = ({ head, verdict: violation }) => {
  if (head.is_path_stuck) {
    return html`<b>Your code can't follow this path to its end</b> The bug may still be there.`;
  }
  // A run that still offers choices hasn't ended yet.
  if (!violation) return html`<b>${head.offers ? 'No promise is broken so far' : 'This run passes'}</b>`;

  const buttons = violation.steps.slice(-MAX_STEP_BUTTONS).map(stepButton);
  return html`<b>${violation.invariant}</b> ${violation.message} ${buttons}`;
};

/** @param {Story} story */
const resultClass = ({ head, verdict: violation }) => {
  if (violation) return 'rp-broken';
  return head.is_path_stuck ? 'rp-stuck' : 'rp-holds';
};

/** @param {number} fault The fault's number, counting from 1. */
const switchOffButton = (fault) =>
  html`<button type="button" data-without="${fault}" aria-label="Switch off fault ${fault}">Switch off</button>`;

/**
 * @param {Story} story
 * @param {boolean} canSwitchOff
 */
const faultList = ({ head: { faults = [] }, opening }, canSwitchOff) => {
  if (faults.length === 0) return null;

  const items = faults.map((fault, i) => {
    const { step } = opening.faults[i];
    return html`<li>
      ${canSwitchOff && switchOffButton(i + 1)}${step !== null && stepButton(step)}
      <b>Fault ${i + 1}</b>, at ${TraceRun.brief(fault.t)}: ${fault.text}</li>`;
  });
  return html`<ol class="rp-faults" aria-label="The faults of this run" tabindex="0">${items}</ol>`;
};

/**
 * Renders the box with the run's result, and the list of faults.
 * @param {Story} story
 */
export const verdict = (story) => {
  const { replay, seed } = story.head;
  const isChanged = Boolean(replay?.without ?? replay?.from);
  // A scripted run has no seed, and its faults are part of the test.
  const canSwitchOff = Boolean(replay && story.verdict) && !isChanged && seed !== null;
  const brokenRule = story.verdict?.broken_rule ?? null;
  const questions = replay?.questions ?? [];
  const askYourself = questions.length > 0 && html`<p class="rp-questions">Ask yourself: ${questions.join(' ')}</p>`;

  return html`<div class="rp-verdict ${resultClass(story)}" tabindex="0">
    <p class="rp-title">${fullTitle(story.head)}
      ${isChanged && html`<button type="button" data-do="back">Back to the failure</button>`}</p>
    ${brokenRule !== null && html`<p class="rp-message"><b>${brokenRule}</b></p>`}
    <p class="rp-message">${resultMessage(story)}</p>
    ${lookAt(story.opening)}${askYourself}</div>
    ${faultList(story, canSwitchOff)}`;
};

/**
 * Renders the chart as a table whose cells are bars. The rows in a group share a scale and a color.
 * @param {import('./types.js').Chart} chart
 */
export const chart = ({ period_ms: periodMs, series }) => {
  const headings = series[0].values.map((_, i) => html`<th scope="col">${i * periodMs} ms</th>`);
  const groups = [...new Set(series.map((row) => row.group))];

  const rows = series.map(({ group, name, values }) => {
    const max = Math.max(1, ...series.filter((row) => row.group === group).flatMap((row) => row.values));
    const cells = values.map((value) => html`<td style="--bar: ${(100 * value) / max}%">${value || ''}</td>`);
    return html`<tr class="tp-hue${groups.indexOf(group) % CHART_HUES}"><th scope="row">${group}: <b>${name}</b></th>
      ${cells}</tr>`;
  });
  return html`<table><thead><tr><th scope="col">from</th>${headings}</tr></thead>
  <tbody>${rows}</tbody></table>`;
};
