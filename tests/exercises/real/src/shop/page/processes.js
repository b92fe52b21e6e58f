// The shop's processes: where the card of each stands, and what it says.

/** The members of the store. */
export const STORES = ['store', 'store-2', 'store-3'];
/** The processes that it takes to open a wallet. */
export const WALLET_SERVERS = ['ledger', 'bank-buyers'];
/** The processes that the checks read from. */
export const AUDITED_SERVERS = [...STORES, ...WALLET_SERVERS, 'bank-shop', 'log'];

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

/**
 * Returns a sentence about those of `names` that aren't running, or an empty string if they all are.
 * @param {import('./api.js').Process[]} processes
 * @param {string[]} names
 */
export function describeDown(processes, names) {
  const down = processes.filter(({ name, state }) => names.includes(name) && state !== 'running');
  return down.length ? `Not running: ${down.map(({ name, state }) => `${name} (${state})`).join(', ')}.` : '';
}

/** @param {import('./api.js').Process} process */
export function placeOf({ name, mine }) {
  const service = STORES.includes(name) ? 'store' : name;
  const [program, job] = JOBS[service] ?? ['shop', 'takes any request'];
  return {
    list: name === 'balance' ? '#front' : service in JOBS ? '#services' : '#shops',
    job: `${mine ? 'your ' : ''}${program} · ${job}`,
  };
}
