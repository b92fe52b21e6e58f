// A live picture: the cluster with its invariants, its newest events, its controls and its time diagram.
/** @import {Frame, Pick, Point, Run, Scene, Story} from './types.js' */
/** @import {Engine} from './engine.js' */
/** @import {Note} from './notes.js' */
/* global TraceLabs */
import { Cluster } from './cluster.js';
import { Controls } from './controls.js';
import { clicked, element, find, html, patch } from './html.js';
import { icon } from './icons.js';
import { choose } from './menu.js';
import { clock, inWords, kindOfMove, menuOf, shortName } from './moves.js';
import { linkNote, skippedWarning } from './notes.js';
import { Playback } from './playback.js';
import { TimeDiagram } from './time-diagram.js';

/**
 * Says how to show an invariant. The checks stop at the first violation, so the same event may have broken others too.
 * @param {boolean} isBroken @param {Frame} frame
 */
const invariantStatus = (isBroken, frame) => {
  if (isBroken) return { className: 'lv-fails', mark: icon('cross'), label: 'is broken' };
  if (frame.broken) return { className: 'lv-unchecked', mark: icon('unknown'), label: 'is no longer checked' };
  return { className: 'lv-holds', mark: icon('check'), label: 'holds' };
};

/**
 * What surrounds the picture: the free picture of a lab, or a puzzle.
 * @typedef {object} Setting
 * @property {string} title
 * @property {string} tag The word before the title.
 * @property {Scene} scene
 * @property {Scene[]} [scenes] All scenes between which the reader can switch.
 * @property {{moves: string[], at: number}} [opening] The picture opens paused at this time, after these moves.
 * @property {Story} [story]
 * @property {boolean} [listsMoves] It lists the moves, and marks the skipped ones itself.
 * @property {Run} run The run before the reader's first move.
 * @property {number} start
 * @property {number} reach The slider reaches at least this time.
 * @property {(picture: Picture) => void} attach Fills the slots `.lv-above` and `.lv-below`.
 * @property {(picture: Picture) => void} show Is called after each change.
 * @property {(picture: Picture) => void} startAgain
 */

/** Milliseconds for which the run waits when the reader points at a message. */
const AT_POINTER = 900;
const CLUSTER_BUTTON = html`<button type="button" data-view="cluster" aria-pressed="true">Cluster</button>`;
const DIAGRAM_BUTTON = html`<button type="button" data-view="diagram" aria-pressed="false">Time diagram</button>`;
const CHECKS = html`<ul class="lv-invariants" aria-label="Invariants"></ul><p class="lv-meaning" role="status"></p>`;
const EVENTS = html`<ol aria-label="Earlier events"></ol><p aria-live="polite" aria-atomic="true"></p>`;
const FRAME = html`<div class="lv" role="group" tabindex="-1">
<div class="lv-head"><p class="lv-title"></p><div class="lv-tools">
<div class="lv-views" role="group" aria-label="View">${CLUSTER_BUTTON}${DIAGRAM_BUTTON}</div>
<button type="button" class="lv-share">${icon('link')}Share</button></div></div>
<div class="lv-note" role="status"></div><div class="lv-above"></div><div class="lv-diagram" hidden></div>
<div class="lv-live"><div class="lv-stage"><div class="lv-moves" aria-hidden="true"></div></div>
<div class="lv-verdict" role="alert"></div><div class="lv-below"></div>
<div class="lv-checks">${CHECKS}</div><div class="lv-events">${EVENTS}</div></div></div>`;

/**
 * A checker's message for a reader: without the nodes' addresses, and with its quoted names as code.
 * @param {string} message
 */
const sentence = (message) =>
  html`${message
    .replace(/ \(n\d+\)/g, '')
    .split('`')
    .map((part, i) => (i % 2 ? html`<code>${part}</code>` : part))}.`;

export class Picture {
  /**
   * The label of each action that was on offer. A list of moves needs it when the offer is gone.
   * @type {Map<string, string>}
   */
  labels = new Map();
  /** The invariant whose meaning is shown. */
  explained = '';
  /** The latest note, which may not be true of the current frame. @type {Note | undefined} */
  #note = undefined;

  /**
   * @param {{lab: string, engine: Engine, setting: Setting, frame: Frame, address: (link: string) => string}} given
   *   `address` makes the address of a shared run.
   */
  static async of(given) {
    const { facts, only } = given.setting.scene,
      fixedLinks = only.length > 0 && !only.includes('cut'),
      adapt = given.setting.story?.adapt;
    /** @type {Picture} */
    const picture = new Picture(
      given,
      await Cluster.of(given.lab, (pick, at) => picture.pick(pick, at), { facts, fixedLinks, adapt }),
    );
    return picture;
  }

  /** @param {Parameters<typeof Picture.of>[0]} given @param {Cluster} cluster */
  constructor({ lab, engine, setting, frame, address }, cluster) {
    this.lab = lab;
    this.setting = setting;
    this.cluster = cluster;
    this.root = element(FRAME);
    this.diagram = new TimeDiagram(this.part('diagram'));
    this.playback = new Playback(engine, (setting.story ?? setting.scene).pace, frame, {
      changed: () => this.show(),
      ticked: () => cluster.move(this.playback.time),
      moved: (moves) => this.announce(moves),
    });
    this.playback.first = setting.start;
    this.controls = new Controls(this.playback, () => setting.startAgain(this), setting.reach);
    this.root.ariaLabel = `${setting.tag}: ${setting.title}`;
    patch(this.part('title'), html`<span class="lv-tag">${setting.tag}</span> ${setting.title}`);
    this.part('stage').prepend(cluster.root);
    this.part('verdict').before(this.controls.root);
    this.part('share').addEventListener('click', () => this.share(address));
    this.listen();
    setting.attach(this);
  }

  /** @param {string} name */
  part(name) {
    return find(this.root, `.lv-${name}`);
  }

  listen() {
    const { playback } = this;
    this.root.addEventListener('keydown', (event) => this.part('live').hidden || this.controls.key(event));
    this.root.addEventListener('step', (event) =>
      /** @type {CustomEvent} */ (event).detail > 0 ? playback.step() : playback.back(),
    );
    this.root.addEventListener('jump', (event) => this.controls.jump(/** @type {CustomEvent} */ (event).detail));
    this.part('views').addEventListener('click', (event) =>
      this.view(clicked(event, 'button')?.dataset.view === 'diagram'),
    );
    this.part('invariants').addEventListener('click', (event) => {
      const name = clicked(event, 'button')?.dataset.name ?? '';
      this.explained = name === this.explained ? '' : name;
      this.show();
    });
    // A message is hard to hit while it moves, so the run waits for a moment when the reader points at one.
    let timer = 0;
    const point = (/** @type {PointerEvent} */ event) => {
      if (!playback.playing || !clicked(event, '.cl-message')) return;
      playback.hold('pointed');
      clearTimeout(timer);
      timer = window.setTimeout(() => playback.release('pointed'), AT_POINTER);
    };
    this.cluster.root.addEventListener('pointermove', point);
    this.cluster.root.addEventListener('pointerdown', point);
  }

  /** @param {Pick} pick @param {Point} at */
  async pick(pick, at) {
    const { playback } = this,
      open = Symbol('menu');
    await playback.hold(open);
    const menu = menuOf(pick, this.cluster),
      ended = { ...menu, note: 'The run has ended. Go back in time to make a move.', groups: [] };
    menu.note &&= TraceLabs.withoutRecords(this.lab, menu.note);
    const action = await choose(this.part('stage'), at, playback.ended ? ended : menu);
    if (action) playback.act(action);
    playback.release(open);
  }

  show() {
    const { frame, time, running, playing, pending, problem } = this.playback;
    const hadFocus = this.root.contains(document.activeElement);
    this.cluster.show(frame, running || time > frame.now ? time : undefined);
    for (const { action, label } of frame.nodes.flatMap((node) => node.offers)) this.labels.set(action, label);
    this.controls.show();
    this.root.classList.toggle('lv-running', running);
    this.root.classList.toggle('lv-broken', Boolean(frame.broken));
    Object.assign(this.root.dataset, { now: frame.now, playing, busy: pending > 0 });
    patch(
      this.part('invariants'),
      html`${frame.invariants.map(({ name, broken }) => {
        const { className, mark, label } = invariantStatus(broken, frame);
        return html`<li><button type="button"
 class="${className}" data-name="${name}"
 aria-expanded="${String(name === this.explained)}"
 aria-label="${shortName(name)} ${label}">${mark}${shortName(name)}</button></li>`;
      })}`,
    );
    const meaning = frame.invariants.find(({ name }) => name === this.explained)?.words.replace(/\.$/, '');
    patch(this.part('meaning'), html`${meaning && html`<b>${shortName(this.explained)}.</b> ${sentence(meaning)}`}`);
    const violation =
      frame.broken &&
      html`<p><b>${shortName(frame.broken.invariant)} is broken:</b> ${sentence(frame.broken.message)}</p>`;
    const failure = problem && html`<p><b>${problem.kind === 'panic' && 'A node panicked: '}</b>${problem.message}</p>`;
    patch(this.part('verdict'), html`${violation}${failure}`);
    this.tell(frame, playing);
    this.showNotes(frame);
    this.diagram.show(this.playback);
    this.setting.show(this);
    // The keys go on working when the button that had the focus is gone.
    if (hadFocus && !this.root.contains(document.activeElement)) this.cluster.stage.focus({ preventScroll: true });
  }

  /**
   * Heartbeats and the disk are left out, except in a single step. A screen reader is silent while the run plays.
   * @param {Frame} frame @param {boolean} playing
   */
  tell(frame, playing) {
    const cause = frame.events.findLast((event) => event.text === frame.broken?.event),
      newest = cause ?? frame.events.at(-1);
    const said = find(this.part('events'), 'p'),
      events = frame.events
        .filter((event) => event.index <= (newest?.index ?? 0))
        .filter((event) => (!event.dull && !['write', 'sync'].includes(event.kind)) || (event === newest && !playing))
        .slice(-3);
    if (!events.length && playing) return;
    const lines = events.map(
      ({ t, text }) => html`<time>${clock(t)}</time> <span>${TraceLabs.withoutRecords(this.lab, text)}</span>`,
    );
    said.ariaLive = playing ? 'off' : 'polite';
    patch(said, lines.pop() ?? html``);
    patch(find(this.part('events'), 'ol'), html`${lines.map((line) => html`<li>${line}</li>`)}`);
  }

  /** Names moves over the cluster, for a moment. @param {string[]} moves */
  announce(moves) {
    const said = element(
      html`<div>${moves.map((move) => html`<p>${icon(kindOfMove(move))}${this.inWords(move)}</p>`)}</div>`,
    );
    this.part('moves').replaceChildren(said);
    setTimeout(() => said.remove(), 1000 + 1200 * moves.length);
  }

  /** @param {string} move */
  inWords(move) {
    return inWords(move, this.playback.frame.nodes, this.labels);
  }

  /** @param {Note} note */
  setNote(note) {
    this.#note = note;
    this.showNotes(this.playback.frame);
  }

  /** @param {Frame} frame */
  showNotes(frame) {
    const skipped = !this.setting.listsMoves && skippedWarning(frame, (move) => this.inWords(move));
    patch(this.part('note'), html`${this.#note?.isTrueOf(frame) && this.#note.markup}${skipped}`);
  }

  /** @param {(link: string) => string} addressOf */
  async share(addressOf) {
    await this.playback.pause();
    const { frame } = this.playback;
    const address = addressOf(frame.link);
    // The state tells `live-run.js` that Back to this address doesn't have to open the run.
    history.replaceState({ isOpened: true }, '', address);

    // A browser may refuse the clipboard. The reader can then copy the text of the field.
    const isCopied = await navigator.clipboard?.writeText(address).then(
      () => true,
      () => false,
    );
    this.setNote(linkNote(frame, address, isCopied));
    this.part('note').querySelector('input')?.select();
  }

  /** Switches to the time diagram, or back to the cluster. @param {boolean} asDiagram */
  view(asDiagram) {
    [...this.part('views').children].forEach((button, i) => (button.ariaPressed = String(asDiagram === (i === 1))));
    this.part('diagram').hidden = !asDiagram;
    this.part('live').hidden = asDiagram;
    // Both of these call `show` if the view has changed.
    if (asDiagram) this.playback.hold('diagram');
    else this.playback.release('diagram');
  }
}
