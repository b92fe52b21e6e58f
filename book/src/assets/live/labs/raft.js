// Raft: a server shows its term, its election timer, and its log with the commit index.
/** @import {Drawing, Node, Snapshot} from '../types.js' */
import { html } from '../html.js';
import { calls, logLegend, logRow, newestCall, nothing, timer, windowStart } from './parts.js';

/** @type {Record<string, string>} */
const ROLES = { Follower: 'follower', PreCandidate: 'pre-vote', Candidate: 'candidate', Leader: 'leader' };
const LEGEND = {
    position: 'index',
    filled: 'committed',
    mark: 'commit index',
    more: 'Numbers are terms. A ring is an election timer.',
  },
  WITHOUT_RINGS = { ...LEGEND, more: 'Numbers are terms.' };

/** A server of the store has a Raft inside. @type {(node: Node) => any} */
const raftOf = ({ view }) => view?.raft ?? view ?? {};

/** @type {(node: Node) => number} */
const lastIndex = (node) => (raftOf(node).snapshot_index ?? 0) + (raftOf(node).log?.length ?? 0);

/** @type {(frame: Snapshot) => number} */
const start = (frame) => windowStart(1, frame.nodes.map(lastIndex));

/** @type {(node: Node, frame: Snapshot) => import('../html.js').Markup} */
const log = (node, frame) => {
  const { log: entries = [], snapshot_index: snapshot = 0, commit_index: commit = 0 } = raftOf(node);
  const entryAt = (/** @type {number} */ index) => {
    const text = entries[index - snapshot - 1];
    return index <= snapshot ? 'compacted' : text && { term: parseInt(text.slice(1), 10), text };
  };
  return logRow(entryAt, {
    start: start(frame),
    uncommitted: commit + 1,
    unit: 'term',
    spoken: `last index ${lastIndex(node)}, commit index ${commit}`,
  });
};

/** @type {typeof log} */
const ballot = (node, frame) => {
  const chosen = frame.nodes.find((one) => one.id === raftOf(node).voted_for);
  return nothing(chosen ? `voted for ${chosen.name}` : 'hasn’t voted');
};

/** @type {Drawing} */
export default {
  node(node, frame, facts) {
    const { role, current_term: term, voted_for: vote, leader_id: leader } = raftOf(node),
      leads = role === 'Leader',
      { store } = node.view;
    const chosen = role === 'Follower' && leader === null && frame.nodes.find((one) => one.id === vote);
    if (!role) return { icon: 'client', body: calls(node, frame) };
    return {
      text: term,
      unit: 'term',
      hue: term,
      solid: leads,
      badge: leads ? 'crown' : role === 'Follower' ? undefined : 'flag',
      status: ROLES[role],
      ring: leads ? undefined : timer(node, /election/),
      note: chosen ? `voted ${chosen.name}` : undefined,
      body: html`${facts?.without_logs ? ballot(node, frame) : log(node, frame)}${
        store &&
        nothing(
          Object.entries(store)
            .map(([key, value]) => `${key} = “${value.trim()}”`)
            .join(', ') || 'empty store',
        )
      }`,
    };
  },
  legend: (frame, facts) =>
    facts?.without_logs
      ? html`<p class="cl-key">${LEGEND.more}</p>`
      : html`${logLegend(start(frame), facts?.recorded ? WITHOUT_RINGS : LEGEND)}${newestCall(frame)}`,
  cargo({ text }) {
    const term = text.match(/^AppendEntries .*?\(term (\d+)\).* after /)?.[1];
    return term ? { text: term, hue: Number(term) } : undefined;
  },
  message: ({ text }) =>
    text.match(/^(pre-vote \w+|vote \w+|\w+)/)?.[0].replace(/^(match|durable)$/, 'appended') ?? text,
};
