// The frame of a puzzle: its goal, a hint, "Show me", and then the same moves without the bug.
/** @import {About, Puzzle, Run, Scene} from './types.js' */
/** @import {Picture, Setting} from './picture.js' */
import { clicked, html, patch } from './html.js';
import { icon } from './icons.js';
import { clock, kindOfMove, shortName, timeOf } from './moves.js';

/** @type {(command: string, name: string, label: string, main?: boolean) => import('./html.js').Markup} */
export const button = (command, name, label, main) =>
  html`<button type="button" data-do="${command}" class="${main && 'lv-main'}">${icon(name)}${label}</button>`;

/** @implements {Setting} */
export class PuzzleSetting {
  tag = 'Break it';
  hinted = false;
  /** The moves that "Show me" has made, until the reader starts again. @type {string | undefined} */
  shown = undefined;
  /** How far the run without the bug is shown. */
  until = 0;

  /** @param {About} about @param {Scene} scene @param {Puzzle} puzzle */
  constructor(about, scene, puzzle) {
    this.puzzle = puzzle;
    this.scene = scene;
    this.title = puzzle.title;
    this.start = puzzle.start;
    this.reach = puzzle.until;
    this.bug = about.bugs.find((bug) => bug.id === puzzle.bug);
    /** @type {Run} */
    this.run = { scene: puzzle.scene, seed: puzzle.seed, bug: puzzle.bug || null, moves: puzzle.before };
  }

  /** @param {Picture} picture */
  attach(picture) {
    const { puzzle } = this,
      { playback } = picture;
    /** @type {Record<string, () => unknown>} */
    const commands = {
      hint: () => {
        this.hinted = !this.hinted;
        this.show(picture);
      },
      show: () => {
        const moves = [...puzzle.before, ...puzzle.solution];
        this.shown = moves.join();
        return this.replay(picture, { ...this.run, scene: puzzle.scene, moves }, puzzle.until);
      },
      fix: () => {
        this.until = Math.min(playback.frame.end, Math.max(puzzle.until, playback.frame.now + this.scene.pace));
        return this.replay(picture, { ...playback.frame.run, bug: null }, this.until);
      },
      again: () => this.startAgain(picture),
      guide: () => this.guide(picture),
    };
    picture
      .part('above')
      .addEventListener('click', (event) => commands[clicked(event, '[data-do]')?.dataset.do ?? '']?.());
  }

  /** In a `guided` puzzle, the solution's next move, while the reader follows it. @param {Picture} picture */
  nextMove({ root, playback }) {
    const made = this.ownMoves(playback.frame.run);
    const { solution } = this.puzzle;
    return root.closest('[guided]') && made.every((move, i) => move === solution[i])
      ? solution[made.length]
      : undefined;
  }

  /** Makes that move, and plays until the one after it is due. @param {Picture} picture */
  async guide(picture) {
    const { playback } = picture;
    const move = this.nextMove(picture);
    if (!move) return;
    picture.view(false);
    await playback.load({ ...this.run, moves: [...playback.frame.run.moves, move] }, timeOf(move));
    const next = this.nextMove(picture);
    playback.last = next ? timeOf(next) : Infinity;
    playback.announce([move]);
    playback.play(true);
  }

  /** @param {Picture} picture @param {Run} run @param {number} until */
  async replay(picture, run, until) {
    const { playback } = picture;
    picture.view(false);
    playback.last = until;
    picture.controls.reach = Math.max(picture.controls.reach, until);
    await playback.load(run, this.start);
    // The button that was pressed may be gone.
    picture.cluster.stage.focus({ preventScroll: true });
    picture.part('outcome').scrollIntoView({ block: 'nearest' });
    playback.announce(this.ownMoves(run).filter((move) => timeOf(move) <= this.start));
    playback.play(true);
  }

  /** @param {Picture} picture */
  startAgain({ playback }) {
    this.shown = undefined;
    playback.last = Infinity;
    playback.play(false);
    playback.load(this.run, this.start);
  }

  /** @param {Run} run */
  ownMoves(run) {
    return run.moves.slice(this.puzzle.before.length);
  }

  /** @param {Picture} picture */
  show(picture) {
    const { puzzle } = this,
      { frame } = picture.playback,
      fixed = !frame.run.bug,
      [state, outcome] = this.outcome(picture);
    picture.root.dataset.puzzle = state;
    const bugStatus =
      this.bug && (fixed ? 'The bug is now switched off.' : `The code has a bug, ${this.bug.name}: ${this.bug.title}`);
    patch(
      picture.part('above'),
      html`<div class="lv-goal"><p><b>Goal:</b> ${puzzle.goal}</p>
<div class="lv-buttons"><button type="button" data-do="hint"
 aria-expanded="${String(this.hinted)}">${icon('hint')}Hint</button>${button('show', 'eye', 'Show me')}</div>
<p class="lv-hint" role="status">${this.hinted && puzzle.hint}</p></div>
<div class="lv-outcome lv-${state}" role="status">${outcome}</div>`,
    );
    const moves = this.ownMoves(frame.run).map((move) => {
      const skipped = frame.skipped.includes(move) && html` <em>(not possible in this run)</em>`;
      return html`<li class="${timeOf(move) > frame.now && 'lv-later'}">${icon(kindOfMove(move))}
<span>${picture.inWords(move)}${skipped}</span> <time>${clock(timeOf(move))}</time></li>`;
    });
    const list = moves.length > 0 && html`<ol aria-label="Moves">${moves}</ol>`;
    patch(picture.part('below'), html`<div class="lv-made"><p class="lv-code">${bugStatus}</p>${list}</div>`);
  }

  /**
   * The state of the puzzle, and what the reader is told in it.
   * @param {Picture} picture @returns {[string, unknown]}
   */
  outcome(picture) {
    const { puzzle } = this,
      { playback } = picture,
      { frame } = playback,
      { broken, run } = frame,
      name = shortName(puzzle.invariant);
    const shown = this.shown !== '' && this.shown === run.moves.join(),
      again = button('again', 'again', 'Start again');
    if (!run.bug && !broken) {
      if (frame.now < this.until)
        return ['fixing', html`<p><b>The same moves without the bug.</b> ${puzzle.lesson}</p>`];
      return ['fixed', html`<p><b>Without the bug, ${name} holds.</b> ${puzzle.lesson}</p>${again}`];
    }
    if (broken?.invariant === puzzle.invariant && run.bug) {
      const words = shown ? html`<b>These moves break ${name}.</b>` : html`<b>Solved.</b> You have broken ${name}.`;
      return [
        shown ? 'shown' : 'solved',
        html`<p>${words}</p>${button('fix', 'play', 'Same moves without the bug', true)}`,
      ];
    }
    if (playback.ended) return ['missed', html`<p>The run has ended, but ${name} still holds.</p>${again}`];
    if (shown) return ['showing', html`<p>Watch one solution.</p>`];
    if (frame.now > puzzle.until)
      return ['open', html`<p>${name} still holds. Try another move, or start again.</p>${again}`];
    const next = this.nextMove(picture);
    if (next && frame.now >= timeOf(next)) {
      const offer = button('guide', kindOfMove(next), picture.inWords(next), true);
      return ['open', html`${offer}<p>Or make your own move: click a node, a message or a link.</p>`];
    }
    if (this.ownMoves(run).length)
      return [
        'open',
        html`<p>${playback.playing ? 'Watch' : 'Press Play to see'} what follows, or make another move.</p>`,
      ];
    return [
      'open',
      html`<p>Your move: click a node, a message or a link. Play and the step buttons let time pass.</p>`,
    ];
  }
}
