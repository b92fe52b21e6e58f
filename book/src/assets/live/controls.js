// The buttons, the slider and the keys that move a live run in time.
/** @import {Playback} from './playback.js' */
import { clicked, element, find, html, patch } from './html.js';
import { icon } from './icons.js';
import { clock, timeOf } from './moves.js';

const RATES = [0.1, 0.25, 0.5, 1, 2, 4];

export class Controls {
  /**
   * @param {Playback} playback
   * @param {() => void} startAgain
   * @param {number} reach The slider reaches at least this time.
   */
  constructor(playback, startAgain, reach) {
    this.playback = playback;
    this.reach = reach;
    const marks = html`<div class="lv-marks" aria-hidden="true"></div>`;
    const rates = RATES.map((rate) => html`<option value="${rate}"${rate === 1 && ' selected'}>${rate}×</option>`);
    this.root = element(html`<div class="lv-controls" role="group" aria-label="Playback">
<button type="button" data-do="again" aria-label="Start over" title="Start over">${icon('again')}</button>
<button type="button" data-do="back" aria-label="Previous event" title="Previous event (←)">${icon('back')}</button>
<button type="button" data-do="play" class="lv-main"></button>
<button type="button" data-do="step" aria-label="Next event" title="Next event (→)">${icon('step')}</button>
<div class="lv-track"><input type="range" step="1" aria-label="Time">${marks}</div>
<span class="lv-clock" aria-hidden="true"></span>
<select aria-label="Speed">${rates}</select></div>`);
    this.slider = /** @type {HTMLInputElement} */ (find(this.root, 'input'));
    /** @type {Record<string, () => unknown>} */
    const commands = {
      again: startAgain,
      back: () => playback.back(),
      play: () => this.toggle(),
      step: () => playback.step(),
    };
    this.root.addEventListener('click', (event) => commands[clicked(event, '[data-do]')?.dataset.do ?? '']?.());
    this.slider.addEventListener('input', () => playback.seek(Number(this.slider.value)));
    const speed = /** @type {HTMLSelectElement} */ (find(this.root, 'select'));
    speed.addEventListener('change', () => (playback.rate = Number(speed.value)));
  }

  /** At the end of a run, Play shows it again. */
  async toggle() {
    const { playback } = this,
      play = !playback.playing;
    if (play && playback.ended) await playback.seek(playback.first);
    playback.play(play);
  }

  /** Goes to one end of the slider. @param {number} direction 1 or -1. */
  jump(direction) {
    return this.playback.seek(direction > 0 ? this.reach : this.playback.first);
  }

  /** @param {KeyboardEvent} event */
  key(event) {
    if (event.altKey || event.ctrlKey || event.metaKey || clicked(event, 'select, input:not(.lv-track *)')) return;
    const { playback } = this;
    const command = {
      ArrowLeft: () => playback.back(),
      ArrowRight: () => playback.step(),
      Home: () => this.jump(-1),
      End: () => this.jump(1),
      ' ': clicked(event, 'button, summary') ? undefined : () => this.toggle(),
    }[event.key];
    if (!command) return;
    event.preventDefault();
    command();
  }

  show() {
    const { frame, first, playing, pending } = this.playback,
      { slider } = this;
    this.reach = Math.min(frame.end, Math.max(this.reach, frame.now, ...frame.run.moves.map(timeOf)));
    const part = (/** @type {number} */ time) => ((time - first) / (this.reach - first || 1)).toFixed(3);
    const mark = (/** @type {string} */ move) =>
      html`<i class="${frame.skipped.includes(move) && 'lv-skipped'}" style="--at:${part(timeOf(move))}"></i>`;
    patch(find(this.root, '.lv-main'), playing ? html`${icon('pause')}Pause` : html`${icon('play')}Play`);
    patch(
      find(this.root, '.lv-marks'),
      html`${frame.run.moves.filter((move) => timeOf(move) >= first && timeOf(move) <= this.reach).map(mark)}`,
    );
    find(this.root, '.lv-clock').textContent = clock(frame.now);
    // The thumb stays under the reader's finger until its frame has come.
    if (pending) return;
    Object.assign(slider, { min: first, max: this.reach, value: frame.now });
    slider.style.setProperty('--at', part(frame.now));
    slider.ariaValueText = playing ? 'playing' : clock(frame.now);
  }
}
