// Who answers a page's questions: a WebAssembly module in a worker, or the server of `cargo lab`.
/** @import {Answer} from './types.js' */
import { parseAnswer } from './json.js';

/** If a module hasn't responded after this many milliseconds, we assume that it's in an infinite loop. */
const PATIENCE = 15_000;

/**
 * @typedef {object} Engine
 * @property {(question: object) => Promise<Answer>} ask Never rejects: a failure is an answer with `error`.
 * @property {number} interval Milliseconds between two questions while a run plays.
 */

/** @typedef {{server?: string, module?: string, yours?: string}} Entry What `engines.json` says about a lab. */

/** @type {Map<string, Engine>} */
const engines = new Map();

/**
 * The pictures of one lab on a page share an engine.
 * @type {(lab: string, entry: Entry) => Engine}
 */
export const engineOf = (lab, entry) => {
  const engine =
    engines.get(lab) ??
    (entry.server ? server(entry.server) : new Module(new URL(entry.module ?? '', import.meta.url)));
  engines.set(lab, engine);
  return engine;
};

/** @type {(kind: string, message: string) => Answer} */
const failure = (kind, message) => ({ error: { kind, message } });

/** @type {(path: string, signal?: AbortSignal) => Engine} */
export const server = (path, signal) => ({
  interval: 66,
  ask: (question) =>
    fetch(path, { method: 'POST', body: JSON.stringify(question), signal })
      .then(async (response) => parseAnswer(await response.text()))
      .catch(() => failure('unavailable', 'The server isn’t responding. Start it again with “cargo lab”.')),
});

class Module {
  interval = 30;

  /** @param {URL} address */
  constructor(address) {
    this.address = address;
    /** @type {Worker | undefined} */
    this.worker = undefined;
    /** @type {Promise<unknown>} */
    this.last = Promise.resolve();
  }

  /** @param {object} question */
  ask(question) {
    const answer = this.last.then(() => this.send(question));
    this.last = answer;
    return answer;
  }

  /** @param {object} question @returns {Promise<Answer>} */
  send(question) {
    const worker = (this.worker ??= new Worker(new URL('worker.js', import.meta.url), { type: 'module' }));
    return new Promise((resolve) => {
      let timer = 0;
      const giveUp = (/** @type {Answer} */ answer) => {
        worker.terminate();
        this.worker = undefined;
        resolve(answer);
      };
      worker.onerror = () => giveUp(failure('unavailable', 'Couldn’t load the simulator.'));
      // The time for the download does not count: the worker says when it begins.
      worker.onmessage = ({ data }) => {
        clearTimeout(timer);
        if (data !== 'begun') resolve(data);
        else
          timer = window.setTimeout(
            () => giveUp(failure('stuck', 'A node is stuck in an infinite loop, so the run can’t continue.')),
            PATIENCE,
          );
      };
      worker.postMessage({ address: this.address.href, question });
    });
  }
}
