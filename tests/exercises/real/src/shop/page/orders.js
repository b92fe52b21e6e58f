// The Buy button, the outcomes of the orders that were placed with it, and the buyer's wallet.
import * as api from './api.js';
import { create, find, isOff, setChildren, setOff, setText } from '/panel/dom.js';
import { describeDown, WALLET_SERVERS } from './processes.js';
import { chosenSeat, chosenShow, seatName, title } from './seats.js';

const form = find('#order');
const button = find('#buy');
const typedName = () => /** @type {HTMLInputElement} */ (find('#buyer')).value.trim();

/** @type {api.State | undefined} */
let state;
/** Why the last press didn't place an order. It only applies to the form as it was at that press. */
let refusal = '';

/**
 * @param {api.Order} order
 * @param {api.Process[]} processes
 * @returns {string}
 */
function describe({ name, ticket, outcome }, processes) {
  const seat = `${seatName(ticket.seat)} for ${title(ticket.show)}`;
  switch (outcome.kind) {
    case 'unsent':
      return `We couldn't open ${name}'s wallet, so nothing was ordered. ${describeDown(processes, WALLET_SERVERS)}`;
    case 'sending':
      return `Ordering ${seat} …`;
    case 'open':
      return (
        `The outcome of ${name}'s order of ${seat} is not known. ${outcome.reason} ` +
        'Retry the seat to send the same order again.'
      );
    case 'listed':
      return `The order got no final answer, but the map shows that ${seat} is sold to ${name}.`;
    case 'sold':
      return `${outcome.shop} sold ${seat} to ${name}.`;
    case 'rejected':
      return `${outcome.shop} rejected ${name}'s order of ${seat}. ${outcome.reason}`;
  }
}

/** @param {api.State} state */
function drawOutcomes({ orders, processes }) {
  const lines = orders
    .filter((order) => order === orders.at(-1) || ['sending', 'open'].includes(order.outcome.kind))
    .map((order) => create('p', { 'data-outcome': order.outcome.kind }, describe(order, processes)));
  if (refusal) lines.push(create('p', { class: 'warning' }, refusal));
  setChildren(find('#bought'), lines);
}

/** @param {api.State} state */
function drawButton({ orders, isStopped = false }) {
  const show = chosenShow();
  const seat = chosenSeat();
  const kind = orders.findLast(
    ({ name, ticket }) => name === typedName() && ticket.show === show?.name && ticket.seat === seat,
  )?.outcome.kind;
  const isOwned = kind === 'sold' || kind === 'listed';

  if (seat < 0) setText(button, 'Buy a seat');
  else if (isOwned) setText(button, `${seatName(seat)} is yours`);
  else if (kind === 'open') setText(button, `Retry ${seatName(seat)}`);
  else setText(button, `Buy ${seatName(seat)} (${show?.price} coins)`);

  // Only the latest order's final outcome is shown, so another order would hide this one's.
  const isSending = orders.some(({ outcome }) => outcome.kind === 'sending');
  setOff(button, isStopped || isOwned || isSending);
}

/** @param {api.State} state */
function drawMoney({ wallets, findings }) {
  const coins = new Map(wallets).get(typedName());
  const wallet = coins === undefined ? '' : `${typedName()}'s wallet had ${coins} coins, and `;
  const text = `At the last check, ${wallet}the shop's revenue was ${findings.revenue} coins.`;
  setText(find('#money'), findings.promises.length ? text : '');
}

function redraw() {
  if (!state) return;
  drawOutcomes(state);
  drawButton(state);
  drawMoney(state);
}

/** @param {api.State} latest */
export function drawOrders(latest) {
  state = latest;
  redraw();
}

/** @returns {Promise<string>} why no order was placed, or an empty string */
async function buy() {
  const show = chosenShow();
  const seat = chosenSeat();
  if (!show || seat < 0) return 'Choose a seat first.';
  const result = await api.buy(typedName(), show.name, seat);
  return result.error ?? '';
}

form.addEventListener('submit', async (event) => {
  event.preventDefault();
  if (isOff(button)) return;
  refusal = await buy();
  redraw();
});
for (const type of ['input', 'change']) {
  form.addEventListener(type, () => {
    refusal = '';
    redraw();
  });
}
