// Parses the simulator's answers. A random token has 64 bits, which a JavaScript number would round.

/** @type {(key: string, value: unknown, context?: {source?: string}) => unknown} */
const keepDigits = (key, value, context) =>
  key === 'token' && typeof value === 'number' && !Number.isSafeInteger(value) ? (context?.source ?? value) : value;

/**
 * Like `JSON.parse`, except that a token that's too large for a number becomes a string of its digits.
 * @type {(text: string) => any}
 */
export const parseAnswer = (text) =>
  // A reviver slows parsing down, and a running diagram parses 30 answers a second.
  JSON.parse(text, /"token":\d{16}/.test(text) ? keepDigits : undefined);
