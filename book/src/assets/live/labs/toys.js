// The toys: a node shows the lines of its card. `tests/exercises/toys/src/setup.rs` writes the facts.
/** @import {Drawing, Node} from '../types.js' */
import { html } from '../html.js';
import { calls, chip, line } from './parts.js';

/** The icons of the roles. Any other role is drawn as a server. @type {Record<string, string | undefined>} */
const ICONS = {
  client: 'client',
  general: 'flag',
  monitor: 'eye',
  person: 'person',
  proposer: 'person',
  replica: 'database',
};
const HUES = [3, 0, 1, 4, 5],
  RIGHT_HUE = 2;

/** @type {(node: Node) => [string, unknown][]} */
const linesOf = ({ view }) =>
  Object.entries(view ?? {}).filter(([name, value]) => name !== 'status' && !Array.isArray(value));

/** @type {(facts: {left: number, roles: string[], asked: number[]}) => Drawing} */
export const drawingOf = ({ left, roles, asked }) => ({
  node: (node, frame) => {
    const hue = left && node.id > left ? RIGHT_HUE : HUES[(node.id - 1) % HUES.length];
    const lines = linesOf(node).map(([name, value]) => line(name, chip(value, value ? hue : undefined)));
    return {
      icon: ICONS[node.role],
      hue,
      status: node.view.status,
      ring: node.timers[0],
      body: html`${lines}${left > 0 && calls(node, frame)}`,
    };
  },
  message: ({ text }) => text,
  ...(left > 0 && {
    card: (node) => ({
      side: node.id > left ? 'right' : 'left',
      height: 42 + 24 * (linesOf(node).length + Number(asked.includes(node.id))),
    }),
    links: roles.slice(0, left).flatMap((a) => roles.slice(left).map((b) => `${a} ${b}`)),
  }),
});
