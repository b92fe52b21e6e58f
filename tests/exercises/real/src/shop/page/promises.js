// The promises, and how current their checks are.
import { promiseRow } from '/panel/cards.js';
import { find, setChildren, setText } from '/panel/dom.js';
import { AUDITED_SERVERS, describeDown } from './processes.js';

/**
 * @param {import('./api.js').Verdict} promise
 * @param {boolean} settled
 */
function statusOf({ verdict, checked, counts, breaches }, settled) {
  const count = `${counts} checked: ${checked}`;
  return {
    off: 'not checked',
    unchecked: settled ? 'nothing to check yet' : 'waiting for a check',
    kept: `${settled ? 'kept' : 'kept so far'} · ${count}`,
    overdue: `${breaches} overdue${settled ? '' : ' when the shop was last idle'} · ${count}`,
    broken: `${breaches} broken · ${count}`,
  }[verdict];
}

/** @param {import('./api.js').State} state */
function describeChecks({ findings, processes, isStopped }) {
  if (findings.error) {
    const down = isStopped ? '' : describeDown(processes, AUDITED_SERVERS);
    return `These results are out of date, because ${findings.error}. ${down}`;
  }
  return findings.settled
    ? 'The shop is idle, so we also check that it has caught up.'
    : 'After six seconds with no orders and no process killed or paused, we check that the shop has caught up.';
}

/** @param {import('./api.js').State} state */
export function drawPromises(state) {
  const { promises, settled, error } = state.findings;
  const isStale = error !== null;
  setChildren(
    find('#promises'),
    promises.map((promise) => promiseRow(promise, statusOf(promise, settled), isStale)),
  );
  find('#audit').classList.toggle('warning', isStale);
  setText(find('#audit'), describeChecks(state));
}
