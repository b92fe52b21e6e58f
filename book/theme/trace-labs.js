// What a lab says about its runs, in one line each: the fields of a node's state that matter most (the others are
// folded), and the protocol's names for messages that a trace describes in words. Both are optional: a lab that is not
// here shows the fields that change most often, and its messages as the trace has them.
/* exported TraceLabs */
'use strict';
const TraceLabs = (() => {
  /** @type {Record<string, {fields?: string[], messages?: Record<string, string>}>} */
  const LABS = {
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
        'vote for me?': 'RequestVote',
        'no vote': 'Vote denied',
        vote: 'Vote granted',
        'would you?': 'PreVote',
        'I would not': 'PreVote denied',
        'I would': 'PreVote granted',
        heartbeat: 'AppendEntries (heartbeat)',
        append: 'AppendEntries',
        'match to': 'Appended to',
        conflict: 'Append rejected: conflict',
        'snapshot to': 'InstallSnapshot to',
        'stand now': 'TimeoutNow',
      },
    },
  };
  const FEW = 4;
  const lab = (/** @type {Trace} */ trace) => LABS[trace.lab] || {};

  /** A message's text with the protocol's name, and that name alone. @param {Trace} trace @param {string} text */
  const message = (trace, text) => {
    const known = Object.entries(lab(trace).messages || {}).find(
      ([words]) => text === words || text.startsWith(`${words} `),
    );
    return known
      ? { text: known[1] + text.slice(known[0].length), name: known[1].replace(/ (to|\(.*)$/, '') }
      : { text, name: '' };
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

  return { message, order };
})();
