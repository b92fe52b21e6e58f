// One card for each process, with the buttons that kill, pause and restart it.
import * as api from './api.js';
import { find, isOff, setOff, setText } from './dom.js';

/** @type {Record<string, [string, string]>} The program of each process, and its job. */
const JOBS = {
  balance: ['proxy', 'a hash ring of the registered shops'],
  store: ['raft-server', 'seats and orders'],
  ledger: ['tx-server', 'two-phase commit'],
  'bank-buyers': ['bank-server', 'wallets, points'],
  'bank-shop': ['bank-server', 'revenue'],
  locks: ['lock-server', 'leases'],
  log: ['log-server', 'published sales'],
  cache: ['cache-server', 'the seat map'],
  registry: ['ring-server', 'the live shops'],
};
/** @type {Record<string, string>} */
const DONE = { kill: 'was killed', pause: 'is paused', resume: 'runs again', restart: 'was restarted' };

/** @type {Map<string, HTMLElement>} */
const cards = new Map();

/** @param {api.Process} process */
function addCard({ name, mine }) {
  const template = /** @type {HTMLTemplateElement} */ (find('#process'));
  const card = find('li', document.importNode(template.content, true));
  const [program, job] = JOBS[name] ?? ['shop', 'takes any request'];
  card.dataset.name = name;
  setText(find('h3', card), name);
  setText(find('.job', card), `${mine ? 'your ' : ''}${program} · ${job}`);
  for (const button of card.querySelectorAll('button')) button.addEventListener('click', () => act(name, button));
  find(name === 'balance' ? '#front' : name in JOBS ? '#services' : '#shops').append(card);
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
  const result = await api.act(name, action);
  setText(find('#acted'), 'error' in result ? result.error : `${name} ${DONE[action]}.`);
}

/** @param {api.Process[]} processes */
export function drawProcesses(processes) {
  for (const process of processes) {
    const card = cards.get(process.name) ?? addCard(process);
    const [kill, pause, restart] = card.querySelectorAll('button');
    card.dataset.state = process.state;
    card.title = process.pid ? `process ${process.pid}, port ${process.port}` : '';
    setText(find('.state', card), process.state);
    pause.value = process.state === 'paused' ? 'resume' : 'pause';
    setText(pause, process.state === 'paused' ? 'Resume' : 'Pause');
    for (const button of [kill, pause]) setOff(button, !process.pid);
    for (const button of [kill, pause, restart]) button.setAttribute('aria-label', `${button.textContent} ${process.name}`);
  }
}

export async function refreshOutput() {
  if (!find('#output').hasAttribute('open')) return;
  const output = await api.output();
  if ('text' in output) setText(find('#output pre'), output.text);
}
