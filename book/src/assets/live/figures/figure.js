// A figure: controls, a drawing, and its result in words. The lab's Rust computes all that is drawn.
/** @import {Engine} from '../engine.js' */
/** @import {Markup} from '../html.js' */
/** @import {Control, Settings} from './controls.js' */
import { clicked, element, find, html, patch, styleSheet } from '../html.js';
import { Controls } from './controls.js';
import { PANEL } from './parts.js';

/**
 * What the file of one figure exports. `data` is the answer of its function in `tests/graded/LAB/figures.rs`.
 * @typedef {object} Design
 * @property {string} title
 * @property {Control[]} controls The first one is the main control.
 * @property {(data: any, settings: Settings, width: number) => Markup} draw `width` is for a `viewBox` that fills the
 *   figure. A click or a drag on an element with `data-value` gives the main control that value.
 * @property {(data: any, settings: Settings) => Markup} say The result in one or two sentences.
 */

/** From this many pixels on, two panels stand side by side. */
const WIDE = 560;

export class Figure {
  /** @type {Engine | undefined} */
  engine = undefined;
  /** @type {{data: object, settings: Settings} | undefined} */
  shown = undefined;
  /** Why the newest question has no answer. */
  problem = '';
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
      <div class="fg-drawing"></div>
      <p class="fg-says" role="status"></p>
    </div>`);
    this.controls = new Controls(find(this.root, 'form'), design.controls, () => this.refresh());
    this.root.addEventListener('step', (event) => this.step(/** @type {CustomEvent} */ (event).detail));
    this.root.addEventListener('click', (event) => this.point(event));
    this.root.addEventListener('mousemove', (event) => event.buttons === 1 && this.point(event));
    new ResizeObserver(() => requestAnimationFrame(() => this.draw())).observe(this.root);
  }

  /** Draws the same settings with this engine. Only ours has bugs to switch on. @param {Engine} engine */
  use(engine, { ours = true } = {}) {
    this.engine = engine;
    this.controls.offerBugs(ours && this.hasBugs);
    return this.refresh();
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
    const { bug, ...settings } = this.controls.settings;
    const { figure: data, error } = await engine.ask({ ask: 'figure', name: this.name, bug, settings });
    if (engine !== this.engine) return;
    this.asked = undefined;
    this.root.dataset.busy = 'false';
    this.problem = error?.message ?? '';
    this.shown = data && { data, settings };
    this.draw();
    if (this.isOutdated) await this.refresh();
  }

  draw() {
    const { root, design, shown } = this;
    const isWide = root.classList.toggle('fg-wide', root.clientWidth >= WIDE);
    patch(find(root, '.fg-problem'), html`${this.problem}`);
    patch(
      find(root, '.fg-drawing'),
      html`${shown && design.draw(shown.data, shown.settings, PANEL * (isWide ? 2 : 1))}`,
    );
    patch(find(root, '.fg-says'), html`${shown && design.say(shown.data, shown.settings)}`);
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
  await figure.use(engine);
  if (figure.problem) throw new Error(figure.problem);
  host.append(figure.root);
  figure.draw();
  return figure;
};
