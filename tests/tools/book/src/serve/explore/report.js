// Renders the text around the explorer's diagram: errors, invariants, the nodes' states and the path so far.
/* global TraceRun */
/** @import {Markup} from '/assets/live/html.js' */
/** @import {Reply, Frame, NodeSeen} from './snapshot.js' */
import { html } from '/assets/live/html.js';
import { icon } from '/assets/live/icons.js';
import { offersOf } from './snapshot.js';

const { brief, named, words, value } = TraceRun;

const MAX_LEFT_OUT_ITEMS = 12;

/** @type {(count: number, noun: string) => string} */
const pluralize = (count, noun) => `${count} ${noun}${count === 1 ? '' : 's'}`;

/** Returns the sentence that a screen reader announces after a step. @type {(reply: Reply, steps: number) => string} */
export const status = ({ frame, saved }, steps) => {
  if (!frame) return `After ${pluralize(steps, 'step')}: no state to show.`;

  const lastStep = frame.said[steps - 1];
  const messages = offersOf(frame, 'message').reduce((sum, offer) => sum + offer.count, 0);
  const timers = offersOf(frame, 'timer').length;

  const latest = lastStep ? `Now: ${lastStep}.` : 'All nodes have started.';
  const pending = frame.broken ? '' : ` Pending: ${pluralize(messages, 'message')}, ${pluralize(timers, 'timer')}.`;
  const savedAs = saved?.name ? ` Saved as ${saved.name}.` : '';
  return `${brief(frame.now)}, ${pluralize(steps, 'step')}. ${latest}${pending}${savedAs}`;
};

/** Explains why the run can't continue, if it can't. @type {(reply: Reply) => Markup} */
export const alert = ({ frame, ended, not_built: notBuilt, error }) => {
  const broken = frame?.broken;
  if (broken?.todo) return html`<b>To do: ${broken.todo}</b> This step needs it. Step back, or write it and run again.`;
  if (broken?.place) return html`<b>Your code panicked</b> at ${broken.place}: ${broken.message}`;
  if (broken) return html`<b>${named(broken.invariant)} is broken:</b> ${broken.message}`;
  if (ended) return html`<b>Your code didn't return from the last step (${ended.verdict}):</b> ${ended.message}`;
  if (notBuilt)
    return html`<b>Your code doesn't compile.</b> Fix it, then run again.<pre tabindex="0">${notBuilt}</pre>`;
  return error ? html`<b>That didn't work:</b> ${error}` : html``;
};

/**
 * Renders the remarks below the diagram. `untaken` is the number of the path's steps that come after the shown state.
 * @type {(reply: Reply, lab: string, untaken: number) => Markup}
 */
export const notes = ({ frame, saved, left_out: leftOut = [], output }, lab, untaken) => {
  const overflow = leftOut.length - MAX_LEFT_OUT_ITEMS;
  const more = overflow > 0 && html`<li>and ${overflow} more</li>`;
  const candidates = [
    frame?.parted && [
      html`The path gets stuck after ${pluralize(frame.parted.after, 'step')}. `,
      html`The next one, <code>${frame.parted.step}</code>, isn't possible: ${frame.parted.why}`,
    ],
    untaken > 0 && [
      html`The path keeps ${pluralize(untaken, 'more step')} for when you run it again. `,
      html`A new step starts a different path, and the browser's Back button returns to this one.`,
    ],
    saved?.error && html`Not saved: ${saved.error}`,
    saved?.name && [
      html`Saved as <b>${saved.name}</b> in <code>${saved.file}</code>. `,
      html`<code>cargo lab test ${lab}</code> runs it from now on, and <code>${saved.command}</code> prints it.`,
    ],
    leftOut.length > 0 &&
      html`These parts of the run are left out, because this page cannot repeat them or your code behaves differently:
<ul>${leftOut.slice(0, MAX_LEFT_OUT_ITEMS).map((text) => html`<li>${text}</li>`)}${more}</ul>`,
    output && html`Your code printed:<pre tabindex="0">${output}</pre>`,
  ];
  return html`${candidates.filter(Boolean).map((note) => html`<div>${note}</div>`)}`;
};

/** @type {(frame?: Frame) => Markup} */
export const invariants = (frame) =>
  html`${frame?.watched.map((invariant) => {
    const name = named(invariant);
    if (frame.unchecked.includes(invariant)) {
      return html`<li class="le-unchecked">${icon('unknown')}${name}: not checked after a crash</li>`;
    }
    if (!frame.broken) return html`<li>${icon('check')}${name}</li>`;

    // The checks stop at the first violation, so the same step may have broken this invariant too.
    if (name !== named(frame.broken.invariant)) {
      return html`<li class="le-unchecked">${icon('unknown')}${name}: unknown</li>`;
    }
    return html`<li class="le-fails">${icon('cross')}${name}: broken</li>`;
  })}`;

/** @type {(view: unknown) => Record<string, unknown>} */
const fieldsOf = (view) => (typeof view === 'object' ? { ...view } : { view });

/**
 * Renders every field of a node's view. A change is spelled out, so that it doesn't depend on color alone.
 * @type {(node: NodeSeen) => Markup}
 */
export const state = (node) => {
  const before = fieldsOf(node.before);
  const rows = Object.entries(fieldsOf(node.view)).map(([name, field]) => {
    const now = value(field);
    const was = name in before ? value(before[name]) : now;
    const change = was !== now && html` <small>changed, was ${was}</small>`;
    return html`<div class="${was !== now && 'le-changed'}"><dt>${words(name)}</dt><dd>${now}${change}</dd></div>`;
  });

  const fields = rows.length ? html`<dl>${rows}</dl>` : html`<p>shows nothing</p>`;
  const badge = node.state !== 'up' && html` <b>${node.state}</b>`;
  return html`<li class="le-card"><h2>${node.name}${badge}</h2>${fields}</li>`;
};

/** @type {(steps: string[], frame?: Frame) => Markup} */
export const path = (steps, frame) =>
  html`${steps.map((step, i) => {
    if (frame && i >= frame.path.length) return html`<li class="le-untaken">not taken: <code>${step}</code></li>`;
    return html`<li><span>${frame?.said[i] ?? step}</span> <button type="button" data-to="${i + 1}"
 aria-label="Back to here: after step ${i + 1}">Back to here</button></li>`;
  })}`;
