// The flash sale, and the counts of all orders.
import * as api from './api.js';
import { create, find, isOff, setChildren, setOff, setText } from '/panel/dom.js';
import { chosenShow } from './seats.js';

const button = find('#sale');

/** @param {api.State} state */
export function drawSale({ selling, tally, isStopped = false }) {
  setOff(button, selling || isStopped);
  setText(button, selling ? 'The sale is on …' : 'Start a flash sale');

  const counts = {
    confirmed: tally.done,
    failed: tally.failed,
    open: tally.open,
    left: tally.left,
    '“busy”': tally.busy,
  };
  setChildren(
    find('#tally'),
    Object.entries(counts).map(([name, count]) =>
      create('div', {}, create('dt', {}, name), create('dd', {}, String(count))),
    ),
  );
}

button.addEventListener('click', async () => {
  const show = chosenShow();
  if (!show || isOff(button)) return;
  setOff(button, true);
  const { error } = await api.startSale(show.name);
  if (error) setText(find('#acted'), `No new sale was started. ${error}`);
});
