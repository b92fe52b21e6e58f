// Two-phase commit: the coordinator shows the votes of each transaction, and a bank its balances and locks.
/** @import {Drawing, Look, Node, Snapshot} from '../types.js' */
import { html } from '../html.js';
import { icon } from '../icons.js';
import { calls, chip, line, nothing, plain, some } from './parts.js';

/** @typedef {{epoch: number, seq: number}} Gid */

/** @type {(gid: Gid, kind?: string) => import('../html.js').Markup} */
const transaction = (gid, kind) => chip(`${gid.epoch}.${gid.seq}`, gid.seq, kind);

/** @type {(node: Node, frame: Snapshot) => Look} */
const coordinator = (node, frame) => {
  const { undecided, committed } = node.view.Coordinator;
  const letter = (/** @type {number} */ id) =>
    frame.nodes
      .find((one) => one.id === id)
      ?.name.split(' ')
      .at(-1);
  const votes = (/** @type {any} */ one) =>
    one.participants.map((/** @type {number} */ id) => {
      const vote = new Map(one.votes).get(id);
      const word = vote ? ({ No: 'no', Yes: 'yes' }[String(vote)] ?? 'read') : '?';
      return html`<span class="cl-vote${vote && ` cl-vote-${vote}`}">${letter(id)} ${word}</span>`;
    });
  // While the node waits for its disk, its view is from before the last vote.
  const progress = (/** @type {any} */ one) =>
    node.state === 'syncing' ? nothing('in progress') : html`${nothing('votes')}${votes(one)}`;
  const rows = [
    ...committed.map((/** @type {any} */ one) =>
      line(transaction(one.gid, 'cl-filled'), html`<b>commit</b> → ${one.unacknowledged.map(letter).join(', ')}`),
    ),
    ...undecided.map((/** @type {any} */ one) => line(transaction(one.gid), progress(one))),
  ];
  return {
    icon: 'flag',
    hue: 3,
    solid: true,
    body: html`<div class="cl-open-rows">${some(rows, 2, 'no open transaction')}</div>${calls(node, frame, 3)}`,
  };
};

/** @type {(view: any) => Look} */
const bank = ({ accounts = [], branches = [] }) => {
  const prepared = branches.some((/** @type {any} */ one) => one.prepared);
  const rows = accounts.map((/** @type {any} */ { account, balance }) => {
    const holder = branches.find((/** @type {any} */ one) => [...one.writes, ...one.reads].includes(account));
    const padlock = html`<span class="cl-lock" role="img" aria-label="locked by">${icon('lock')}</span>`;
    const lock = holder && html`${padlock}${transaction(holder.gid, holder.prepared ? 'cl-filled' : '')}`;
    return line(html`${account} ${lock}`, html`<b class="cl-amount" data-key="${balance}">${balance ?? 'closed'}</b>`);
  });
  return {
    icon: 'bank',
    hue: prepared ? 0 : 2,
    badge: branches.length ? 'lock' : undefined,
    status: prepared ? 'prepared' : undefined,
    body: some(rows, 3, 'no accounts'),
  };
};

/** @type {(view: any) => Look} */
const database = ({ accounts = [], prepared = [] }) => ({
  ...bank({ accounts: accounts.map((/** @type {any[]} */ [account, balance]) => ({ account, balance })) }),
  icon: 'database',
  status: prepared.length ? `${prepared.length} prepared` : undefined,
});

/** @type {Drawing} */
export default {
  node(node, frame) {
    const { Coordinator, Participant, Database, Driver } = node.view;
    if (Coordinator) return coordinator(node, frame);
    if (Participant) return bank(Participant);
    if (Database) return database(Database);
    if (Driver) {
      const chips = Driver.transactions.map((/** @type {Gid} */ gid) => transaction(gid));
      return { icon: 'heal', body: html`<div class="cl-chips">${chips}</div>` };
    }
    return node.role === 'client' ? { icon: 'client', hue: 1, body: calls(node, frame, 3) } : plain(node);
  },
  card: ({ role }) => ({
    side: ['client', 'coordinator'].includes(role) ? 'left' : 'right',
    height: { coordinator: 156, driver: 60 }[role] ?? 96,
  }),
  links: ['coordinator participant', 'coordinator driver'],
  message: ({ text }) => text.replace(/ · .*| '.*/, ''),
};
