// The flash sale, the buyers' counts, and the promises.
import * as api from './api.js';
import { promiseRow } from '/panel/cards.js';
import { create, find, isOff, setChildren, setOff, setText } from '/panel/dom.js';
import { chosenShow } from './seats.js';

const sale = find('#sale');

/** @param {api.Verdict} promise */
function row({ sentence, verdict, checked, counts, breaches, reasons }) {
  const count =
    verdict === 'unchecked'
      ? 'not checked yet'
      : `${breaches ? `${breaches} ` : ''}${verdict} · ${counts} checked: ${checked}`;
  return promiseRow({ sentence, verdict, reasons }, count);
}

/** @param {api.State} state */
export function drawPromises({ findings, tally, selling }) {
  setOff(sale, selling);
  setText(sale, selling ? 'The sale is on …' : 'Start a flash sale');
  const counts = { confirmed: tally.done, failed: tally.failed, open: tally.open, '“busy”': tally.busy };
  setChildren(
    find('#tally'),
    Object.entries(counts).map(([name, count]) =>
      create('div', {}, create('dt', {}, name), create('dd', {}, String(count))),
    ),
  );
  setChildren(find('#promises'), findings.promises.map(row));
  const note = find('#audit');
  note.classList.toggle('warning', findings.error !== null);
  if (findings.error) setText(note, `The counts are out of date: ${findings.error}.`);
  else
    setText(
      note,
      findings.settled
        ? 'The shop is idle, so we also check that it has caught up.'
        : 'After six seconds with no orders and no process killed or paused, we check that the shop has caught up.',
    );
}

sale.addEventListener('click', () => {
  const show = chosenShow();
  if (!show || isOff(sale)) return;
  setOff(sale, true);
  api.startSale(show.name);
});
