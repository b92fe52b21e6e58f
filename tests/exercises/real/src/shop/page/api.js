// The routes of `panel.rs`. No function here throws: a failure is a result with `error`.
import { call } from '/panel/server.js';

/** @typedef {{ name: string, seats: number, price: number }} Show */
/** @typedef {'starting' | 'running' | 'paused' | 'killed' | 'exited' | 'stopped'} ProcessState */
/** @typedef {{ name: string, port: number, state: ProcessState, pid: number | null, mine: boolean }} Process */
/**
 * @typedef {{ sentence: string, verdict: 'off' | 'unchecked' | 'kept' | 'overdue' | 'broken', checked: number,
 *   counts: string, breaches: number, reasons: string[] }} Verdict
 */
/** @typedef {{ promises: Verdict[], settled: boolean, revenue: number, error: string | null }} Findings */
/** @typedef {{ done: number, failed: number, open: number, left: number, busy: number }} Tally */
/** @typedef {{ name: string, term: number }} Leader */
/**
 * @typedef {{ kind: 'unsent' | 'sending' | 'listed' } | { kind: 'open', reason: string }
 *   | { kind: 'sold', shop: string } | { kind: 'rejected', shop: string, reason: string }} Outcome
 */
/** @typedef {{ name: string, ticket: { show: string, seat: number }, outcome: Outcome }} Order */
/**
 * @typedef {object} State
 * @property {string} run
 * @property {string} about
 * @property {string[]} alerts
 * @property {string[]} functions
 * @property {Show[]} shows
 * @property {Process[]} processes
 * @property {Leader | null} leader
 * @property {Findings} findings
 * @property {Tally} tally
 * @property {Order[]} orders The one whose button was pressed most recently comes last.
 * @property {[string, number][]} wallets The balance for each name that was typed on this page.
 * @property {boolean} selling
 * @property {boolean} [isStopped] Only the page sets this.
 */
/**
 * @typedef {{ state: 'free' | 'held' | 'sold', buyer: string | null }} Seat
 *   `buyer` is a name that was typed on this page.
 */
/** @typedef {{ error: string }} Failure */

/** @type {(show: string) => Promise<{ seats: Seat[], shop: string } | Failure>} */
export const seats = (show) => call(`seats/${show}`);

/** @type {(name: string, show: string, seat: number) => Promise<Partial<Failure>>} */
export const buy = (name, show, seat) => call('buy', { name, show, seat });

/** @type {(show: string) => Promise<Partial<Failure>>} */
export const startSale = (show) => call('sale', { show });

/** @type {(name: string) => Promise<Partial<Failure>>} */
export const kill = (name) => call('act', { name, action: 'kill' });
