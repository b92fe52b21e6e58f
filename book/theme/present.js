// "Present" fills the screen with one picture. A clicker's keys reach the picture as the event `step`, and Home and End
// as `jump`. The event's detail is 1 for forward, and -1 for back.
'use strict';
(() => {
  const PICTURES = 'live-run, trace-player, lab-schedule, lab-history, lab-chart, figure.drawing';
  /** @type {Record<string, number | undefined>} */
  const STEPS = { PageDown: 1, ArrowRight: 1, ArrowDown: 1, PageUp: -1, ArrowLeft: -1, ArrowUp: -1 };
  /** @type {Record<string, number | undefined>} */
  const JUMPS = { End: 1, Home: -1 };
  /** The parts of a picture that take these events. */
  const PLAYERS = '.lv, .tp, .lab-schedule, .lab-history';
  /** The pixels below the picture, for the button that leaves. */
  const FOOT = 30;
  const page = document.documentElement;

  class Presentation {
    ended = new AbortController();
    sizes = new ResizeObserver(() => this.fit());
    /** The picture's greatest height with `player`. Its scale must not change with each line of a caption. */
    height = 0;
    /** A picture that's still loading has none, and its placeholder may be taller. @type {Element | undefined} */
    player = undefined;

    /** @param {HTMLElement} picture @param {HTMLElement} button */
    constructor(picture, button) {
      this.picture = picture;
      this.button = button;
      const { signal } = this.ended;
      this.show(true);
      picture.tabIndex = -1;
      picture.focus();
      this.sizes.observe(picture);
      button.onclick = () => this.end();
      addEventListener('resize', () => this.fit(), { signal });
      addEventListener('beforeprint', () => this.end(), { signal });
      // Pictures keep the arrow keys from the page.
      for (const one of [picture, page]) one.addEventListener('keydown', (event) => this.onKey(event), { signal });
      page.addEventListener('fullscreenchange', () => document.fullscreenElement || this.end(), { signal });
      // Where the browser has no full screen, the picture fills the window.
      if (document.fullscreenEnabled) page.requestFullscreen();
    }

    /** @param {boolean} isOn */
    show(isOn) {
      page.classList.toggle('presenting', isOn);
      this.picture.classList.toggle('presented', isOn);
      this.button.textContent = isOn ? 'Exit (Esc)' : 'Present';
    }

    fit() {
      const { offsetWidth, offsetHeight, style } = this.picture;
      const player = this.part(PLAYERS);
      this.height = player === this.player ? Math.max(this.height, offsetHeight) : offsetHeight;
      this.player = player;

      const scale = Math.min(innerWidth / offsetWidth, (innerHeight - FOOT) / this.height);
      style.setProperty('--scale', String(scale));
      style.setProperty('--top', `${(innerHeight - FOOT - scale * this.height) / 2}px`);
    }

    /** The innermost of the visible parts that match. @param {string} selector */
    part(selector) {
      const parts = /** @type {HTMLElement[]} */ ([...this.picture.querySelectorAll(selector)]);
      return parts.findLast((part) => part.offsetWidth > 0);
    }

    /** @param {KeyboardEvent} event */
    onKey(event) {
      event.stopPropagation();
      if (event.defaultPrevented || event.altKey || event.ctrlKey || event.metaKey) return;
      const { key } = event;
      const target = /** @type {Element} */ (event.target);
      if (key.startsWith('Arrow') && target.matches('input, select, [role=tab]')) return;
      if (key === ' ' && target.matches('input, select, button, summary')) return;
      if (JUMPS[key] && target.matches('input[type=range], select')) return;

      const detail = STEPS[key] ?? JUMPS[key];
      if (detail) this.part(PLAYERS)?.dispatchEvent(new CustomEvent(STEPS[key] ? 'step' : 'jump', { detail }));
      // A clicker's start button sends F5, which would discard the run.
      else if (key === ' ' || key === 'F5') this.part('[data-do=play]')?.click();
      else if (key === 'Escape') this.end();
      else return;
      event.preventDefault();
    }

    async end() {
      this.ended.abort();
      this.sizes.disconnect();
      this.show(false);
      this.button.onclick = () => new Presentation(this.picture, this.button);
      this.button.focus({ preventScroll: true });
      if (document.fullscreenElement) await document.exitFullscreen();
      this.picture.scrollIntoView({ block: 'center' });
    }
  }

  for (const picture of document.querySelectorAll(PICTURES)) {
    if (picture.parentElement?.closest(PICTURES)) continue;
    const row = Object.assign(document.createElement('div'), { className: 'present' });
    const button = Object.assign(document.createElement('button'), { type: 'button', textContent: 'Present' });
    button.onclick = () => new Presentation(/** @type {HTMLElement} */ (picture), button);
    row.append(button);
    picture.after(row);
  }
})();
