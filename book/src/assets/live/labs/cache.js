// The cache: each value has the colour of its version, so a stale copy differs from the database's row.
/** @import {Drawing, Look, Node, Snapshot} from '../types.js' */
import { html } from '../html.js';
import { calls, chip, line, nothing, plain, some, timer } from './parts.js';

/** From `row v3, stale`. @type {(text: string | undefined) => number} */
const versionOf = (text) => Number(text?.match(/ v(\d+)/)?.[1] ?? 0);

/** @param {number} version */
const value = (version) => chip(`v${version}`, version, 'cl-filled');

/** @type {(node: Node, frame: Snapshot) => Look} */
const cache = ({ view: { copies = {}, answers } }, frame) => {
  const rows = frame.nodes.find((one) => one.role === 'database')?.view?.rows ?? {};
  const lines = Object.entries(copies).map(([key, text]) => {
    const version = versionOf(text),
      stale = version < versionOf(rows[key]) || text.endsWith('stale');
    const warning = stale && html`<em class="cl-warning">${text.endsWith('stale') ? 'marked stale' : 'stale'}</em>`;
    return line(key, html`${warning}${value(version)}`);
  });
  return { icon: 'cache', hue: 5, status: answers === false ? 'behind' : undefined, body: some(lines, 3, 'empty') };
};

/** @type {(node: Node, frame: Snapshot) => Look} */
const frontend = (node, frame) => ({
  icon: 'client',
  hue: 1,
  ring: timer(node, /no answer/),
  body: frame.calls.some((call) => call.node === node.id) ? calls(node, frame, 3) : nothing('no request yet'),
});

/** @type {Record<string, Drawing['node'] | undefined>} */
const ROLES = {
  server: cache,
  frontend,
  client: frontend,
  database({ view: { rows = {} } }, frame) {
    // The view leaves out a row that was never written.
    const keys = new Set(
      [...Object.keys(rows), ...frame.nodes.flatMap((one) => Object.keys(one.view?.copies ?? {}))].sort(),
    );
    return {
      icon: 'database',
      hue: 5,
      body: some(
        [...keys].map((key) => line(key, value(versionOf(rows[key])))),
        3,
        'every row is v0',
      ),
    };
  },
};

/** @type {Drawing} */
export default {
  node: (node, frame, facts) => (ROLES[node.role] ?? plain)(node, frame, facts),
  card: ({ role }) => ({ side: ['frontend', 'client'].includes(role) ? 'left' : 'right', height: 112 }),
  links: ['frontend server', 'frontend database', 'client server'],
  cargo({ text }) {
    const version = text.match(/\bv(\d+)/);
    return version ? { text: version[0], hue: Number(version[1]) } : undefined;
  },
  message: ({ text }) =>
    text
      .replace(/^the row is /, '')
      .replace(/ · .*|[,;] .*/, '')
      .slice(0, 22),
};
