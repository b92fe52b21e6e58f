// The routes of `panel.rs`. No function here throws: a failure is a result with `error`.
import { call } from '/panel/server.js';

/** @typedef {{ name: string, seats: number, price: number }} Show */
/** @typedef {'starting' | 'running' | 'paused' | 'killed' | 'exited'} ProcessState */
/** @typedef {{ name: string, port: number, state: ProcessState, pid: number | null, mine: boolean }} Process */
/**
 * @typedef {{ sentence: string, verdict: 'unchecked' | 'kept' | 'overdue' | 'broken', checked: number, counts: string,
 *   breaches: number, reasons: string[] }} Verdict
 */
/** @typedef {{ promises: Verdict[], settled: boolean, error: string | null }} Findings */
/** @typedef {{ done: number, failed: number, open: number, busy: number }} Tally */
/** @typedef {{ name: string, term: number }} Leader */
/**
 * @typedef {{ about: string, functions: string[], shows: Show[], processes: Process[], leader: Leader | null,
 *   panics: string[], findings: Findings, tally: Tally, selling: boolean }} State
 */
/**
 * @typedef {{ state: 'free' | 'held' | 'sold', buyer: string | null }} Seat
 *   `buyer` is a name that was typed on this page.
 */
/** @typedef {{ error: string }} Failure */

/** @returns {Promise<State | Failure>} */
export const state = () => call('state');

/** @type {(show: string) => Promise<{ seats: Seat[], shop: string } | Failure>} */
export const seats = (show) => call(`seats/${show}`);

/** @type {(buyer: string, show: string, seat: number) => Promise<{ sold: boolean, shop: string } | Failure>} */
export const buy = (buyer, show, seat) => call('buy', { buyer, show, seat });

/** @type {(show: string) => Promise<object | Failure>} */
export const startSale = (show) => call('sale', { show });

/** @type {(name: string) => Promise<object | Failure>} */
export const kill = (name) => call('act', { name, action: 'kill' });
