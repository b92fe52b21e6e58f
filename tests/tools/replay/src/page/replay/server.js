// Talks to the page's server, whose queries are listed in `page.rs`.

/** @typedef {import('./types.js').Version} Version */

const NOT_RESPONDING =
  "The server isn't responding, so this page may be out of date. Start it again in the terminal. " +
  'If it gets the same address, the page will reconnect.';

/**
 * Sends a query, and throws an error for the reader if it fails.
 * @template T
 * @param {object} query
 * @returns {Promise<T>}
 */
export const post = async (query) => {
  let body;
  try {
    const response = await fetch('/.lab/replay', { method: 'POST', body: JSON.stringify(query) });
    body = response.ok ? await response.json() : { error: await response.text() };
  } catch (cause) {
    // While `cargo lab` is starting, its waiting page answers with HTML, which ends up here too.
    throw new Error(NOT_RESPONDING, { cause });
  }
  if (body?.error) throw new Error(body.error);
  return body;
};

/** @type {(a?: Version | null, b?: Version | null) => boolean} */
export const isSameVersion = (a, b) => a?.run === b?.run && a?.edits === b?.edits;
