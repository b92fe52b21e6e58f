// The time of a live run: play, pause, step, rewind, act. It asks an engine for frames and draws nothing.
/** @import {Answer, Frame, Problem, Run} from './types.js' */
/** @import {Engine} from './engine.js' */
import { timeOf } from './moves.js';

/** Milliseconds for which a replay rests at a move, and at an event if the reader wants less motion. */
const AT_MOVE = 1100,
  AT_EVENT = 1200;
const lessMotion = matchMedia('(prefers-reduced-motion: reduce)');

/**
 * @typedef {object} Listener
 * @property {() => void} changed There is a new frame or a problem, or the run has started or stopped.
 * @property {() => void} ticked Only `time` has changed.
 * @property {(moves: string[]) => void} moved These moves have just happened.
 */

export class Playback {
  playing = false;
  rate = 1;
  /** The reader cannot rewind to before `first`, and playing stops at `last`. */
  first = 0;
  last = Infinity;
  /** The number of commands that have not finished. */
  pending = 0;
  /** Why the run has stopped. @type {Problem | undefined} */
  problem = undefined;
  /** The reasons for which a playing run waits, such as an open menu. @type {Set<unknown>} */
  #holds = new Set();
  /** @type {Promise<unknown>} */
  #queue = Promise.resolve();
  /** Grows whenever the answer to a question of `#advance` becomes useless. */
  #epoch = 0;
  #asking = false;
  #askAfter = 0;
  #restUntil = 0;
  #lastTick = 0;
  #animation = 0;
  #sought = 0;

  /** @param {Engine} engine @param {number} pace @param {Frame} frame @param {Listener} listener */
  constructor(engine, pace, frame, listener) {
    this.engine = engine;
    this.pace = pace;
    this.frame = frame;
    this.listener = listener;
    /** The time on the screen. While the run plays, it is a little after the frame's. */
    this.time = frame.now;
  }

  get running() {
    return this.playing && !this.#holds.size;
  }

  /** A panic ends the run. A problem without a time, such as a lost connection, only interrupts it. */
  get ended() {
    const hasPanicked = typeof this.problem?.at === 'number';
    return Boolean(this.frame.broken) || hasPanicked || this.frame.now >= this.frame.end;
  }

  /** @param {boolean} playing */
  play(playing) {
    this.playing = playing && !this.ended;
    if (this.frame.now >= this.last) this.last = Infinity;
    this.#catchUp();
  }

  /** Resolves when `frame` is that of the time on the screen. */
  pause() {
    this.play(false);
    return this.#queue;
  }

  /**
   * Stops the time until `release(reason)`. Resolves when `frame` is that of the time on the screen.
   * @param {unknown} reason
   */
  hold(reason) {
    if (!this.#holds.has(reason)) {
      this.#holds.add(reason);
      this.#catchUp();
    }
    return this.#queue;
  }

  /** @param {unknown} reason */
  release(reason) {
    if (this.#holds.delete(reason)) this.#interrupt();
  }

  step() {
    this.playing = false;
    return this.#command(() => this.#ask('step'));
  }

  back() {
    this.playing = false;
    return this.#command(async () => {
      const answer = await this.#ask('back');
      return answer.frame && answer.frame.now < this.first ? this.#ask('frame', this.first) : answer;
    });
  }

  /** Of several times that wait, only the newest is shown. @param {number} time */
  seek(time) {
    this.playing = false;
    this.#sought = time;
    return this.#command(async () => (this.#sought === time ? this.#ask('frame', Math.max(this.first, time)) : {}));
  }

  /** @param {Run} run @param {number} time */
  load(run, time) {
    return this.#command(() => this.#ask('frame', time, run));
  }

  /** Makes a move now. The moves that a rewind has left in the future are removed. @param {string} action */
  act(action) {
    return this.#command(async () => {
      const answer = await this.engine.ask({ ask: 'act', run: this.frame.run, at: this.frame.now, action });
      if (answer.frame) this.listener.moved(answer.frame.run.moves.slice(-1));
      return answer;
    });
  }

  /** Names the moves that weren't skipped, and gives the reader time to see them. @param {string[]} due */
  announce(due) {
    const moves = due.filter((move) => !this.frame.skipped.includes(move));
    if (!moves.length) return;
    this.#restUntil = performance.now() + (AT_MOVE * moves.length) / this.rate;
    this.listener.moved(moves);
  }

  /** @param {string} ask */
  #ask(ask, at = this.frame.now, run = this.frame.run) {
    return this.engine.ask({ ask, run, at: Math.round(at) }).then(async (answer) => {
      // The reader sees the last moment before a panic.
      const panic = answer.error?.at;
      return panic ? { ...(await this.engine.ask({ ask: 'frame', run, at: panic - 1 })), error: answer.error } : answer;
    });
  }

  /**
   * Commands run one after the other, each on the frame that the one before has left.
   * @param {() => Promise<Answer>} work
   */
  #command(work) {
    this.pending += 1;
    this.#interrupt();
    this.#queue = this.#queue.then(work).then((answer) => {
      this.pending -= 1;
      this.#take(answer);
      this.#interrupt();
    });
    return this.#queue;
  }

  /** @param {Answer} answer */
  #take({ frame, error }) {
    if (frame || error) this.problem = error;
    this.frame = frame ?? this.frame;
    if (error || this.ended || this.frame.now >= this.last) this.playing = false;
  }

  /** Gets the frame of the time on the screen, so that no message jumps back when the run stops. */
  #catchUp() {
    const { time } = this;
    if (this.pending || Math.round(time) <= this.frame.now) this.#interrupt();
    else this.#command(() => this.#ask('frame', time));
  }

  /** Continues from the newest frame, as soon as no command is pending. */
  #interrupt() {
    this.#epoch += 1;
    if (!this.pending) this.time = this.frame.now;
    this.#lastTick = performance.now();
    cancelAnimationFrame(this.#animation);
    if (this.running && !this.pending) this.#animation = requestAnimationFrame(() => this.#tick());
    this.listener.changed();
  }

  #tick() {
    const now = performance.now(),
      passed = Math.min(now - this.#lastTick, 100),
      speed = (this.pace * this.rate) / 1000;
    this.#lastTick = now;
    this.#animation = requestAnimationFrame(() => this.#tick());
    if (now < this.#restUntil) return;
    if (!lessMotion.matches) {
      const nextMove = this.frame.run.moves.map(timeOf).find((time) => time > this.frame.now) ?? Infinity;
      // A slow engine slows the run down, so that no message is skipped.
      this.time = Math.min(
        this.time + passed * speed,
        this.frame.now + 250 * speed,
        nextMove,
        this.last,
        this.frame.end,
      );
      this.listener.ticked();
    }
    if (this.#asking || now < this.#askAfter) return;
    this.#askAfter = now + (lessMotion.matches ? AT_EVENT / this.rate : this.engine.interval);
    this.#advance();
  }

  async #advance() {
    const epoch = this.#epoch,
      before = this.frame.now;
    this.#asking = true;
    const answer = await (lessMotion.matches ? this.#ask('step') : this.#ask('frame', this.time));
    this.#asking = false;
    if (epoch !== this.#epoch) return;
    this.#take(answer);
    this.time = Math.max(this.time, this.frame.now);
    this.announce(this.frame.run.moves.filter((move) => timeOf(move) > before && timeOf(move) <= this.frame.now));
    if (this.playing) this.listener.changed();
    else this.#interrupt();
  }
}
