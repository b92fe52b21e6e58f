// A figure: controls, a drawing, and its result in words. The lab's Rust computes all that is drawn.
/** @import {Engine} from '../engine.js' */
/** @import {Markup} from '../html.js' */
/** @import {Control, Settings} from './controls.js' */
/** @import {Findings, Part, Result, Rule} from './review.js' */
import { clicked, element, find, html, patch, styleSheet } from '../html.js';
import { Controls } from './controls.js';
import { PANEL } from './parts.js';
import { compute, isWrong, review, tryHardCases } from './review.js';

/**
 * What the file of one figure exports. `data` is the answer of its function in `tests/graded/LAB/figures.rs`.
 * @typedef {object} Design
 * @property {string} title
 * @property {Control[]} controls The first one is the main control.
 * @property {Record<string, string>} [parts] For each value of the setting `part`, its title.
 * @property {(part: Part, settings: Settings, width: number) => Markup} draw `width` is for a `viewBox` that fills the
 *   figure. A click or a drag on an element with `data-value` gives the main control that value.
 * @property {Markup} [legend]
 * @property {(results: Result<any>[], settings: Settings) => Markup} say The result in one or two sentences.
 * @property {(result: Result<any>, settings: Settings) => Rule[]} rules The first broken one gives a part's `wrong`.
 * @property {boolean} [isFixed] Whether all right solutions have the same result. Only then it is compared with `ours`.
 * @property {Settings[]} hardCases Settings that show common mistakes. A learner's code is checked with each.
 * @property {string[]} [probes] Parts that are not drawn. Each answers with `mistake`, a sentence or null.
 * @property {string} tries What the figure tries of a learner's code.
 */

/** From this many pixels on, two panels stand side by side. */
const WIDE = 560;

export class Figure {
  /** @type {Engine | undefined} */
  engine = undefined;
  /** Our engine, unless this is a handout without it. @type {Engine | undefined} */
  reference = undefined;
  /** @type {{parts: Part[], settings: Settings} | undefined} */
  shown = undefined;
  /** About the learner's code. Ours has none. @type {Findings | undefined} */
  findings = undefined;
  /** The engine that is working on a question. @type {Engine | undefined} */
  asked = undefined;
  /** Whether something has changed since that question. */
  isOutdated = false;
  /** Whether our code has bugs to switch on. A reference in a handout has none. */
  hasBugs = false;

  /** The figure that a `<live-run>` names. It is empty until it gets an engine. @param {Element} host */
  static async of(host) {
    const name = host.getAttribute('figure') ?? '';
    const [file] = await Promise.all([
      import(`./${name}.js`),
      ...['../picture.css', 'figures.css'].map((sheet) => styleSheet(new URL(sheet, import.meta.url).href)),
    ]);
    return new Figure(name, file.default);
  }

  /** @param {string} name @param {Design} design */
  constructor(name, design) {
    this.name = name;
    this.design = design;
    this.root = element(html`<div class="lv fg" role="group" aria-label="${design.title}">
      <div class="lv-head"><div class="lv-title"><span class="lv-tag">Try it</span> ${design.title}</div></div>
      <form class="fg-controls"></form>
      <p class="fg-problem" role="status"></p>
      <div class="fg-review" role="status"></div>
      <div class="fg-drawing"></div>
      <p class="fg-says" role="status"></p>
    </div>`);
    this.controls = new Controls(find(this.root, 'form'), design.controls, () => this.refresh());
    this.root.addEventListener('step', (event) => this.step(/** @type {CustomEvent} */ (event).detail));
    this.root.addEventListener('jump', (event) => this.controls.jump(/** @type {CustomEvent} */ (event).detail));
    this.root.addEventListener('click', (event) => this.point(event));
    this.root.addEventListener('mousemove', (event) => event.buttons === 1 && this.point(event));
    find(this.root, '.fg-review').addEventListener('click', (event) => clicked(event, 'button') && this.showMistake());
    new ResizeObserver(() => requestAnimationFrame(() => this.draw())).observe(this.root);
  }

  /** Draws the same settings with this engine. Only ours has bugs to switch on. @param {Engine} engine */
  async use(engine, { ours = true } = {}) {
    this.engine = engine;
    this.controls.offerBugs(ours && this.hasBugs);
    const findings = ours ? undefined : await tryHardCases(this.source(engine), this.controls.settings);
    if (engine !== this.engine) return;
    this.findings = findings;
    await this.refresh();
  }

  /** @param {Engine} engine */
  source(engine) {
    const { name, design, reference } = this;
    return { name, design, engine, reference: design.isFixed && engine !== reference ? reference : undefined };
  }

  /** Its button disappears, so the controls get the focus. */
  showMistake() {
    const { controls, findings } = this;
    for (const [name, value] of Object.entries(findings?.wrong ?? {})) controls.choose(value, controls.named(name));
    find(this.root, 'input[type=range], input[type=checkbox], input:checked').focus();
  }

  /** A figure has no shared links. */
  async open() {}

  /** Moves the main control. @param {number} by 1 or -1. */
  step(by) {
    this.controls.step(by);
  }

  /** @param {Event} event */
  point(event) {
    const target = clicked(event, '[data-value]');
    if (target) this.controls.choose(Number(target.dataset.value));
  }

  /** An engine gets one question at a time, so a fast drag skips positions instead of lagging behind. */
  async refresh() {
    const { engine } = this;
    this.isOutdated = engine === this.asked;
    if (!engine || this.isOutdated) return;
    this.asked = engine;
    this.root.dataset.busy = 'true';
    const settings = { ...this.controls.settings };
    const parts = await compute(this.source(engine), settings);
    if (engine === this.asked) this.asked = undefined;
    if (engine !== this.engine) return;
    this.root.dataset.busy = 'false';
    this.shown = { parts, settings };
    this.draw();
    if (this.isOutdated) await this.refresh();
  }

  draw() {
    const { root, design, shown, findings } = this;
    const width = PANEL * (root.classList.toggle('fg-wide', root.clientWidth >= WIDE) ? 2 : 1);
    if (!shown) return;
    const { parts, settings } = shown;
    const results = parts.filter((part) => part.data);
    const [verdict = '', text] = findings && results.length ? review(design, parts, findings) : [];
    const drawing = results.length > 0 && [parts.map((part) => this.drawPart(part, settings, width)), design.legend];
    const problems = new Set(results.length ? [] : parts.map((part) => part.problem?.message));
    root.dataset.verdict = verdict;
    patch(find(root, '.fg-problem'), html`${[...problems].join('\n')}`);
    patch(find(root, '.fg-review'), html`${text}`);
    patch(find(root, '.fg-drawing'), html`${drawing}`);
    patch(find(root, '.fg-says'), html`${results.length > 0 && design.say(results, settings)}`);
  }

  /** @param {Part} part @param {Settings} settings @param {number} width */
  drawPart(part, settings, width) {
    const { title, problem } = part;
    const content = problem
      ? html`<p class="fg-missing"><b>${title}${problem.kind === 'todo' && ': to do'}</b> ${problem.message}</p>`
      : this.design.draw(part, settings, width);
    return html`<div class="fg-part${title && isWrong(part) && ' fg-failed'}">${content}</div>`;
  }
}

/**
 * Appends the figure to `host`. Rejects with a sentence for the reader if the engine cannot compute it.
 * @type {(host: Element, engine: Engine) => Promise<Figure>}
 */
export const startFigure = async (host, engine) => {
  const [figure, { about, error }] = await Promise.all([Figure.of(host), engine.ask({ ask: 'about' })]);
  if (error) throw new Error(error.message);
  figure.hasBugs = Boolean(about?.bugs.length);
  figure.reference = engine;
  await figure.use(engine);
  const problem = figure.shown?.parts.find((part) => part.problem)?.problem;
  if (problem) throw new Error(problem.message);
  host.append(figure.root);
  figure.draw();
  return figure;
};
