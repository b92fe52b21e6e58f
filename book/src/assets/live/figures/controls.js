// The controls of a figure. They are the browser's own inputs, so they work by keyboard and with a screen reader.
import { clicked, html, patch } from '../html.js';

/**
 * @typedef {object} Control
 * @property {'slider' | 'choice' | 'switch'} kind
 * @property {string} name The field of the settings in Rust. The values of `bug` are a bug's id and `null`.
 * @property {string} label
 * @property {any[]} [values] A switch has `false` and `true`.
 * @property {any} [start] The value to begin with, if it is not the first.
 * @property {(value: any) => string} [text] What the reader sees of a value.
 * @property {[number, number]} [assumed] The range of a slider in which the chapter's promise holds.
 * @property {string} [play] The label of a button that moves the main slider from end to end.
 */
/** @typedef {Record<string, any>} Settings */

/** Milliseconds between two positions of a slider that plays. */
const PACE = 500;

/** @type {(control: Control) => any[]} */
const valuesOf = (control) => control.values ?? [false, true];

/** Marks the assumed part of a slider. @type {(control: Control) => unknown} */
const band = ({ assumed, values = [] }) => {
  if (!assumed) return false;
  const [from, to] = assumed.map((value) => values.indexOf(value) / (values.length - 1));
  return html`<span class="fg-assumed" style="--from:${from};--to:${to}" aria-hidden="true">we assume</span>`;
};

export class Controls {
  hasBugs = true;
  /** The timer of a slider that plays, or 0. */
  playing = 0;

  /** @param {HTMLElement} form @param {Control[]} controls @param {() => void} changed */
  constructor(form, controls, changed) {
    this.form = form;
    this.controls = controls;
    this.main = controls[0];
    this.changed = changed;
    /** @type {Settings} */
    this.chosen = Object.fromEntries(controls.map((one) => [one.name, one.start ?? valuesOf(one)[0]]));
    form.addEventListener('input', (event) => this.read(/** @type {HTMLInputElement} */ (event.target)));
    form.addEventListener('click', (event) => clicked(event, 'button') && this.play(!this.playing));
    form.addEventListener('submit', (event) => event.preventDefault());
    this.draw();
  }

  /** @returns {Settings} */
  get settings() {
    return this.hasBugs ? this.chosen : { ...this.chosen, bug: null };
  }

  /** @param {boolean} hasBugs */
  offerBugs(hasBugs) {
    this.hasBugs = hasBugs;
    this.draw();
  }

  /** @param {HTMLInputElement} input */
  read(input) {
    const control = this.named(input.name);
    this.choose(control.kind === 'switch' ? input.checked : valuesOf(control)[Number(input.value)], control);
    if (control === this.main) this.play(false);
  }

  /** @param {string} name */
  named(name) {
    return /** @type {Control} */ (this.controls.find((one) => one.name === name));
  }

  /** @param {Control} control */
  position(control) {
    return valuesOf(control).indexOf(this.chosen[control.name]);
  }

  /** @param {unknown} value */
  choose(value, control = this.main) {
    this.chosen[control.name] = value;
    this.draw();
    this.changed();
  }

  /** Moves the main control, or the next one of a row of switches. Returns whether it could. @param {number} by */
  step(by) {
    const row = this.main.kind === 'switch' ? this.controls : [this.main];
    const movable = row.filter((one) => this.position(one) + by in valuesOf(one));
    const control = movable.at(by > 0 ? 0 : -1);
    if (control) this.choose(valuesOf(control)[this.position(control) + by], control);
    return Boolean(control);
  }

  /** Steps as far as possible. @param {number} by */
  jump(by) {
    this.play(false);
    if (this.step(by)) this.jump(by);
  }

  /** @param {boolean} isOn */
  play(isOn) {
    clearInterval(this.playing);
    this.playing = isOn ? window.setInterval(() => this.step(1) || this.play(false), PACE) : 0;
    if (isOn && !this.step(1)) this.choose(valuesOf(this.main)[0]);
    this.draw();
  }

  draw() {
    const offered = this.controls.filter((one) => this.hasBugs || one.name !== 'bug');
    patch(this.form, html`${offered.map((one) => this.markup(one))}`);
    // An input that the reader has touched no longer follows its attributes.
    for (const input of this.form.querySelectorAll('input')) {
      const position = String(this.position(this.named(input.name)));
      if (input.type === 'range') input.value = position;
      else input.checked = input.value === position;
    }
  }

  /** @param {Control} control */
  markup(control) {
    const { kind, name, label, text = String, play } = control;
    if (kind === 'switch')
      return html`<label class="fg-switch"><input type="checkbox" name="${name}" value="1">${label}</label>`;
    if (kind === 'choice') {
      const options = valuesOf(control).map(
        (value, i) => html`<label><input type="radio" name="${name}" value="${i}">${text(value)}</label>`,
      );
      return html`<div class="fg-choice" role="radiogroup" aria-label="${label}">${label}<div>${options}</div></div>`;
    }
    const now = text(this.chosen[name]);
    return html`${play && html`<button type="button" data-do="play">${this.playing ? 'Pause' : play}</button>`}
      <label class="fg-slider">${label} <b aria-hidden="true">${now}</b>
      <input type="range" name="${name}" max="${valuesOf(control).length - 1}" aria-valuetext="${now}">
      ${band(control)}</label>`;
  }
}
