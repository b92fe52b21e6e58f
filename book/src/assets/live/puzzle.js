// The frame of a puzzle: its goal, a hint, "Show me", and then the same moves without the bug.
/** @import {About, Frame, Puzzle, Run, Scene, Story} from './types.js' */
/** @import {Picture, Setting} from './picture.js' */
import { clicked, html, patch } from './html.js';
import { icon } from './icons.js';
import { clock, kindOfMove, shortName, timeOf } from './moves.js';

/** @type {(command: string, name: string, label: string, main?: boolean) => import('./html.js').Markup} */
export const button = (command, name, label, main) =>
  html`<button type="button" data-do="${command}" class="${main && 'lv-main'}">${icon(name)}${label}</button>`;

/** A fault that's still in effect. Ending it is often the last move of a solution. @param {Frame} frame */
const looseEnd = ({ messages, nodes }) => {
  if (messages.some(({ state }) => state === 'held')) return 'A message is still being held.';
  const stopped = nodes.find(({ state }) => state === 'down' || state === 'paused');
  return stopped && `${stopped.name[0].toUpperCase()}${stopped.name.slice(1)} is still ${stopped.state}.`;
};

/** @implements {Setting} */
export class PuzzleSetting {
  tag = 'Break it';
  listsMoves = true;
  hinted = false;
  /** The moves that "Show me" has made, until the reader starts again. @type {string | undefined} */
  shown = undefined;
  /** How far the run without the bug is shown. */
  until = 0;
  /** The story's button that was pressed is gone, and the next one gets its focus. */
  passesFocus = false;

  /**
   * @param {About} about @param {Scene} scene @param {Puzzle} puzzle
   * @param {{story?: Story, onward?: HTMLAnchorElement | null}} [page] `onward` is offered after the solution.
   */
  constructor(about, scene, puzzle, { story, onward } = {}) {
    this.story = story;
    this.onward = onward && html`<a class="lv-onward" href="${onward.href}">${onward.textContent} →</a>`;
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
    for (const part of ['above', 'below'])
      picture
        .part(part)
        .addEventListener('click', (event) => commands[clicked(event, '[data-do]')?.dataset.do ?? '']?.());
  }

  /** The label of the story's button that makes this move. @param {string} move */
  labelOf(move) {
    return this.story?.buttons[move.slice(move.indexOf(' ') + 1)];
  }

  /** The rest of the solution, while the reader follows the story. @param {Run} run */
  movesLeft(run) {
    const made = this.ownMoves(run),
      { solution } = this.puzzle;
    return this.story && made.every((move, i) => move === solution[i]) ? solution.slice(made.length) : [];
  }

  /** Makes the moves of the story's next button, and plays until the one after it is due. @param {Picture} picture */
  async guide(picture) {
    const { playback } = picture,
      { run } = playback.frame;
    const [move, ...later] = this.movesLeft(run);
    if (!move) return;
    const next = later.find((one) => this.labelOf(one)),
      following = next ? later.slice(0, later.indexOf(next)) : later;
    picture.view(false);
    await playback.load({ ...this.run, moves: [...run.moves, move, ...following] }, timeOf(move));
    playback.last = next ? timeOf(next) : Infinity;
    this.passesFocus = true;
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
    // A story has its own button to begin with, so the help stands below the picture.
    const help = html`<div class="lv-buttons"><button type="button" data-do="hint"
 aria-expanded="${String(this.hinted)}">${icon('hint')}Hint</button>${button('show', 'eye', 'Show me')}</div>
<p class="lv-hint" role="status">${this.hinted && puzzle.hint}</p>`;
    patch(
      picture.part('above'),
      html`<div class="lv-goal"><p><b>Goal:</b> ${puzzle.goal}</p>${!this.story && help}</div>
<div class="lv-outcome lv-${state}${this.story && ' lv-story'}" role="status">${outcome}</div>`,
    );
    this.passFocus(picture);
    const moves = this.ownMoves(frame.run).map((move) => {
      const skipped = frame.skipped.includes(move) && html` <em>(not possible in this run)</em>`;
      return html`<li class="${timeOf(move) > frame.now && 'lv-later'}">${icon(kindOfMove(move))}
<span>${picture.inWords(move)}${skipped}</span> <time>${clock(timeOf(move))}</time></li>`;
    });
    const list = moves.length > 0 && html`<ol aria-label="Moves">${moves}</ol>`;
    patch(
      picture.part('below'),
      html`<div class="lv-made"><p class="lv-code">${bugStatus}</p>${this.story && help}${list}</div>`,
    );
  }

  /** @param {Picture} picture */
  passFocus(picture) {
    const next = /** @type {HTMLElement | null} */ (picture.part('outcome').querySelector('.lv-main, .lv-onward'));
    if (!this.passesFocus || !next) return;
    this.passesFocus = false;
    if (document.activeElement === picture.cluster.stage) next.focus({ preventScroll: true });
  }

  /** What the solution has done to the system's user, and then the invariant's name. @param {boolean} shown */
  ending(shown, lesson = '') {
    const { ending, invariant } = this.puzzle;
    return html`<p><b class="lv-ending">${!shown && 'Solved. '}${ending}</b>
This breaks the invariant <i>${shortName(invariant)}</i>. ${lesson}</p>`;
  }

  /**
   * The state of the puzzle, and what the reader is told in it.
   * @param {Picture} picture @returns {[string, unknown]}
   */
  outcome({ playback }) {
    const { puzzle, onward } = this,
      { frame } = playback,
      { broken, run } = frame;
    const shown = this.shown !== '' && this.shown === run.moves.join(),
      again = button('again', 'again', 'Start over'),
      holds = !broken && html`The invariant <i>${shortName(puzzle.invariant)}</i> holds.`;
    const words = this.story?.caption(frame),
      caption = words && html`<p class="lv-caption">${!run.bug && html`<small>Without the bug:</small> `}${words}</p>`;
    if (!run.bug && !broken) {
      if (frame.now < this.until)
        return ['fixing', caption ?? html`<p><b>The same moves without the bug.</b> ${puzzle.lesson}</p>`];
      const harmless = html`<b class="lv-ending">Without the bug, these moves do no harm.</b>`;
      return ['fixed', html`<p>${harmless} ${puzzle.lesson} ${holds}</p>${again}${onward}`];
    }
    if (broken?.invariant === puzzle.invariant && run.bug) {
      const fix = button('fix', 'play', 'Same moves without the bug', !onward);
      return [shown ? 'shown' : 'solved', html`${this.ending(shown)}${fix}${onward}`];
    }
    if (playback.ended) return ['missed', html`<p>The run ended before you reached the goal. ${holds}</p>${again}`];
    if (shown) return ['showing', caption ?? html`<p>Here’s one solution.</p>`];
    if (frame.now > puzzle.until) {
      const advice = html`<p>You haven’t reached the goal yet. ${looseEnd(frame)} Try another move, or start over.</p>`;
      return ['open', html`${caption ?? advice}${again}`];
    }
    const [next] = this.movesLeft(run),
      label = next && frame.now >= timeOf(next) && this.labelOf(next);
    if (label) {
      const own = !this.ownMoves(run).length && html` <small>You can also click a node.</small>`;
      const offer = button('guide', kindOfMove(next), label, true);
      return ['open', html`${offer}<p class="lv-caption">${words}${own}</p>`];
    }
    if (caption) return ['open', html`${caption}${!playback.playing && html`<small>Press Play to continue.</small>`}`];
    if (this.ownMoves(run).length)
      return [
        'open',
        html`<p>${playback.playing ? 'Watch' : 'Press Play to see'} what happens next, or make another move.</p>`,
      ];
    return [
      'open',
      html`<p>Your move: click a node, a message, or a link. Use Play or the step buttons to advance time.</p>`,
    ];
  }
}
