// The top of the page: what has broken, where to look, the faults, and the chart of a failure under load.
/* global TraceRun */
import { html } from '/assets/live/html.js';

/** @typedef {import('./types.js').Story} Story */

/** @param {number} number */
const stepButton = (number) => html`<button type="button" data-step="${number}">step ${number}</button> `;

/** @param {Story['opening']} opening */
const lookAt = ({ look_at: pointers, advice }) => {
  const items = pointers.map((it) => html`<li>${stepButton(it.number)}<span>${it.text} <i>${it.place}</i></span></li>`);
  const list = items.length > 0 && html`<div class="rp-look"><b>Look at</b><ol>${items}</ol></div>`;
  return html`${list}${advice !== null && html`<p>${advice}</p>`}`;
};

/** @param {Story} story */
export const verdict = ({ head, opening, verdict: broken }) => {
  const { replay, faults = [] } = head,
    isChanged = Boolean(replay?.without ?? replay?.from);
  const changes = [
    replay?.without && `without fault ${replay.without}`,
    replay?.from && `by hand after step ${replay.from}`,
  ];
  const stepButtons = broken?.steps.slice(-6).map(stepButton);
  const message = broken
    ? html`<b>${broken.invariant}</b> ${broken.message} ${stepButtons}`
    : html`<b>${head.offers ? 'No promise is broken so far' : 'This run passes'}</b>`;
  const questions =
    Boolean(replay?.questions.length) && html`<p class="rp-questions">Ask yourself: ${replay?.questions.join(' ')}</p>`;
  const faultItems = faults.map((fault, i) => {
    const switchOff =
      replay &&
      broken &&
      !isChanged &&
      head.seed !== null &&
      html`<button type="button" data-without="${i + 1}" aria-label="Switch off fault ${i + 1}">Switch off</button>`;
    const { step } = opening.faults[i];
    return html`<li>
      ${switchOff}${step !== null && stepButton(step)}
      <b>Fault ${i + 1}</b>, at ${TraceRun.brief(fault.t)}: ${fault.text}</li>`;
  });
  const faultList =
    faults.length > 0 &&
    html`<ol class="rp-faults" aria-label="The faults of this run" tabindex="0">${faultItems}</ol>`;
  return html`<div class="rp-verdict ${broken ? 'rp-broken' : 'rp-holds'}" tabindex="0">
    <p class="rp-title">${[head.lab, head.title, ...changes].filter(Boolean).join(' · ')}
      ${isChanged && html`<button type="button" data-do="back">Back to the failure</button>`}</p>
    <p class="rp-message">${message}</p>
    ${lookAt(opening)}${questions}</div>
    ${faultList}`;
};

/** A table whose cells are bars. The rows of one group have one scale. @param {import('./types.js').Chart} chart */
export const chart = ({ period_ms: period, series }) => {
  const periods = series[0].values.map((_, i) => html`<th scope="col">${i * period} ms</th>`);
  return html`<table><thead><tr><th scope="col">from</th>${periods}</tr></thead>
  <tbody>${series.map((row) => {
    const most = Math.max(1, ...series.filter((it) => it.group === row.group).flatMap((it) => it.values));
    const hue = [...new Set(series.map((it) => it.group))].indexOf(row.group) % 4;
    return html`<tr class="tp-hue${hue}"><th scope="row">${row.group}: <b>${row.name}</b></th>
      ${row.values.map((it) => html`<td style="--bar: ${(100 * it) / most}%">${it || ''}</td>`)}</tr>`;
  })}</tbody></table>`;
};
