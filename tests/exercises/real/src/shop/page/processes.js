// The shop's processes: where the card of each stands, and what it says.

/** The members of the store. */
export const STORES = ['store', 'store-2', 'store-3'];

/** @type {Record<string, [string, string]>} The program of each process, and its job. */
const JOBS = {
  balance: ['proxy', 'a hash ring of the registered shops'],
  store: ['raft-server', 'seats and orders'],
  ledger: ['tx-server', 'two-phase commit'],
  'bank-buyers': ['bank-server', 'wallets, points'],
  'bank-shop': ['bank-server', 'revenue'],
  locks: ['lock-server', 'leases'],
  log: ['log-server', 'published sales'],
  cache: ['cache-server', 'the seat map'],
  registry: ['ring-server', 'the live shops'],
};

/** @param {import('./api.js').Process} process */
export function placeOf({ name, mine }) {
  const service = STORES.includes(name) ? 'store' : name;
  const [program, job] = JOBS[service] ?? ['shop', 'takes any request'];
  return {
    list: name === 'balance' ? '#front' : service in JOBS ? '#services' : '#shops',
    job: `${mine ? 'your ' : ''}${program} · ${job}`,
  };
}
