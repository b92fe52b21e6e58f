// Raft's Figure 8: an entry that a majority has is lost. A log is drawn large, with the chapter's names e2 and e3.
/** @import {Drawing, Node, Snapshot, Story} from '../types.js' */
import { html } from '../html.js';
import { chip, nothing } from '../labs/parts.js';
import { timeOf } from '../moves.js';

/** @type {(node: Node) => number[]} */
const termsOf = ({ view }) => (view?.log ?? []).map((/** @type {string} */ entry) => parseInt(entry.slice(1), 10));

/** @type {(node: Node, frame: Snapshot) => import('../html.js').Markup} */
const log = (node, frame) => {
  const terms = termsOf(node),
    { commit_index: committed = 0 } = node.view;
  const blamed = frame.nodes.filter(({ id, view }) => frame.broken?.nodes.includes(id) && view.role === 'Leader');
  const leader = blamed.sort((a, b) => a.view.current_term - b.view.current_term).at(-1);
  const isLost = (/** @type {number} */ i) => leader !== undefined && termsOf(leader)[i] !== terms[i];
  const entries = terms.map((term, i) =>
    chip(`e${term}`, term, `${i < committed ? 'cl-filled' : ''} ${isLost(i) ? 'cl-doomed' : ''}`),
  );
  const warning = terms.some((_, i) => isLost(i)) && html`<em class="cl-warning">will be overwritten</em>`;
  const verdict = html`<span>${committed > 0 && html`<b>committed</b>`}${warning}</span>`;
  return terms.length ? html`<div class="cl-chips cl-large">${entries}${verdict}</div>` : nothing('empty log');
};

/** @type {(raft: Drawing) => Drawing} */
const adapt = (raft) => ({
  ...raft,
  node: (node, frame, facts) => ({ ...raft.node(node, frame, facts), ring: undefined, body: log(node, frame) }),
  legend: () => html`<p class="cl-key">e2 is an entry from term 2. A circle shows its server’s term.</p>`,
});

/** @type {Story['caption']} */
const caption = ({ nodes, run, now }) => {
  const [s1, s2, s3] = nodes,
    { role, current_term: term } = s3.view;
  if (nodes.map(termsOf).join(' ') !== '2 2 3' || s2.state !== 'up') return undefined;
  if (s3.state === 'down')
    return s1.state === 'down' ? 'S2 still has e2, but S3 has a rival entry, e3.' : 'Is e2 safe, even if S1 crashes?';
  if (role === 'Leader') return 'S3 is the leader and will replace e2 with e3.';
  // No timer fires by itself here, so a reader who left the story's buttons has to fire one.
  const willFire = run.moves.some((move) => move.includes(' fire 3') && timeOf(move) > now);
  const advice = willFire ? '' : ' Click S3, and fire its election timer.';
  if (role !== 'Candidate') return `S3 is back. It has e3, but not e2.${advice}`;
  if (term < 5) return `Term 4 already had a leader, so nobody votes for S3.${advice}`;
  return `S3 retries in term ${term}. Its e3 is newer than e2, so S2 may vote for it.`;
};

/** @type {Story} */
export default {
  buttons: { 'crash 1': 'Crash S1', 'restart 3': 'Restart S3 and start an election' },
  caption,
  pace: 20_000,
  adapt,
};
