// The top of the page: what has broken, the faults that were needed for it, and the chart of a failure under load.
/* global TraceRun */
import { html } from '/assets/live/html.js';

/** @typedef {import('./types.js').Story} Story */

/** @param {Story} story */
export const verdict = ({ head, verdict: broken }) => {
  const { replay, faults = [] } = head,
    isChanged = Boolean(replay?.without ?? replay?.from);
  const changes = [
    replay?.without && `without fault ${replay.without}`,
    replay?.from && `by hand after step ${replay.from}`,
  ];
  const stepButtons = broken?.steps
    .slice(-6)
    .map((it) => html`<button type="button" data-step="${it}">step ${it}</button> `);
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
    return html`<li>
      ${switchOff}
      <b>Fault ${i + 1}</b>, at ${TraceRun.brief(fault.t)}: ${fault.text}</li>`;
  });
  const faultList =
    faults.length > 0 &&
    html`<ol class="rp-faults" aria-label="The faults of this run" tabindex="0">${faultItems}</ol>`;
  return html`<div class="rp-verdict ${broken ? 'rp-broken' : 'rp-holds'}" tabindex="0">
    <p class="rp-title">${[head.lab, head.title, ...changes].filter(Boolean).join(' · ')}
      ${isChanged && html`<button type="button" data-do="back">Back to the failure</button>`}</p>
    <p class="rp-message">${message}</p>
    ${questions}</div>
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
