// The store's leader: which member it is, and the button that kills it.
import * as api from './api.js';
import { find, isOff, setOff, setText } from '/panel/dom.js';
import { STORES } from './processes.js';

const button = find('#kill-leader');

/** @type {number | undefined} The term of the first leader that this page has seen. */
let firstTerm;

/** @param {api.Process} process one that isn't running */
function remedy({ name, state }) {
  if (state === 'starting') return `Wait for ${name}`;
  return `${state === 'paused' ? 'Resume' : 'Restart'} ${name}`;
}

/** @param {api.State} state */
function describe({ leader, processes, isStopped }) {
  if (isStopped) return 'The store has stopped.';
  const members = processes.filter(({ name }) => STORES.includes(name));
  const down = members.filter(({ state }) => state !== 'running');
  if (down.length > 1) {
    const remedies = down.map((member) => remedy(member).toLowerCase()).join(', ');
    const needed = down.length === members.length ? 'two' : 'one';
    return `The store has no majority, so the shop cannot sell. Do ${needed} of these: ${remedies}.`;
  }
  if (!leader) return 'The store has no leader. The shop cannot sell until a member wins an election.';
  const sentences = [];
  if (leader.term === firstTerm) {
    sentences.push(`The Raft leader is ${leader.name}, in term ${leader.term}.`);
  } else {
    sentences.push(`The new leader is ${leader.name}, in term ${leader.term}.`);
    if (members[0].mine) sentences.push('Your own voting code (tasks 1.4 to 1.6) elected it.');
  }
  if (down.length) sentences.push(`${remedy(down[0])}, and it catches up.`);
  return sentences.join(' ');
}

/** @param {api.State} state */
export function drawLeader(state) {
  firstTerm ??= state.leader?.term;
  setText(find('#leader'), describe(state));
  setOff(button, !state.leader);
  button.dataset.leader = state.leader?.name ?? '';
  for (const name of STORES) find(`[data-name="${name}"]`).classList.toggle('leads', name === state.leader?.name);
}

button.addEventListener('click', async () => {
  const name = button.dataset.leader;
  if (!name || isOff(button)) return;
  setOff(button, true);
  const result = await api.kill(name);
  setText(find('#acted'), result.error ?? `${name} was killed.`);
});
