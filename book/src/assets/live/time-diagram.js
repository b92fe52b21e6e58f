// The "Time diagram" view of a live run: its events up to the current frame, in the player for recorded runs.
/** @import {Frame} from './types.js' */
/** @import {Playback} from './playback.js' */
import { Markup, element, html } from './html.js';

export class TimeDiagram {
  /** The frame that's drawn, or about to be. A hidden diagram has none. @type {Frame | undefined} */
  #frame = undefined;

  /** @param {HTMLElement} root */
  constructor(root) {
    this.root = root;
  }

  /** Draws the current frame, unless it's drawn already or about to be replaced. @param {Playback} playback */
  async show({ engine, frame, pending }) {
    const wanted = this.root.hidden ? undefined : frame;
    if (pending || wanted === this.#frame) return;
    this.#frame = wanted;
    this.root.replaceChildren();
    if (!wanted) return;

    const { diagram, error } = await engine.ask({ ask: 'trace', run: frame.run, at: frame.now });
    if (wanted !== this.#frame) return;

    const content = element(
      diagram ? html`<trace-player>${new Markup(diagram.figure)}</trace-player>` : html`<p>${error?.message}</p>`,
    );
    content.querySelector('.trace')?.prepend(
      Object.assign(document.createElement('script'), {
        type: 'application/json',
        text: JSON.stringify(diagram?.trace),
      }),
    );
    this.root.replaceChildren(content);
  }
}
