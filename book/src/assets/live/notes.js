// The notes above a diagram. Nothing clears a note: it says which frames it's true of, and only shows with those.
/** @import {Frame} from './types.js' */
/** @import {Markup} from './html.js' */
import { html } from './html.js';
import { clock, timeOf } from './moves.js';

/** @typedef {{markup: Markup, isTrueOf: (frame: Frame) => boolean}} Note */

/**
 * A frame's link contains its run, its time and a hash of its events, so equal links mean the same moment.
 * @type {(frame: Frame, markup: Markup) => Note}
 */
const aboutMoment = (frame, markup) => ({ markup, isTrueOf: ({ link }) => link === frame.link });

/** @type {(frame: Frame, markup: Markup) => Note} */
const aboutRun = (frame, markup) => ({
  markup,
  isTrueOf: ({ run }) => JSON.stringify(run) === JSON.stringify(frame.run),
});

/** @type {(frame: Frame, address: string, isCopied: boolean) => Note} */
export const linkNote = (frame, address, isCopied) => {
  const text = isCopied ? 'Copied a link to this moment.' : 'This link opens the run at this moment.';
  const field = html`<input type="text" readonly aria-label="Link to this run" value="${address}">`;
  return aboutMoment(frame, html`<p>${text} ${field}</p>`);
};

/** @param {Frame} frame The engine's response to a link. */
export const sharedNote = (frame) => {
  const same = html`<p>This is a shared run. Rewind it to see how it started, or continue from here.</p>`;
  const changed = html`<p class="lv-warning"><b>The lab has changed since this run was shared.</b> These are the same
moves on the current code, so the run may end differently.</p>`;
  return frame.changed ? aboutRun(frame, changed) : aboutMoment(frame, same);
};

/** @type {(frame: Frame, reason: string) => Note} */
export const badLinkNote = (frame, reason) =>
  aboutMoment(frame, html`<p class="lv-warning"><b>Can’t open the link.</b> ${reason}</p>`);

/** @param {Frame} frame A frame whose moves were made with other code. */
export const otherCodeNote = (frame) => {
  const text = 'Your moves keep their times when the code changes, so check that they still hit the right messages.';
  return aboutRun(frame, html`<p>${text}</p>`);
};

/**
 * Lists the moves that weren't possible at their time. Without them, a run can miss a bug that's still there.
 * @type {(frame: Frame, describe: (move: string) => string) => Markup}
 */
export const skippedWarning = ({ skipped }, describe) => {
  if (!skipped.length) return html``;

  const count = skipped.length === 1 ? 'One move was' : `${skipped.length} moves were`;
  const moves = skipped.map((move) => `${describe(move)} at ${clock(timeOf(move))}.`).join(' ');
  return html`<p class="lv-warning"><b>${count} no longer possible, so this run may miss a bug.</b>
Skipped: ${moves}</p>`;
};
