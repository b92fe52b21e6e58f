// Random choices that depend only on a text, and are the same in every browser.
/* exported PracticeRandom */
'use strict';
const sha256 = (() => {
  /** @type {number[]} */
  const primes = [];
  for (let n = 2; primes.length < 64; n++) if (primes.every((prime) => n % prime)) primes.push(n);
  const fraction = (/** @type {number} */ root) => Math.floor((root % 1) * 2 ** 32);
  const INITIAL = primes.slice(0, 8).map(Math.sqrt).map(fraction);
  const ROUNDS = primes.map(Math.cbrt).map(fraction);
  /** @type {(word: number, bits: number) => number} */
  const rotate = (word, bits) => (word >>> bits) | (word << (32 - bits));

  /** @param {number[]} hash @param {DataView} block */
  function compress(hash, block) {
    const words = new Int32Array(64);
    for (let i = 0; i < 16; i++) words[i] = block.getInt32(4 * i);
    for (let i = 16; i < 64; i++) {
      const [x, y] = [words[i - 15], words[i - 2]];
      const mixed = (rotate(x, 7) ^ rotate(x, 18) ^ (x >>> 3)) + (rotate(y, 17) ^ rotate(y, 19) ^ (y >>> 10));
      words[i] = words[i - 16] + words[i - 7] + mixed;
    }
    let [a, b, c, d, e, f, g, h] = hash;
    for (let i = 0; i < 64; i++) {
      const t1 = h + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + ((e & f) ^ (~e & g)) + ROUNDS[i] + words[i];
      const t2 = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
      [a, b, c, d, e, f, g, h] = [(t1 + t2) | 0, a, b, c, (d + t1) | 0, e, f, g];
    }
    return [a, b, c, d, e, f, g, h].map((word, i) => (hash[i] + word) >>> 0);
  }

  /** The hash as eight words. A site without HTTPS has no `crypto.subtle`. @param {string} text */
  function digest(text) {
    const bytes = new TextEncoder().encode(text);
    const padded = new Uint8Array(Math.ceil((bytes.length + 9) / 64) * 64);
    padded.set(bytes);
    padded[bytes.length] = 0x80;
    new DataView(padded.buffer).setUint32(padded.length - 4, bytes.length * 8);
    let hash = INITIAL;
    for (let at = 0; at < padded.length; at += 64) hash = compress(hash, new DataView(padded.buffer, at));
    return hash;
  }
  return digest;
})();

/** The generator sfc32. It starts from a hash, so that its state reveals neither the seed nor another problem. */
class PracticeRandom {
  /** @param {(string | number)[]} seed */
  constructor(...seed) {
    this.state = Int32Array.from(sha256(JSON.stringify(seed)).slice(0, 4));
  }

  /** An integer, with both limits included. @param {number} low @param {number} high */
  between(low, high) {
    const { state } = this;
    const word = (state[0] + state[1] + state[3]++) >>> 0;
    state[0] = state[1] ^ (state[1] >>> 9);
    state[1] = state[2] + (state[2] << 3);
    state[2] = ((state[2] << 21) | (state[2] >>> 11)) + word;
    return low + Math.floor((word / 2 ** 32) * (high - low + 1));
  }

  /** @template T @param {readonly T[]} items Not empty. */
  pick(items) {
    return items[this.between(0, items.length - 1)];
  }

  /** @template T @param {Iterable<T>} items */
  shuffled(items) {
    const result = [...items];
    for (let i = result.length - 1; i > 0; i--) {
      const j = this.between(0, i);
      [result[i], result[j]] = [result[j], result[i]];
    }
    return result;
  }
}
