// Exactly-once calls: a client shows its calls and its retry timer, and the server shows each execution.
/** @import {Drawing, Look, Node, Snapshot} from '../types.js' */
import { html } from '../html.js';
import { calls, hueOfName, nothing, timer } from './parts.js';

/** What a call adds in a scene that does not say it, and how many executions are drawn. */
const AMOUNT = 100,
  MOST_SHEETS = 16;

/** @type {(node: Node, frame: Snapshot, facts: any) => Look} */
const server = ({ view }, _, facts) => {
  const total = typeof view === 'number' ? view : (view.counter ?? 0);
  const executions = Math.ceil(total / (facts?.amount ?? AMOUNT));
  const sheets = Array.from({ length: Math.min(executions, MOST_SHEETS) }, (__, i) => html`<i data-key="${i}"></i>`);
  const caption = facts?.counts ?? `after ${executions} ${executions === 1 ? 'execution' : 'executions'}`;
  const figure = html`<div class="cl-figure"><b data-key="${total}">${total}</b> ${caption}</div>`;
  return {
    icon: 'server',
    hue: 2,
    body: html`${figure}<div class="cl-sheets">${sheets}</div>`,
  };
};

/** @type {(node: Node, frame: Snapshot) => Look} */
const client = (node, frame) => {
  const ring = timer(node, /retry/i),
    asked = frame.calls.some((call) => call.node === node.id);
  return {
    icon: 'client',
    hue: hueOfName(node.name),
    ring,
    status: ring && 'waits',
    body: asked ? calls(node, frame, 4) : nothing('no call yet'),
  };
};

/** @type {Drawing} */
export default {
  node: (node, frame, facts) => (node.role === 'server' ? server(node, frame, facts) : client(node, frame)),
  card: ({ role }) => ({ side: role === 'server' ? 'right' : 'left', height: role === 'server' ? 156 : 122 }),
  links: ['client server'],
  message: ({ text }) => text.replace(/^(\w+) \{ id: ([\d.]+).*/, '$1 $2').replace(' · call ', ' · '),
};
