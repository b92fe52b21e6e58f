// What a lab says about its runs: the fields of a node's state that matter most (the others are folded), the protocol's
// names for messages that a trace describes in words, and words for the records that a trace quotes. All are optional:
// a lab that is not here shows the fields that change most often, and its messages as the trace has them.
/* exported TraceLabs */
'use strict';
const TraceLabs = (() => {
  /** @type {Record<string, {fields?: string[], messages?: Record<string, string>, records?: [RegExp, string][]}>} */
  const LABS = {
    rpc: { records: [[/Work\(n\d+, ([\d.]+), .*?\)\)/g, 'Work($1)']] },
    'message-log': { records: [[/\[0\.\.0 e(\d+) \[([^[\]]*)\]\]/g, 'one batch of epoch $1, with $2 at offset 0']] },
    capstone: {
      // The shop stores JSON, and a trace cuts long values short with "…". The rules apply in this order.
      records: [
        [/\{Buy:\S*buyer:(\w+),show:(\w+),seat:(\d+)\}\}/g, '$1 buys $2 seat $3'],
        [/\{Pay:\S*buyer:(\w+),amount:(\d+)\}\}/g, '$1 pays $2'],
        [/\{claims:\{(\d+):\{ticket:\{order:([\w-]+),\S*…/g, 'order $2 claims seat $1, …'],
        [/claims\.(\d+): (adds|removes) \S*order:([\w-]+),\S*\}/g, '$2 the claim of order $3 on seat $1'],
        [/claims\.(\d+)\.sold: false → true/g, 'seat $1 is now sold'],
        [/claims\.(\d+)\.since: .*buyer: (\w+) → (\w+); and 1 more/g, 'the claim on seat $1 goes from $2 to $3'],
        [/\{\S*order:([\w-]+),\S*seat:(\d+)\S*\}/g, 'the ticket of order $1 for seat $2'],
        [/\{taken:\d+,seats:\[\{Sold:([\w-]+)\}\]\}/g, 'seat 0 is sold to order $1'],
        [/\{taken:\d+,seats:\[Free\]\}|\[Free\]/g, 'seat 0 is free'],
        [/\{taken:\d+,seats:\[Free,\S*…/g, 'seat 0 is free, …'],
        [/\{token:(\d+),sold:\S*\}/g, 'token $1, …'],
      ],
    },
    lock: {
      fields: ['holder', 'leases', 'held', 'waiting', 'records', 'cells'],
      // What the trace's text begins with, and what the protocol calls it.
      messages: { acquire: 'Acquire', renew: 'Renew', release: 'Release' },
    },
    raft: {
      fields: ['role', 'current_term', 'voted_for', 'log', 'commit_index'],
      messages: {
        'vote granted': 'Vote granted',
        'vote refused': 'Vote refused',
        'pre-vote granted': 'PreVote granted',
        'pre-vote refused': 'PreVote refused',
        heartbeat: 'AppendEntries (heartbeat)',
        conflict: 'Append rejected: conflict',
      },
    },
  };
  const FEW = 4;
  const lab = (/** @type {Trace} */ trace) => LABS[trace.lab] || {};

  /**
   * A text without raw records. In every lab, `Reply { id: 1.1, total: 2 }` becomes "Reply · id 1.1 · total 2".
   * @param {string} name The lab's name. @param {string} text
   */
  const withoutRecords = (name, text) =>
    (LABS[name]?.records ?? [])
      .reduce((said, [record, words]) => said.replace(record, words), text)
      .replace(/ \{ (\w+: [^{}]*) \}/g, (_, fields) => fields.replace(/(?:^|, )(\w+): /g, ' · $1 '));

  /** A message's text with the protocol's name, and that name alone. @param {Trace} trace @param {string} text */
  const message = (trace, text) => {
    const known = Object.entries(lab(trace).messages || {}).find(
      ([words]) => text === words || text.startsWith(`${words} `),
    );
    return known
      ? { text: known[1] + text.slice(known[0].length), name: known[1].replace(/ \(.*/, '') }
      : { text: withoutRecords(trace.lab, text), name: '' };
  };

  /**
   * The names of a node's fields, those that matter first, and how many are always shown.
   * @param {Trace} trace @param {number} node
   */
  const order = (trace, node) => {
    const changes = new Map();
    for (const e of trace.events)
      if (e.n === node) for (const name of Object.keys(e.s || {})) changes.set(name, (changes.get(name) || 0) + 1);
    const all = [...changes.keys()],
      told = (lab(trace).fields || []).filter((name) => changes.has(name));
    const often = [...all].sort((a, b) => changes.get(b) - changes.get(a)).slice(0, FEW);
    const first = all.length <= FEW ? [...told, ...all] : told.length ? told : often;
    const shown = [...new Set(first)];
    return { names: [...new Set([...shown, ...all])], shown: shown.length };
  };

  return { message, order, withoutRecords };
})();
