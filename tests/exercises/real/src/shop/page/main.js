// Asks the server for the state again and again, and draws it.
import * as api from './api.js';
import { create, find, setChildren, setText } from '/panel/dom.js';
import { drawProcesses, refreshOutput } from '/panel/cards.js';
import { repeat } from '/panel/server.js';
import { drawLeader } from './leader.js';
import { placeOf } from './processes.js';
import { drawPromises } from './promises.js';
import { drawShows, refreshSeats } from './seats.js';

/** @param {string} text in which backticks enclose the names of functions */
const withCode = (text) => text.split('`').map((part, at) => (at % 2 ? create('code', {}, part) : part));

async function refreshState() {
  const state = await api.state();
  const alerts = 'error' in state ? [state.error] : state.panics;
  setChildren(
    find('#alerts'),
    alerts.map((text) => create('p', {}, text)),
  );
  if ('error' in state) return;
  setText(find('#about'), state.about);
  drawShows(state.shows);
  drawProcesses(state.processes, placeOf);
  drawLeader(state);
  drawPromises(state);
  find('#yours').hidden = !state.functions.length;
  setChildren(
    find('#functions'),
    state.functions.map((text) => create('li', {}, ...withCode(text))),
  );
}

// Each part has its own loop, so that a paused shop delays only the seats.
repeat(refreshState, 300);
repeat(refreshSeats, 400);
repeat(refreshOutput, 500);
