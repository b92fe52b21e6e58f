// <lab-explore> is the page of `cargo lab explore`. It draws the learner's nodes, and lets them choose each step.
//
// A run is identified by a scene and a path, which is the list of steps taken so far. Every choice posts the whole
// path, and the server replies with the whole state. Both the scene and the path are kept in the URL, so the browser's
// Back button undoes a step, and the URL links to the current state. If the learner's code can't take all the steps,
// the path still keeps them, so that they run again once they fit.
/** @import {Reply, Action, Frame} from './explore/snapshot.js' */
import { Markup, clicked, element, find, html, patch } from '/assets/live/html.js';
import { icon } from '/assets/live/icons.js';
import { parseAnswer } from '/assets/live/json.js';
import { Picture } from './explore/picture.js';
import * as report from './explore/report.js';
import { offersOf } from './explore/snapshot.js';

/** @typedef {{scene?: string, path?: string[], from?: string, newest?: number, save?: boolean}} Query */

/** The faults that can hit the next handler: the suffix to append to its step, and the label in the menu. */
const HANDLER_FAULTS = [
  ['', 'runs to completion'],
  [' | cut 0', 'crashes before its first effect'],
  [' | cut 1', 'crashes after 1 effect'],
  [' | cut 2', 'crashes after 2 effects'],
  [' | cut 3', 'crashes after 3 effects'],
  [' | stall 0', 'pauses before its first effect'],
  [' | stall 1', 'pauses after 1 effect'],
  [' | stall 2', 'pauses after 2 effects'],
  [' | slow 0', 'is slow in its first sync'],
  [' | badsync 0', 'fails in its first sync'],
];

/** How often the page checks whether the learner has saved a file. */
const POLL_INTERVAL_MS = 1000;

const OUTDATED = 'This run is from before your last edit. Run it again to check these steps on your new code.';
const LAST_FAILURE_BUTTON = html`<button type="button" data-do="last">Start from the last failure</button>`;
const BACK_BUTTON = html`<button type="button" data-do="back" aria-keyshortcuts="u">${icon('back')}Step back</button>`;
const FAULT_OPTIONS = HANDLER_FAULTS.map(([key, word]) => html`<option value="${key}">${word}</option>`);
const LINK_BUTTON = html`<button type="button" data-do="link">Copy the link</button>`;
const KEYS_HINT = html`While this panel has focus, <kbd>u</kbd> steps back and <kbd>r</kbd> runs the path again.`;
const PAGE = html`<div class="le-row"><label>Scene <select class="le-scenes"></select></label>
<button type="button" data-do="scene">Start</button>${LAST_FAILURE_BUTTON}</div>
<div class="le-figure"><div class="le-row" role="group" aria-label="Steps">
${BACK_BUTTON}<span class="le-time"></span>
<label>The next handler <select class="le-fate">${FAULT_OPTIONS}</select></label></div>
<div class="le-picture" hidden></div>
<p class="le-says" role="status" tabindex="-1">Building your code …</p>
<div class="le-checks"><p class="le-outdated" role="status"></p>
<ul class="le-invariants" aria-label="Invariants"></ul></div><div class="le-alert" role="alert"></div></div>
<div class="le-notes"></div>
<div class="le-row" role="group" aria-label="The path"><button type="button" data-do="first">To the start</button>
<button type="button" data-do="again" aria-keyshortcuts="r">Run again with your current code</button>
<button type="button" data-do="save">Save as a regression</button>${LINK_BUTTON}</div>
<p class="le-hint">${KEYS_HINT} When you save a file, the next step uses your new code.</p>
<details open><summary>The state of each node</summary><ul class="le-states"></ul></details>
<details open><summary>The path so far</summary><ol class="le-path"></ol></details>
<div class="le-run"></div>`;

/**
 * Sends a query to the server. This never rejects: a failure becomes the reply's `error`.
 * @type {(lab: string, query: Query) => Promise<Reply>}
 */
const post = async (lab, query) => {
  let text;
  try {
    const body = JSON.stringify({ newest: 1, ...query });
    const response = await fetch(`/.lab/explore/${lab}`, { method: 'POST', body });
    text = await response.text();
    return parseAnswer(text);
  } catch (error) {
    return { error: text ?? `The server isn't responding (${error}). Is \`cargo lab explore\` still running?` };
  }
};

/**
 * Returns a string that changes with each save, or `undefined` if the server is down, which the next step will report.
 * @type {(lab: string) => Promise<string | undefined>}
 */
const codeVersion = (lab) =>
  fetch(`/.lab/yours/${lab}`, { cache: 'no-store' })
    .then((response) => (response.ok ? response.text() : undefined))
    .catch(() => undefined);

class LabExplore extends HTMLElement {
  lab = this.getAttribute('lab') ?? '';
  position = { scene: '', path: /** @type {string[]} */ ([]) };
  /** @type {Frame | undefined} */
  frame;
  /** @type {Promise<Picture> | undefined} */
  picture;
  /** Replies to any earlier query are ignored. @type {Query | undefined} */
  latestQuery;
  /** The `codeVersion` from right before the query whose reply is shown. @type {string | undefined} */
  shownCode;

  /** The buttons' handlers, keyed by their `data-do` attribute. @type {Record<string, () => unknown>} */
  commands = {
    scene: () => this.send({ scene: this.select('scenes').value, path: [] }, 'pushState'),
    last: () => this.send({ from: 'last' }, 'pushState'),
    back: () => this.takenSteps && this.goTo(this.takenSteps - 1),
    first: () => this.goTo(0),
    again: () => this.loadFromUrl(),
    save: () => this.send({ ...this.position, save: true }),
    link: () => this.copyLink(),
  };

  connectedCallback() {
    if (this.picture) return;
    this.className = 'le';
    patch(this, PAGE);
    this.picture = Picture.create(this.lab, this.section('picture'), (frame, action) => this.perform(frame, action));

    this.addEventListener('click', (event) => this.onClick(event));
    this.addEventListener('keydown', (event) => this.onKey(event));
    addEventListener('popstate', () => this.loadFromUrl());
    setInterval(() => document.hidden || this.checkForEdits(), POLL_INTERVAL_MS);
    this.loadFromUrl();
  }

  async checkForEdits() {
    const { shownCode } = this;
    const currentCode = await codeVersion(this.lab);
    if (!shownCode || !currentCode || shownCode !== this.shownCode) return;
    patch(this.section('outdated'), html`${currentCode !== shownCode && OUTDATED}`);
  }

  /** @param {string} name */
  section(name) {
    return find(this, `.le-${name}`);
  }

  /** @param {string} name */
  select(name) {
    return /** @type {HTMLSelectElement} */ (this.section(name));
  }

  /** Starts from the URL, which names either a recorded run (`from`), or a scene and its steps. */
  loadFromUrl() {
    const params = new URLSearchParams(location.hash.slice(1));
    const from = params.get('from');
    return from
      ? this.send({ from }, 'replaceState')
      : this.send({ scene: params.get('scene') ?? '', path: params.getAll('step') });
  }

  /** How many of the path's steps lead to the state that's shown. */
  get takenSteps() {
    return (this.frame ?? this.position).path.length;
  }

  urlHash() {
    const { scene, path } = this.position;
    return `#${new URLSearchParams([['scene', scene], ...path.map((step) => ['step', step])])}`;
  }

  /**
   * Sends a query, and shows the reply.
   * @param {Query} query
   * @param {'pushState' | 'replaceState'} [historyMethod] How the new path enters the browser's history.
   */
  async send(query, historyMethod) {
    this.latestQuery = query;
    this.ariaBusy = 'true';
    const code = await codeVersion(this.lab);
    const [reply, picture] = await Promise.all([post(this.lab, query), this.picture]);
    if (this.latestQuery !== query) return;

    // If the learner's code didn't return, there's no frame. Keep the path anyway, so that they can step back.
    const { frame } = reply;
    const { scene = '' } = frame ?? query;
    const path = frame ? [...frame.path, ...(query.path ?? []).slice(frame.path.length)] : query.path;
    if (path) this.position = { scene, path };
    if (historyMethod && path && location.hash !== this.urlHash()) history[historyMethod](null, '', this.urlHash());

    // Only the reply to `from` says what the path leaves out, but that's still true when the same path runs again.
    if (frame && query.from) history.replaceState({ leftOut: reply.left_out }, '');
    if (frame) reply.left_out = history.state?.leftOut;

    if (query.save && !frame) reply.saved = { error: "the steps couldn't be run." };

    const hadFocus = this.contains(document.activeElement);
    this.frame = frame;
    this.shownCode = code;
    picture?.show(frame);
    this.show(reply);
    this.ariaBusy = null;

    // The step may have removed the timer or the button that had the focus.
    const hasFocus = this.contains(document.activeElement) && document.activeElement?.checkVisibility();
    if (hadFocus && !hasFocus) (frame ? picture?.cluster.stage : this.section('says'))?.focus({ preventScroll: true });
  }

  /** @param {Reply} reply */
  show(reply) {
    const { frame, scenes } = reply;
    const { path } = this.position;
    if (scenes) {
      const options = scenes.map(({ name, title }) => html`<option value="${name}">${name}: ${title}</option>`);
      patch(this.section('scenes'), html`${options}`);
    }
    if (frame) this.select('scenes').value = frame.scene;
    const waitButtons = this.waitActions().map(
      ({ word }, i) => html`<button type="button" data-wait="${i}">${icon('fire')}${word}</button>`,
    );
    patch(this.section('time'), html`${waitButtons}`);

    this.section('says').textContent = report.status(reply, this.takenSteps);
    patch(this.section('outdated'), html``);
    patch(this.section('invariants'), report.invariants(frame));
    patch(this.section('alert'), report.alert(reply));
    patch(this.section('notes'), report.notes(reply, this.lab, path.length - this.takenSteps));
    patch(this.section('states'), html`${frame?.nodes.map(report.state)}`);
    patch(this.section('path'), report.path(path, frame));

    for (const name of ['back', 'first', 'save'])
      find(this, `.le-row [data-do=${name}]`).ariaDisabled = String(!this.takenSteps);
    if (frame) this.showRun(frame);
    Object.assign(this.dataset, { hash: frame?.hash ?? '', steps: this.takenSteps });
  }

  /** Shows the run so far in the book's trace player. @param {Frame} frame */
  showRun({ trace, figure }) {
    const player = element(html`<trace-player>${new Markup(figure)}</trace-player>`);
    player.firstElementChild?.prepend(
      Object.assign(document.createElement('script'), { type: 'application/json', text: JSON.stringify(trace) }),
    );
    this.section('run').replaceChildren(trace.events.length ? player : '');
    if (player.isConnected) /** @type {HTMLElement & {draw(): void}} */ (player).draw();
  }

  /** Returns the actions that let time pass. */
  waitActions() {
    return this.frame ? offersOf(this.frame, 'time').flatMap((offer) => offer.deeds) : [];
  }

  /** @param {MouseEvent} event */
  onClick(event) {
    const button = clicked(event, '.le-row button, .le-path button');
    if (!button || button.ariaDisabled === 'true' || this.ariaBusy) return;

    const { wait, to, do: command = '' } = button.dataset;
    if (wait && this.frame) this.perform(this.frame, this.waitActions()[Number(wait)]);
    else if (to) this.goTo(Number(to));
    else this.commands[command]();
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    // Otherwise mdBook turns the page on ← and →, no matter what has the focus.
    if (event.key.startsWith('Arrow')) event.stopPropagation();

    const command = { u: 'back', r: 'again' }[event.key];
    if (!command || event.altKey || event.ctrlKey || event.metaKey || clicked(event, 'select, input, textarea')) return;
    event.preventDefault();
    event.stopPropagation();
    if (!this.ariaBusy) this.commands[command]();
  }

  /**
   * Appends an action's steps to the path, along with the selected fault if the action runs a handler.
   * @param {Frame} frame The state in which the action was offered.
   * @param {Action} action
   */
  perform({ scene, path }, action) {
    const fault = this.select('fate');
    const steps = [...action.steps];
    if (action.handler) steps[steps.length - 1] += fault.value;
    fault.value = '';
    this.send({ scene, path: [...path, ...steps], newest: steps.length }, 'pushState');
  }

  /** Goes back to the state after this many steps. @param {number} steps */
  goTo(steps) {
    return this.send({ scene: this.position.scene, path: this.position.path.slice(0, steps) }, 'pushState');
  }

  async copyLink() {
    history.replaceState(history.state, '', this.urlHash());
    const copied = await navigator.clipboard?.writeText(location.href).then(
      () => true,
      () => false,
    );
    this.section('says').textContent = copied
      ? 'Link copied. It opens this state, running your own code.'
      : 'Copy the link from the address bar.';
  }
}

customElements.define('lab-explore', LabExplore);
