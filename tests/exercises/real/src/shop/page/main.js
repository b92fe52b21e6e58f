// Asks the server for the state again and again, and draws it.
import * as api from './api.js';
import { create, find, setChildren, setText } from './dom.js';
import { drawProcesses, refreshOutput } from './processes.js';
import { drawPromises } from './promises.js';
import { drawShows, refreshSeats } from './seats.js';

async function refreshState() {
  const state = await api.state();
  const alerts = 'error' in state ? [state.error] : state.panics;
  setChildren(find('#alerts'), alerts.map((text) => create('p', {}, text)));
  if ('error' in state) return;
  setText(find('#about'), state.about);
  drawShows(state.shows);
  drawProcesses(state.processes);
  drawPromises(state);
}

/**
 * Each part has its own loop, so that a paused shop delays only the seats.
 * @param {() => Promise<void>} refresh
 * @param {number} pause in milliseconds
 */
async function repeat(refresh, pause) {
  for (;;) {
    if (!document.hidden) await refresh();
    await new Promise((resume) => { setTimeout(resume, pause); });
  }
}

repeat(refreshState, 300);
repeat(refreshSeats, 400);
repeat(refreshOutput, 500);
