// The <lab-replay> element, which shows a failed run as a list of steps next to a time diagram. Selecting a step shows
// its source code and the nodes' state. The reader can also rerun the failure without a fault, or take over by hand.
//
// This file holds the state and handles events. In `replay/`, `tasks.js` runs tests and most other modules render
// HTML. `page.rs` is the server.
import { clamp, clicked, find, html, patch } from '/assets/live/html.js';
import { diagram, lanesOf, mark } from './replay/diagram.js';
import { offerPanel, sourcePanel, statePanel, stepPanel } from './replay/panels.js';
import { isSameVersion, status } from './replay/status.js';
import { steps } from './replay/steps.js';
import { Tasks, changeOf } from './replay/tasks.js';
import { chart, verdict } from './replay/verdict.js';

/** @typedef {import('./replay/types.js').Selected} Selected */
/** @typedef {import('./replay/types.js').Story} Story */
/** @typedef {import('./replay/types.js').Version} Version */

const MAX_SHOWN_STEPS = 1500;
/** How many steps one click on a fold reveals. */
const MAX_UNFOLDED_STEPS = 50;
/** The distance from the top of a row to the middle of its first line, in pixels. */
const FIRST_LINE_OFFSET = 13;
/** How far down the source panel the highlighted line appears, as a fraction of the panel's height. */
const SOURCE_LINE_POSITION = 0.65;

const NOT_RESPONDING =
  "The server isn't responding, so this page may be out of date. Start it again in the terminal. " +
  'If it gets the same address, the page will reconnect.';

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
const NO_MATCH = html`<p class="rp-no-match" hidden>No step matches the filter.</p>`;
const LEGEND_MARKS = Object.entries(LEGEND).map(
  ([kind, word]) => html`<span><svg viewBox="-9 -9 18 18" aria-hidden="true">${mark(kind)}</svg>${word}</span>`,
);
const PAST_MARK = html`<svg viewBox="-9 -9 18 18" aria-hidden="true"><path class="rp-past-lane" d="M0 -9V9"/></svg>`;
const SIDE_PANELS = ['offers', 'step', 'source', 'state'].map(
  (name) => html`<section class="rp-${name}" tabindex="0" aria-label="${name}"></section>`,
);
const HELP = html`<a href="/how-to-work.html#replay">Help</a>`;

const FRAME = html`<div class="rp-top"></div><div class="rp-status" role="status"></div>
<div class="rp-run">
  <div class="rp-tools"><input type="search" name="only" aria-label="Show only the steps that mention this"
      placeholder="Filter the steps">
    <label><input type="checkbox" name="whole"> Every step</label>${DETAILS_CHECKBOX}
    <form hidden><input name="save" aria-label="Name of the test"
      placeholder="name_of_a_test" required><button>Keep as a test</button></form></div>
  <div class="rp-chart" tabindex="0" role="group" aria-label="The run over time"></div>
  <div class="rp-scroll" tabindex="0" role="group"
      aria-label="The steps. The arrow keys select one."><div class="rp-lanes"></div>${NO_MATCH}${STORY}</div>
  <p class="rp-legend">${LEGEND_MARKS}
    <span>${PAST_MARK}happened before</span><span>↑ ↓ select, ← the sender</span>${HELP}</p>
</div>
<div class="rp-side">${SIDE_PANELS}</div>`;

/**
 * Sends a query to the server, and throws an error for the reader if it fails.
 * @template T
 * @param {object} query
 * @returns {Promise<T>}
 */
const post = async (query) => {
  let body;
  try {
    const response = await fetch('/.lab/replay', { method: 'POST', body: JSON.stringify(query) });
    body = response.ok ? await response.json() : { error: await response.text() };
  } catch (cause) {
    // While `cargo lab` is starting, its waiting page answers with HTML, which ends up here too.
    throw new Error(NOT_RESPONDING, { cause });
  }
  if (body?.error) throw new Error(body.error);
  return body;
};

/**
 * Returns the number of the step to select in a new run, or `undefined` for the last step.
 * @param {Story} story
 */
const initialStep = (story) => {
  const isTakenOver = Boolean(story.head.replay?.from);
  if (isTakenOver) return story.verdict?.steps.at(-1);
  const pointers = story.opening.look_at;
  if (story.verdict?.broken_rule && !story.head.replay?.without) return pointers.at(0)?.number;
  const firstOwn = pointers.find(({ place }) => place !== 'our code');
  return (story.parting ?? firstOwn ?? pointers.at(0))?.number;
};

class LabReplay extends HTMLElement {
  /** It's `undefined` until the server has responded, and `null` if it has no run. @type {Story | null | undefined} */
  story;
  /** Why the last request failed, or an empty string. */
  problem = '';
  /** @type {Tasks} */
  tasks = new Tasks(this);
  /** The selected step's number, or 0 if there's none. */
  selectedNumber = 0;
  /** @type {Selected | undefined} */
  stepDetails;
  /** The ranges of step numbers that the reader has expanded. @type {[number, number][]} */
  unfolded = [];
  /** Lets a load notice that a newer one has superseded it. */
  loadCount = 0;
  /** The newest load. @type {Promise<void> | undefined} */
  loading;

  connectedCallback() {
    patch(this, FRAME);
    this.addEventListener('click', (event) => this.reportErrors(this.onClick(event)));
    this.addEventListener('keydown', (event) => this.reportErrors(this.onKey(event)));
    this.addEventListener('input', (event) => {
      if (event.target !== this.field('save')) this.reportErrors(this.load());
    });
    this.addEventListener('submit', (event) => {
      event.preventDefault();
      this.reportErrors(this.tasks.keep(this.field('save').value));
    });

    // The surrounding page fires these on a new trace, when the server stops or comes back, and on a save.
    addEventListener('lab-trace', () => this.reportErrors(this.refresh()));
    addEventListener('lab-connection', () => this.reportErrors(this.refresh()));
    addEventListener('lab-saved', () => this.reportErrors(this.tasks.runNewCode()));

    new ResizeObserver(() => this.drawDiagram()).observe(this.panel('steps'));
    this.reportErrors(this.refresh());
  }

  /** @param {string} name */
  panel(name) {
    return find(this, `.rp-${name}`);
  }

  /** @param {string} name */
  field(name) {
    return /** @type {HTMLInputElement} */ (find(this, `[name=${name}]`));
  }

  drawStatus() {
    const { activity, report, pending } = this.tasks;
    patch(this.panel('status'), status({ story: this.story, problem: this.problem, activity, report }));
    this.ariaBusy = pending > 0 ? 'true' : null;
    // The numbers of the current choices will mean something else in the next run.
    this.panel('offers').inert = pending > 0;
  }

  /** @param {Promise<unknown>} work */
  reportErrors(work) {
    work.catch((error) => {
      this.problem = error.message;
      this.drawStatus();
    });
  }

  /**
   * Sends a query. If it succeeds, any earlier problem is over.
   * @template T
   * @param {object} query
   * @returns {Promise<T>}
   */
  async ask(query) {
    /** @type {T} */
    const body = await post(query);
    this.problem = '';
    this.drawStatus();
    return body;
  }

  get shownSteps() {
    return this.story?.rows.filter((row) => row.row === 'step') ?? [];
  }

  get selectedStep() {
    return this.shownSteps.find((step) => step.number === this.selectedNumber);
  }

  /** Loads the server's run, unless the page already shows that version of it. */
  async refresh() {
    /** @type {Version | null} */
    const version = await this.ask({ for: 'version' });
    if (!version) {
      this.story = null;
      // The style sheet hides the rest of the run while this is empty.
      patch(this.panel('top'), html``);
      this.drawStatus();
    } else if (!isSameVersion(version, this.story?.version)) {
      await this.load();
    }
  }

  /**
   * Fetches the story with the current filter and folds, and redraws the page. If a newer load supersedes this one,
   * it waits for that.
   * @returns {Promise<void>}
   */
  load() {
    this.loading = this.loadStory(++this.loadCount);
    return this.loading;
  }

  /**
   * @param {number} loadId
   * @returns {Promise<void>}
   */
  async loadStory(loadId) {
    const only = this.field('only').value.trim();
    /** @type {Story} */
    const story = await this.ask({
      for: 'story',
      only,
      whole: this.field('whole').checked,
      unfolded: this.unfolded,
      most: MAX_SHOWN_STEPS,
    });
    if (loadId !== this.loadCount) return this.loading;

    // The numbers of the selected and the unfolded steps mean nothing in another run.
    if (story.version.run !== this.story?.version.run) {
      this.selectedNumber = 0;
      if (this.unfolded.length > 0) {
        this.unfolded = [];
        return this.load();
      }
    }

    this.story = story;
    this.drawOverview(story);
    this.drawStatus();
    this.panel('no-match').hidden = !only || this.shownSteps.length > 0;

    // If the step that we want is hidden, settle for the next one that's shown.
    const wanted = this.selectedNumber || initialStep(story) || Infinity;
    const step = this.shownSteps.find(({ number }) => number >= wanted) ?? this.shownSteps.at(-1);
    await this.select(step?.number ?? 0, 'center');
    this.dataset.ready = 'yes';
  }

  /**
   * Draws the parts of the page that don't depend on the selected step.
   * @param {Story} story
   */
  drawOverview(story) {
    const { replay } = story.head;
    const lanes = lanesOf(story);
    this.style.setProperty('--lanes', String(lanes.length));
    // A test can only be trusted to catch the bug if its run fails on the current code.
    const isFailing = Boolean(story.verdict) && !story.version.edits;
    find(this, 'form').hidden = !replay?.can_keep || Boolean(replay.from) || !isFailing;
    patch(this.panel('top'), verdict(story));
    patch(this.panel('lanes'), html`${lanes.map((node) => html`<span>${node.name}</span>`)}`);
    patch(this.panel('chart'), story.chart ? chart(story.chart) : html``);
    patch(this.panel('offers'), replay?.from ? offerPanel(story) : html``);
  }

  /**
   * Selects a step, unfolding it first if it's hidden.
   * @param {number} number
   * @param {ScrollLogicalPosition} block Where to scroll its row to.
   */
  async select(number, block = 'nearest') {
    if (!this.story) return;
    this.selectedNumber = number;
    const step = this.selectedStep;
    if (number && !step) return this.unfold(number, number);

    const hadFocus = this.panel('scroll').contains(document.activeElement);
    patch(this.panel('steps'), steps(this.story, step, this.field('details').checked));
    this.drawDiagram();
    if (!step) {
      for (const name of ['step', 'source', 'state']) patch(this.panel(name), html``);
      return;
    }

    const row = find(this, '[aria-current=true]');
    row.scrollIntoView({ block });
    if (hadFocus) row.focus({ preventScroll: true });
    await this.loadStepDetails(number);
  }

  /**
   * Fills the side panels, unless another step or another run has taken this one's place in the meantime.
   * @param {number} number
   */
  async loadStepDetails(number) {
    /** @type {Selected} */
    const details = await this.ask({ for: 'step', number });
    if (number !== this.selectedNumber || details.version.run !== this.story?.version.run) return;
    this.stepDetails = details;
    patch(this.panel('state'), statePanel(details));

    const linesWithSource = [...details.step.lines, details.step.head].filter((line) => line.at);
    const output = linesWithSource.find((line) => ['ret', 'send'].includes(line.kind));
    const pointer = this.story?.opening.look_at.find((pointer) => pointer.number === number);
    this.showSource(pointer?.location || details.location || ((output ?? linesWithSource[0])?.at ?? ''));
  }

  /**
   * Reveals the end of a range of hidden steps, and selects the last one.
   * @param {number} from
   * @param {number} to
   * @returns {Promise<void>}
   */
  unfold(from, to) {
    this.unfolded.push([Math.max(from, to - MAX_UNFOLDED_STEPS + 1), to]);
    this.selectedNumber = to;
    return this.load();
  }

  /** @param {string} location A `file:line` from the selected step, or an empty string. */
  showSource(location) {
    if (!this.stepDetails) return;
    const replay = this.story?.head.replay;
    const canTakeOver = Boolean(replay?.can_take_over && !replay.from);
    patch(this.panel('step'), stepPanel(this.stepDetails, location, canTakeOver));

    const source = this.panel('source');
    patch(source, sourcePanel(this.stepDetails, location));
    source.scrollTop = (find(source, '.rp-here')?.offsetTop ?? 0) - source.clientHeight * SOURCE_LINE_POSITION;
  }

  /** Measures the rows in the list of steps, and draws the diagram to line up with them. */
  drawDiagram() {
    if (!this.story) return;
    const rows = /** @type {HTMLElement[]} */ ([...this.querySelectorAll('.rp-row')]);
    const panel = this.panel('diagram');
    const layout = {
      width: panel.clientWidth,
      height: this.panel('steps').clientHeight,
      ys: rows.map((row) => row.offsetTop + FIRST_LINE_OFFSET),
    };
    panel.innerHTML = diagram(this.story, this.selectedStep, layout).text;
  }

  /**
   * Handles every button on the page. A button's `data-` attributes say what it does.
   * @param {MouseEvent} event
   */
  async onClick(event) {
    if (!this.story) return;
    const data = clicked(event, 'button, [data-step]')?.dataset ?? {};
    const change = changeOf(this.story);

    if (data.step) await this.select(Number(data.step));
    else if (data.from) await this.unfold(Number(data.from), Number(data.to));
    else if (data.at) this.showSource(data.at);
    else if (data.without) await this.tasks.rerun({ without: Number(data.without) });
    else if (data.choice) await this.steer({ ...change, choices: [...change.choices, Number(data.choice)] });
    else if (data.do === 'undo') await this.steer({ ...change, choices: change.choices.slice(0, -1) });
    else if (data.do === 'take-over') await this.steer({ ...change, from: this.selectedNumber });
    else if (data.do === 'back') await this.tasks.returnToFailure();
    else if (data.do === 'again') await this.tasks.runNewCode();
    else if (data.do === 'newest') await this.tasks.showNewest();
  }

  /**
   * Starts or continues a takeover, and moves the focus to the next choices.
   * @param {import('./replay/types.js').Change} change
   */
  async steer(change) {
    await this.tasks.rerun(change);
    this.panel('offers').focus();
  }

  /**
   * Moves the selection. ↑ and ↓ skip folded steps unless Shift is held, and ← and → follow a message.
   * @param {KeyboardEvent} event
   */
  async onKey(event) {
    // Otherwise, mdBook would turn the page on ← and →.
    if (event.key.startsWith('Arrow')) event.stopPropagation();
    if (!this.story || !clicked(event, '.rp-scroll')) return;

    const { length } = this.story;
    const { arrows } = this.story.diagram;
    const current = this.selectedNumber;
    const shown = this.shownSteps.map((step) => step.number);
    const neighbor = (/** @type {number} */ offset) =>
      event.shiftKey ? clamp(current + offset, 1, length) : shown[shown.indexOf(current) + offset];
    const number = {
      ArrowUp: neighbor(-1),
      ArrowDown: neighbor(1),
      Home: shown[0],
      End: shown.at(-1),
      ArrowLeft: arrows.find((arrow) => arrow.received === current)?.sent,
      ArrowRight: arrows.find((arrow) => arrow.sent === current && arrow.received)?.received,
    }[event.key];
    if (!number) return;

    event.preventDefault();
    await this.select(number);
  }
}

customElements.define('lab-replay', LabReplay);
