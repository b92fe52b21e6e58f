// Keeps a page in step with its server. Everything that a page shows comes from the one state that this passes on.
import { create, find, setChildren } from './dom.js';
import { call, repeat } from './server.js';

/** @param {string[]} alerts */
const drawAlerts = (alerts) =>
  setChildren(
    find('#alerts'),
    alerts.map((text) => create('p', {}, text)),
  );

/**
 * @template {{ run: string, alerts: string[] }} State
 * @param {(state: State) => void} draw
 * @param {(last: State) => State} stopped returns what's still true once the server has stopped
 * @param {number} pause between two requests, in milliseconds
 */
export function watchState(draw, stopped, pause) {
  /** @type {State | undefined} */
  let last;
  let isReloading = false;

  async function refresh() {
    if (isReloading) return;
    /** @type {State | { error: string }} */
    const state = await call('state');
    if ('error' in state) {
      drawAlerts([state.error]);
      if (last) draw(stopped(last));
    } else if (last && last.run !== state.run) {
      // Another run has taken this port, and nothing on the page describes that run.
      isReloading = true;
      location.reload();
    } else {
      last = state;
      drawAlerts(state.alerts);
      draw(state);
    }
  }

  repeat(refresh, pause);
}
