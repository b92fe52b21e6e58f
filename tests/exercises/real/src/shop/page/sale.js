// The flash sale, what became of its buyers, and the counts of all orders.
import * as api from './api.js';
import { create, find, isOff, setChildren, setOff, setText } from '/panel/dom.js';
import { chosenShow } from './seats.js';

const button = find('#sale');

/** @type {[api.Fate, string][]} */
const FATES = [
  ['confirmed', 'got a seat'],
  ['failed', 'got rejected'],
  ['open', 'gave up without a final answer'],
  ['no_wallet', "couldn't get a wallet"],
  ['left', 'left the line because no orders were finishing'],
  ['waiting', 'still waiting'],
];

/** @param {api.Sale} sale */
function describe(sale) {
  const crowd = Object.values(sale).reduce((sum, count) => sum + count, 0);
  const parts = FATES.filter(([fate]) => sale[fate]).map(([fate, text]) => `${sale[fate]} ${text}`);
  return `The sale's ${crowd} buyers: ${parts.join(', ')}.`;
}

/** @param {api.State} state */
export function drawSale({ sale, tally, isStopped = false }) {
  const isOn = Boolean(sale?.waiting);
  setOff(button, isOn || isStopped);
  setText(button, isOn ? 'The sale is on …' : 'Start a flash sale');
  setText(find('#crowd'), sale ? describe(sale) : '');

  const counts = { confirmed: tally.done, failed: tally.failed, open: tally.open, '“busy”': tally.busy };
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
