// <lab-replay>: a failed run as a time diagram, steps, state and source, with one selection. `page.rs` answers its
// questions.
import { clamp, clicked, find, html, patch } from '/assets/live/html.js';
import { diagram, lanesOf, mark } from './replay/diagram.js';
import { offerPanel, sourcePanel, statePanel, stepPanel } from './replay/panels.js';
import { steps } from './replay/steps.js';
import { chart, verdict } from './replay/verdict.js';

/** @typedef {import('./replay/types.js').Ran} Ran */
/** @typedef {{without?: number | null, from?: number | null, choices?: number[], save?: string}} Change */

/** The most steps on the page, and the most that one click unfolds. */
const MOST = 1500,
  UNFOLD = 50;
const LEGEND = {
  op: 'call',
  ret: 'answer',
  timer: 'timer',
  write: 'write',
  sync: 'synced',
  crash: 'crash',
  up: 'start',
};

const DETAILS_CHECKBOX = html`<label><input type="checkbox" name="details"> Every effect</label>`;
const STORY = html`<div class="rp-story"><div class="rp-steps"></div><div class="rp-diagram"></div></div>`;
const LEGEND_MARKS = Object.entries(LEGEND).map(
  ([kind, word]) => html`<span><svg viewBox="-9 -9 18 18" aria-hidden="true">${mark(kind)}</svg>${word}</span>`,
);
const PAST_MARK = html`<svg viewBox="-9 -9 18 18" aria-hidden="true"><path class="rp-past-lane" d="M0 -9V9"/></svg>`;
const SIDE_PANELS = ['offers', 'step', 'source', 'state'].map(
  (name) => html`<section class="rp-${name}" tabindex="0" aria-label="${name}"></section>`,
);
const FRAME = html`<div class="rp-top"></div><div class="rp-status" role="status"></div>
<div class="rp-run">
  <div class="rp-tools"><input type="search" name="only" aria-label="Show only the steps that mention this"
      placeholder="Filter the steps">
    <label><input type="checkbox" name="whole"> Every step</label>${DETAILS_CHECKBOX}
    <form hidden><input name="save" aria-label="Name of the test"
      placeholder="name_of_a_test" required><button>Keep as a test</button></form></div>
  <div class="rp-chart" tabindex="0" role="group" aria-label="The run over time"></div>
  <div class="rp-scroll" tabindex="0" role="group"
      aria-label="The steps. The arrow keys select one."><div class="rp-lanes"></div>${STORY}</div>
  <p class="rp-legend">${LEGEND_MARKS}
    <span>${PAST_MARK}happened before</span><span>↑ ↓ select, ← the sender</span><a href="/debugging.html">Help</a></p>
</div>
<div class="rp-side">${SIDE_PANELS}</div>`;

/** @template T @param {object} question @returns {Promise<T>} */
const ask = async (question) => {
  const response = await fetch('/.lab/replay', { method: 'POST', body: JSON.stringify(question) });
  const answer = response.ok ? await response.json() : { error: await response.text() };
  if (answer.error) throw new Error(answer.error);
  return answer;
};

class LabReplay extends HTMLElement {
  /** @type {import('./replay/types.js').Story | undefined} */
  story;
  /** @type {import('./replay/types.js').Selected | undefined} */
  selected;
  /** @type {[number, number][]} */
  unfolded = [];
  /** The selected step. */
  number = 0;
  /** Counts the requests for a story, and the saves: only the last of each matters. */
  loads = 0;
  saves = 0;
  /** The runner does one thing at a time. @type {Promise<unknown>} */
  running = Promise.resolve();

  connectedCallback() {
    patch(this, FRAME);
    this.addEventListener('click', (event) => this.attempt(this.onClick(event)));
    this.addEventListener('keydown', (event) => this.attempt(this.onKey(event)));
    this.addEventListener('input', (event) => event.target !== this.field('save') && this.attempt(this.load()));
    this.addEventListener('submit', (event) => {
      event.preventDefault();
      this.attempt(this.rerun({ without: this.story?.head.replay?.without, save: this.field('save').value }));
    });
    addEventListener('lab-trace', () => this.attempt(this.load(true)));
    addEventListener('lab-saved', () => this.attempt(this.onSave()));
    new ResizeObserver(() => this.drawDiagram()).observe(this.box('steps'));
    this.attempt(this.load(true));
  }

  /** @param {string} name */
  box(name) {
    return find(this, `.rp-${name}`);
  }

  /** @param {string} name */
  field(name) {
    return /** @type {HTMLInputElement} */ (find(this, `[name=${name}]`));
  }

  /** @param {unknown} text */
  say(text) {
    patch(this.box('status'), html`${text}`);
  }

  /** @param {Promise<unknown>} work */
  attempt(work) {
    work.catch((error) => this.say(error.message));
  }

  get steps() {
    return this.story?.rows.filter((row) => row.row === 'step') ?? [];
  }

  /** A new run opens where it leaves the earlier one, or else at the first step to look at. */
  async load(isNew = false) {
    if (isNew) [this.unfolded, this.number] = [[], 0];
    const nth = ++this.loads,
      wish = {
        only: this.field('only').value,
        whole: this.field('whole').checked,
        unfolded: this.unfolded,
        most: MOST,
      };
    /** @type {import('./replay/types.js').Story} */
    const story = await ask({ for: 'story', ...wish });
    if (nth !== this.loads) return;
    if (!this.story) this.say('');
    this.story = story;
    const { replay } = story.head,
      lanes = lanesOf(story);
    this.style.setProperty('--lanes', String(lanes.length));
    find(this, 'form').hidden = !replay?.can_keep || Boolean(replay.from);
    patch(this.box('top'), verdict(story));
    patch(this.box('lanes'), html`${lanes.map((it) => html`<span>${it.name}</span>`)}`);
    patch(this.box('chart'), story.chart ? chart(story.chart) : html``);
    patch(this.box('offers'), replay?.from ? offerPanel(story) : html``);
    const start = replay?.from ? story.verdict?.steps.at(-1) : (story.parting ?? story.opening.look_at.at(0))?.number;
    const wanted = this.number || start || Infinity;
    await this.select((this.steps.find((it) => it.number >= wanted) ?? this.steps.at(-1))?.number ?? 0, 'center');
    this.dataset.ready = 'yes';
  }

  /** @param {number} number @param {ScrollLogicalPosition} block */
  async select(number, block = 'nearest') {
    if (!this.story) return;
    this.number = number;
    const step = this.steps.find((it) => it.number === number),
      hasFocus = this.box('scroll').contains(document.activeElement);
    if (number && !step) return this.unfold(number, number);
    patch(this.box('steps'), steps(this.story, step, this.field('details').checked));
    this.drawDiagram();
    if (!step) return;
    const row = find(this, '[aria-current=true]');
    row.scrollIntoView({ block });
    if (hasFocus) row.focus({ preventScroll: true });
    /** @type {import('./replay/types.js').Selected} */
    const selected = await ask({ for: 'step', number });
    if (number !== this.number) return;
    this.selected = selected;
    patch(this.box('state'), statePanel(selected));
    const lines = [...selected.step.lines, selected.step.head].filter((it) => it.at);
    this.showLine((lines.find((it) => ['ret', 'send'].includes(it.kind)) ?? lines[0])?.at ?? '');
  }

  /** @param {number} from @param {number} to @returns {Promise<void>} */
  unfold(from, to) {
    this.unfolded.push([Math.max(from, to - UNFOLD + 1), to]);
    this.number = to;
    return this.load();
  }

  /** @param {string} at */
  showLine(at) {
    if (!this.selected) return;
    const replay = this.story?.head.replay,
      source = this.box('source');
    patch(this.box('step'), stepPanel(this.selected, at, Boolean(replay?.can_take_over && !replay.from)));
    patch(source, sourcePanel(this.selected, at));
    source.scrollTop = (find(source, '.rp-here')?.offsetTop ?? 0) - source.clientHeight * 0.65;
  }

  drawDiagram() {
    if (!this.story) return;
    const rows = /** @type {HTMLElement[]} */ ([...this.querySelectorAll('.rp-row')]),
      box = this.box('diagram');
    const size = {
      width: box.clientWidth,
      height: this.box('steps').clientHeight,
      ys: rows.map((it) => it.offsetTop + 13),
    };
    box.innerHTML = diagram(
      this.story,
      this.steps.find((it) => it.number === this.number),
      size,
    ).text;
  }

  /** @param {object} question @returns {Promise<Ran>} */
  runner(question) {
    /** @type {Promise<Ran>} */
    const ran = Promise.allSettled([this.running]).then(() => ask(question));
    this.running = ran;
    return ran;
  }

  /** Plays the failed run again, with this change. @param {Change} change */
  async rerun({ without, from, choices = [], save }, waiting = 'Running …') {
    this.say(waiting);
    // The numbers of the present offers mean something else in the next run.
    this.box('offers').inert = true;
    try {
      const ran = await this.runner({ for: 'run', without, from, choices, save });
      if (ran.has_run) await this.load(true);
      this.say(ran.has_run && !save ? '' : ran.said);
      return ran;
    } finally {
      this.box('offers').inert = false;
      if (from) this.box('offers').focus();
    }
  }

  /** Changed code can dodge a fault, so a run that passes proves little: the whole stage follows. */
  async onSave() {
    const nth = ++this.saves;
    await Promise.allSettled([this.running]);
    if (nth !== this.saves) return;
    const ran = await this.rerun({}, 'You saved a file. Running the same faults on your new code …');
    if (nth !== this.saves || !ran.has_run) return;
    if (ran.code !== 0)
      return this.say(`With your new code, the test still fails${this.story?.parting ? '' : ', and no step differs'}.`);
    const whole = this.story?.head.replay?.stage ? 'stage' : 'test suite';
    this.say(`This run passes now. Testing the whole ${whole} …`);
    const stage = await this.runner({ for: 'stage' });
    if (stage.code === 0) this.say(`This run passes now, and so does the ${whole}.`);
    else if (stage.code === 1) {
      const button = html`<button type="button" data-do="newest">Show its failure</button>`;
      this.say(html`This run passes now, but the ${whole} doesn't. ${button}`);
    } else this.say(stage.said);
  }

  async showNewest() {
    const ran = await this.runner({ for: 'newest' });
    if (ran.has_run) await this.load(true);
    this.say(ran.has_run ? '' : ran.said);
  }

  /** @param {MouseEvent} event */
  async onClick(event) {
    const data = clicked(event, 'button, [data-step]')?.dataset ?? {},
      replay = this.story?.head.replay,
      choices = replay?.choices ?? [];
    if (data.step) await this.select(Number(data.step));
    else if (data.from) await this.unfold(Number(data.from), Number(data.to));
    else if (data.at) this.showLine(data.at);
    else if (data.without) await this.rerun({ without: Number(data.without) });
    else if (data.choice) await this.rerun({ ...replay, choices: [...choices, Number(data.choice)] });
    else if (data.do === 'undo') await this.rerun({ ...replay, choices: choices.slice(0, -1) });
    else if (data.do === 'take-over') await this.rerun({ ...replay, from: this.number });
    else if (data.do === 'back') await this.rerun({});
    else if (data.do === 'newest') await this.showNewest();
  }

  /** With Shift, an arrow key also goes into the folded steps. @param {KeyboardEvent} event */
  async onKey(event) {
    // mdBook turns the page at ← and →.
    if (event.key.startsWith('Arrow')) event.stopPropagation();
    if (!this.story || !clicked(event, '.rp-scroll')) return;
    const numbers = this.steps.map((it) => it.number),
      {
        length,
        diagram: { arrows },
      } = this.story;
    const next = (/** @type {number} */ by) =>
      event.shiftKey ? clamp(this.number + by, 1, length) : numbers[numbers.indexOf(this.number) + by];
    const number = {
      ArrowUp: next(-1),
      ArrowDown: next(1),
      Home: numbers[0],
      End: numbers.at(-1),
      ArrowLeft: arrows.find((it) => it.received === this.number)?.sent,
      ArrowRight: arrows.find((it) => it.sent === this.number && it.received)?.received,
    }[event.key];
    if (!number) return;
    event.preventDefault();
    await this.select(number);
  }
}

customElements.define('lab-replay', LabReplay);
