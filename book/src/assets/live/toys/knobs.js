// The sliders above a toy. Each combination of their positions is a scene, and moving one replays the moves in that
// scene.
/** @import {About, Scene} from '../types.js' */
/** @import {Picture} from '../picture.js' */
import { element, find, html } from '../html.js';

/** @type {(scene: Scene) => {label: string, value: number, text: string}[]} */
const knobsOf = (scene) => scene.facts.knobs;

export class Knobs {
  /** @param {About} about @param {Scene} scene */
  constructor(about, scene) {
    this.scenes = about.scenes.filter((one) => one.facts.toy === scene.facts.toy);
    this.scene = scene;
    this.values = knobsOf(scene).map((_, i) =>
      [...new Set(this.scenes.map((one) => knobsOf(one)[i].value))].sort((a, b) => a - b),
    );
    this.root = element(
      html`<div class="lv-knobs">${knobsOf(scene).map(
        ({ label }, i) =>
          html`<label>${label}<input type="range" aria-label="${label}"
 min="0" max="${this.values[i].length - 1}"><b></b></label>`,
      )}</div>`,
    );
    this.sliders = [...this.root.querySelectorAll('input')];
  }

  /**
   * The scene in which knob `i` has this value, and the other knobs have moved least.
   * @param {number} i @param {number} value
   */
  nearest(i, value) {
    const distance = (/** @type {Scene} */ one) =>
      knobsOf(one).reduce((sum, knob, k) => sum + Math.abs(knob.value - knobsOf(this.scene)[k].value), 0);
    return this.scenes.filter((one) => knobsOf(one)[i].value === value).sort((a, b) => distance(a) - distance(b))[0];
  }

  /** @param {Picture} picture */
  attach(picture) {
    picture.part('above').after(this.root);
    this.sliders.forEach((slider, i) =>
      slider.addEventListener('input', () => {
        const { playback, setting } = picture,
          { run, now, broken } = playback.frame;
        this.scene = this.nearest(i, this.values[i][Number(slider.value)]);
        // A broken run has stopped early, and the reader wants to see how it ends now.
        playback.load(
          { ...run, scene: this.scene.name },
          broken ? Math.max(setting.reach, now + 4 * this.scene.pace) : now,
        );
        picture.view(false);
      }),
    );
  }

  /** @param {Picture} picture */
  show({ playback }) {
    if (!playback.pending) this.scene = this.scenes.find((one) => one.name === playback.frame.run.scene) ?? this.scene;
    knobsOf(this.scene).forEach(({ value, text }, i) => {
      Object.assign(this.sliders[i], { value: this.values[i].indexOf(value), ariaValueText: text });
      find(this.root.children[i], 'b').textContent = text;
    });
  }
}
