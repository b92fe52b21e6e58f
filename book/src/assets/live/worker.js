// Runs a lab's WebAssembly module beside the page. `tests/live/src/protocol.rs` describes the module's exports.
import { parseAnswer } from './json.js';

/**
 * @typedef {{memory: WebAssembly.Memory, allocate(length: number): number, ask(): void, answer(): number,
 *   length(): number}} Exports
 */

/** @type {WebAssembly.Module | undefined} */
let compiled;
/** @type {Exports | undefined} */
let instance;

/** @param {string} address */
const instantiate = async (address) => {
  if (!compiled) {
    // Not `compileStreaming`, which needs a web server that knows the type of a `.wasm` file.
    const response = await fetch(address);
    compiled = await WebAssembly.compile(await response.arrayBuffer());
  }
  return /** @type {Exports} */ ((await WebAssembly.instantiate(compiled)).exports);
};

/** @type {(module: Exports) => any} */
const answerOf = (module) =>
  parseAnswer(new TextDecoder().decode(new Uint8Array(module.memory.buffer, module.answer(), module.length())));

/**
 * After a panic, the module has left its message. After another trap, such as a stack overflow, it has not.
 * @type {(module: Exports, trap: unknown) => object}
 */
const lastWords = (module, trap) => {
  try {
    const answer = answerOf(module);
    if (answer.error?.kind === 'panic') return answer;
  } catch {
    // The trap is all that is known.
  }
  return { error: { kind: 'panic', message: `The simulator stopped: ${trap}` } };
};

/** @type {(module: Exports, question: object) => object} */
const ask = (module, question) => {
  try {
    const bytes = new TextEncoder().encode(JSON.stringify(question)),
      start = module.allocate(bytes.length);
    new Uint8Array(module.memory.buffer, start, bytes.length).set(bytes);
    module.ask();
    return answerOf(module);
  } catch (trap) {
    instance = undefined;
    return lastWords(module, trap);
  }
};

self.onmessage = async ({ data }) => {
  try {
    instance ??= await instantiate(data.address);
  } catch {
    self.postMessage({ error: { kind: 'unavailable', message: 'Couldn’t load the simulator.' } });
    return;
  }
  self.postMessage('begun');
  self.postMessage(ask(instance, data.question));
};
