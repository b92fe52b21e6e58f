// Asks the server for the state again and again, and draws it.
import { create, find, setChildren, setText } from '/panel/dom.js';
import { drawProcesses, refreshOutput, stoppedProcess } from '/panel/cards.js';
import { repeat } from '/panel/server.js';
import { watchState } from '/panel/watch.js';
import { drawLeader } from './leader.js';
import { drawOrders } from './orders.js';
import { placeOf } from './processes.js';
import { drawPromises } from './promises.js';
import { drawSale } from './sale.js';
import { drawShows, refreshSeats } from './seats.js';

/** @typedef {import('./api.js').State} State */

/** @param {string} text in which backticks enclose the names of functions */
const withCode = (text) => text.split('`').map((part, at) => (at % 2 ? create('code', {}, part) : part));

/** @param {State} state */
function draw(state) {
  setText(find('#about'), state.about);
  drawShows(state.shows);
  drawOrders(state);
  drawSale(state);
  drawProcesses(state.processes, placeOf);
  drawLeader(state);
  drawPromises(state);
  find('#yours').hidden = !state.functions.length;
  setChildren(
    find('#functions'),
    state.functions.map((text) => create('li', {}, ...withCode(text))),
  );
}

/** @type {(last: State) => State} */
const stopped = (last) => ({
  ...last,
  isStopped: true,
  processes: last.processes.map(stoppedProcess),
  leader: null,
  orders: [],
  wallets: [],
  selling: false,
  findings: { ...last.findings, error: 'the shop has stopped' },
});

// Each part has its own loop, so that a paused shop delays only the seats.
watchState(draw, stopped, 300);
repeat(refreshSeats, 400);
repeat(refreshOutput, 500);
