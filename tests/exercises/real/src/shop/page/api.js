// The routes of `panel.rs`. No function here throws: a failure is a result with `error`.

/** @typedef {{ name: string, seats: number, price: number }} Show */
/** @typedef {'starting' | 'running' | 'paused' | 'killed' | 'exited'} ProcessState */
/** @typedef {{ name: string, port: number, state: ProcessState, pid: number | null, mine: boolean }} Process */
/** @typedef {{ sentence: string, verdict: 'unchecked' | 'kept' | 'overdue' | 'broken', checked: number, counts: string, breaches: number, reasons: string[] }} Verdict */
/** @typedef {{ promises: Verdict[], settled: boolean, error: string | null }} Findings */
/** @typedef {{ done: number, failed: number, open: number, busy: number }} Tally */
/** @typedef {{ about: string, shows: Show[], processes: Process[], panics: string[], findings: Findings, tally: Tally, selling: boolean }} State */
/** @typedef {{ state: 'free' | 'held' | 'sold', buyer: string | null }} Seat `buyer` is a name that was typed on this page. */
/** @typedef {{ error: string }} Failure */

/**
 * @param {string} path
 * @param {object} [body] makes the request a POST
 * @returns {Promise<any>}
 */
async function call(path, body) {
  const post = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
  try {
    const response = await fetch(`api/${path}`, body ? post : {});
    return response.ok ? await response.json() : { error: await response.text() };
  } catch {
    return { error: 'The shop has stopped. Start it again with `cargo lab shop`.' };
  }
}

/** @returns {Promise<State | Failure>} */
export const state = () => call('state');

/** @returns {Promise<{ text: string } | Failure>} */
export const output = () => call('output');

/** @type {(show: string) => Promise<{ seats: Seat[], shop: string } | Failure>} */
export const seats = (show) => call(`seats/${show}`);

/** @type {(buyer: string, show: string, seat: number) => Promise<{ sold: boolean, shop: string } | Failure>} */
export const buy = (buyer, show, seat) => call('buy', { buyer, show, seat });

/** @type {(name: string, action: string) => Promise<object | Failure>} */
export const act = (name, action) => call('act', { name, action });

/** @type {(show: string) => Promise<object | Failure>} */
export const startSale = (show) => call('sale', { show });
