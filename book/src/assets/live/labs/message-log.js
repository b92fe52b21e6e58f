// The message log: a broker shows its copy of the partition with the high watermark.
/** @import {Drawing, Look, Node, Snapshot} from '../types.js' */
import { html } from '../html.js';
import { chip, hueOfName, logLegend, logRow, newestCall, nothing, plain, windowStart } from './parts.js';

/**
 * Without a controller there is only one epoch, so a cell shows the end of its record.
 * @type {(frame: Snapshot) => boolean}
 */
const isReplicated = (frame) => frame.nodes.some(({ role }) => role === 'controller');

/** @type {(frame: Snapshot) => number} */
const start = (frame) =>
  windowStart(
    0,
    frame.nodes.map(({ view }) => (view?.log_end ?? 0) - 1),
  );

/** @type {(node: Node, frame: Snapshot) => Look} */
const broker = (node, frame) => {
  const {
    leads,
    leader_epoch: epoch = 0,
    log = [],
    high_watermark: watermark = 0,
    log_start: first = 0,
    log_end: end = 0,
    offline,
  } = node.view;
  const inSync = frame.nodes.find((one) => one.role === 'controller')?.view?.isr?.includes(node.id) ?? true;
  const replicated = isReplicated(frame);
  const entryAt = (/** @type {number} */ offset) => {
    const text = log.find((/** @type {string} */ record) => parseInt(record, 10) === offset);
    return offset < first
      ? 'compacted'
      : text &&
          (replicated
            ? { term: Number(text.match(/ e(\d+)/)?.[1]), text }
            : { term: 1, text, face: text.match(/\w{0,2}$/)[0] });
  };
  return {
    icon: 'database',
    hue: 2,
    ...(replicated && {
      hue: epoch,
      text: epoch,
      unit: 'epoch',
      solid: leads,
      badge: leads ? 'crown' : undefined,
      status: offline ? 'offline' : leads ? 'leader' : inSync ? 'follower' : 'not in sync',
    }),
    body: logRow(entryAt, {
      start: start(frame),
      uncommitted: watermark,
      unit: 'epoch',
      spoken: `log end ${end}, high watermark ${watermark}`,
    }),
  };
};

/** @type {(partition: {topic: string, partition: number}) => string} */
const nameOf = ({ topic, partition }) => `${topic}-${partition}`;

/** @type {Record<string, Drawing['node'] | undefined>} */
const ROLES = {
  broker,
  controller: ({ view: { isr = [] } }, frame) => {
    const chips = frame.nodes.filter((one) => isr.includes(one.id)).map((one) => chip(one.name.replace('broker ', '')));
    return {
      icon: 'flag',
      hue: 5,
      body: html`<div class="cl-chips">brokers in sync: ${chips}${!isr.length && 'none'}</div>`,
    };
  },
  producer: ({ view: { waiting = 0, in_flight: sent = 0 } }) => ({
    icon: 'ask',
    hue: 1,
    body: nothing(`${sent} in flight, ${waiting} waiting`),
  }),
  coordinator: ({ view: { generation = 0, offsets = [] } }) => {
    const chips = offsets.map((/** @type {any[]} */ [partition, offset]) =>
      chip(`${nameOf(partition)} at ${offset}`, partition.partition),
    );
    return {
      icon: 'list',
      hue: 5,
      status: `generation ${generation}`,
      body: html`<div class="cl-chips">${chips}</div>`,
    };
  },
  member: ({ name, view: { generation = 0, assigned = [] } }) => ({
    icon: 'eye',
    hue: hueOfName(name),
    status: `generation ${generation}`,
    body: assigned.length
      ? html`<div class="cl-chips">${assigned.map((/** @type {any} */ one) => chip(nameOf(one), one.partition))}</div>`
      : nothing('no partitions'),
  }),
};

/** @type {Drawing} */
export default {
  node: (node, frame, facts) => (ROLES[node.role] ?? plain)(node, frame, facts),
  links: ['broker broker', 'broker controller', 'producer broker', 'member broker', 'member coordinator'],
  legend: (frame) =>
    html`${logLegend(start(frame), {
      position: 'offset',
      // A consumer commits offsets, so the word would have two meanings next to a group.
      filled: isReplicated(frame) ? 'committed' : 'readable',
      mark: 'high watermark',
      more: isReplicated(frame) ? 'Numbers are leader epochs.' : 'Each number is an order.',
    })}${newestCall(frame)}`,
  message: ({ text }) =>
    text
      .replace(/^n(\d+) leads.*/, 'broker $1 leads')
      .replace(/ · .*|: .*/, '')
      .replace(/^(.{18}).{3,}/, '$1…'),
  cargo({ text, from }, frame) {
    const value = text.match(/^([^,]+).* · high watermark/)?.[1],
      log = frame.nodes.find((one) => one.id === from)?.view?.log ?? [];
    const epoch = log.findLast((/** @type {string} */ record) => record.endsWith(` ${value}`))?.match(/ e(\d+)/)[1];
    return epoch ? { text: epoch, hue: Number(epoch) } : undefined;
  },
};
