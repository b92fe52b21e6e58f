// One card for each process, with the buttons that kill, pause and restart it, and one row for each promise.
import { create, find, isOff, setOff, setText } from './dom.js';
import { call } from './server.js';

/** @typedef {{ name: string, port: number, state: string, pid: number | null }} Process */
/** @typedef {{ list: string, job: string, leads?: boolean }} Place `list` is a selector. */

/** @type {Record<string, string>} */
const DONE = { kill: 'was killed', pause: 'was paused', resume: 'was resumed', restart: 'was restarted' };

/** @type {Map<string, HTMLElement>} */
const cards = new Map();

/** @param {string} name @param {string} list */
function addCard(name, list) {
  const buttons = ['Kill', 'Pause', 'Restart'].map((text) =>
    create('button', { type: 'button', value: text.toLowerCase() }, text),
  );
  const card = create(
    'li',
    { class: 'process', 'data-name': name },
    create('h3', {}, name),
    create('span', { class: 'state' }),
    create('p', { class: 'job' }),
    create('div', { class: 'actions' }, ...buttons),
  );
  for (const button of buttons) button.addEventListener('click', () => act(name, button));
  find(list).append(card);
  cards.set(name, card);
  return card;
}

/**
 * @param {string} name
 * @param {HTMLButtonElement} button
 */
async function act(name, button) {
  if (isOff(button)) return;
  const action = button.value;
  const result = await call('act', { name, action });
  setText(find('#acted'), 'error' in result ? result.error : `${name} ${DONE[action]}.`);
}

/**
 * Returns a process as it is once the page's server has stopped, which takes all the processes with it.
 * @template {Process} P
 * @param {P} process
 */
export const stoppedProcess = (process) => ({ ...process, state: /** @type {const} */ ('stopped'), pid: null });

/** @template {Process} P @param {P[]} processes @param {(process: P) => Place} placeOf */
export function drawProcesses(processes, placeOf) {
  for (const process of processes) {
    const { list, job, leads = false } = placeOf(process);
    const card = cards.get(process.name) ?? addCard(process.name, list);
    setText(find('.job', card), job);
    find('.job', card).classList.toggle('leader', leads);
    const [kill, pause, restart] = card.querySelectorAll('button');
    card.dataset.state = process.state;
    card.title = process.pid ? `process ${process.pid}, port ${process.port}` : '';
    setText(find('.state', card), process.state);
    pause.value = process.state === 'paused' ? 'resume' : 'pause';
    setText(pause, process.state === 'paused' ? 'Resume' : 'Pause');
    for (const button of [kill, pause]) setOff(button, !process.pid);
    setOff(restart, process.state === 'stopped');
    for (const button of [kill, pause, restart])
      button.setAttribute('aria-label', `${button.textContent} ${process.name}`);
  }
}

export async function refreshOutput() {
  if (!find('#output').hasAttribute('open')) return;
  const output = await call('output');
  if ('text' in output) setText(find('#output pre'), output.text);
}

/**
 * @param {{ sentence: string, verdict: string, reasons: string[] }} promise
 * @param {string} status
 * @param {boolean} isStale whether the checks have stopped. A broken promise stays broken anyway.
 */
export function promiseRow({ sentence, verdict, reasons }, status, isStale) {
  const isOutOfDate = isStale && ['kept', 'late', 'overdue'].includes(verdict);
  return create(
    'li',
    { 'data-verdict': isOutOfDate ? 'stale' : verdict },
    create('b', {}, sentence),
    create('span', {}, isOutOfDate ? `out of date (was: ${status})` : status),
    ...reasons.map((reason) => create('p', {}, reason)),
  );
}
