// Renders the bar below the verdict. Nothing ever clears it: each message names the version of the run and the code
// that it's about, and only appears while the page shows that version.
import { html } from '/assets/live/html.js';

/** @typedef {import('./types.js').Message} Message */
/** @typedef {import('./types.js').Story} Story */
/** @typedef {import('./types.js').Version} Version */

const NO_RUN = "There's no run to show. After a test fails in a simulated run, press p in `cargo lab`.";
const AGAIN_BUTTON = html`<button type="button" data-do="again">Run it again</button>`;
const NEWEST_BUTTON = html` <button type="button" data-do="newest">Show the latest failure</button>`;
const OUTDATED = html`This run is from before your last edit. ${AGAIN_BUTTON}`;

/** @type {(a?: Version | null, b?: Version | null) => boolean} */
export const isSameVersion = (a, b) => a?.run === b?.run && a?.edits === b?.edits;

/**
 * @param {object} state
 * @param {Story | null} [state.story] It's `null` if the server has no run.
 * @param {string} state.problem Why the last request failed, if it did.
 * @param {Message} [state.activity] What the server is doing.
 * @param {Message} [state.report] What came of the last task.
 */
export const status = ({ story, problem, activity, report }) => {
  if (problem) return html`${problem}`;
  if (activity && isSameVersion(activity.version, story?.version)) return html`${activity.text}`;

  const parts = [
    story === null && NO_RUN,
    story?.version.edits && OUTDATED,
    report && isSameVersion(report.version, story?.version) && [report.text, report.offersNewest && NEWEST_BUTTON],
  ];
  return html`${parts.filter(Boolean).map((part) => html`<p>${part}</p>`)}`;
};
