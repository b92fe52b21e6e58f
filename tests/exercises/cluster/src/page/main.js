// Asks `page.rs` for the state again and again, and draws it.
import { drawProcesses, promiseRow, refreshOutput, stoppedProcess } from '/panel/cards.js';
import { create, find, setChildren, setOff, setText } from '/panel/dom.js';
import { call, repeat } from '/panel/server.js';
import { watchState } from '/panel/watch.js';
import { drawClients } from './clients.js';

/**
 * @typedef {{ name: string, sentence: string, needs_rest: boolean, verdict: string, status: string,
 *   reasons: string[] }} Row
 */
/**
 * @typedef {object} State
 * @property {import('./clients.js').About} about
 * @property {import('./clients.js').Seat[]} seats
 * @property {string} run
 * @property {string} whose
 * @property {string[]} alerts
 * @property {(import('/panel/cards.js').Process & { is_given: boolean, leads: boolean })[]} processes
 * @property {[number[], string][]} links
 * @property {{ rows: Row[], answers: number, is_settled: boolean }} findings
 * @property {boolean} has_load
 * @property {boolean} is_measuring
 * @property {[string, [string, number][]][]} figures
 * @property {boolean} [isStopped] Only the page sets this.
 */

/** @param {HTMLElement} button @param {string} path @param {(wasPressed: boolean) => object} body */
function sends(button, path, body = () => ({})) {
  button.addEventListener('click', async () =>
    setText(find('#acted'), (await call(path, body(button.ariaPressed === 'true'))).error ?? ''),
  );
  return button;
}

/** @param {State} state */
function drawLinks({ about, links }) {
  const list = find('#links');
  for (const [index, [ends, state]] of links.entries()) {
    const name = ends.map((it) => about.nodes[it]).join(' – ');
    const toggle = (/** @type {string} */ value) =>
      sends(
        create('button', { type: 'button', value, 'aria-label': `${value} ${name}` }, value),
        'link',
        (wasPressed) => ({ ends, state: wasPressed ? 'good' : value }),
      );
    const row = list.children[index] ?? list.appendChild(create('li', {}, name, toggle('slow'), toggle('cut')));
    for (const button of row.querySelectorAll('button')) button.ariaPressed = String(button.value === state);
  }
}

/** @param {State} state */
function describeChecks({ findings, isStopped }) {
  if (findings.rows.some((row) => row.verdict === 'broken')) return 'Checking stopped at the first wrong answer.';
  if (isStopped) return 'Checking stopped with the processes.';
  return findings.is_settled
    ? 'The system is idle, so its final state is checked too.'
    : 'The final state is checked after a few seconds with no requests or faults.';
}

/** @param {State} state */
function drawPromises(state) {
  const { findings, isStopped = false } = state;
  const rows = findings.rows.map((row) => {
    const isFromEarlierRest = row.needs_rest && row.verdict === 'kept' && !findings.is_settled;
    const status = isFromEarlierRest ? 'kept when the system was last idle' : row.status;
    return promiseRow({ ...row, sentence: `${row.name}: ${row.sentence}` }, status, isStopped);
  });
  setChildren(find('#promises'), rows);
  setText(find('#audit'), `Answers checked: ${findings.answers}. ${describeChecks(state)}`);
}

/** @type {(last: State) => State} */
const stopped = (last) => ({
  ...last,
  isStopped: true,
  processes: last.processes.map((process) => ({ ...stoppedProcess(process), leads: false })),
  // A busy client doesn't poll.
  seats: last.seats.map((seat) => ({ ...seat, status: '', queued: 0, caption: null, is_busy: true })),
  has_load: false,
});

/** @param {State} state */
function draw(state) {
  setText(find('h1'), state.about.title);
  setText(find('#about'), state.about.advice);
  drawClients(state.about, state.seats);
  drawProcesses(state.processes, ({ leads, is_given: isGiven }) => ({
    list: '#processes',
    job: leads ? 'Leader' : `${isGiven ? 'Provided' : state.whose} code`,
    leads,
  }));
  drawLinks(state);
  drawPromises(state);
  find('#load').ariaPressed = String(state.has_load);
  setOff(find('#measure'), state.is_measuring);
  setChildren(
    find('#figures'),
    state.figures
      .filter(([, all]) => all.length)
      .map(([name, all]) =>
        create(
          'div',
          {},
          create('h3', {}, name),
          ...all.map(([unit, figure]) => create('p', {}, create('b', {}, figure.toFixed(figure < 100 ? 1 : 0)), unit)),
        ),
      ),
  );
}

sends(find('#load'), 'load', (wasPressed) => ({ is_on: !wasPressed }));
sends(find('#measure'), 'measure');
sends(find('#heal'), 'heal');
watchState(draw, stopped, 200);
repeat(refreshOutput, 500);
