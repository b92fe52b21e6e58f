// Converts a reply from `cargo lab explore` into the `Snapshot` that the interactive diagrams know how to draw.
//
// A `Frame` is the state at the end of a path. Each of its `offers` is something that the learner can act on, such as
// a message or a timer, and an offer's `deeds` are the possible actions. The fields are documented in
// `tests/sim/src/interactive/{frame,offer}.rs`.
/* global TraceRun */
/** @import {Call, Message, Snapshot} from '/assets/live/types.js' */

/** @typedef {{word: string, steps: string[], handler: boolean}} Action */
/**
 * @typedef {{topic: string, node: number, from: number | null, text: string, class: string | null, count: number,
 *   due: number | null, remark: string | null, deeds: Action[]}} Offer
 */
/** @typedef {{id: number, name: string, state: string, view: unknown, before: unknown}} NodeSeen */
/**
 * @typedef {{scene: string, path: string[], said: string[], now: number, hash: string, nodes: NodeSeen[],
 *   offers: Offer[], broken: {invariant: string, message: string, todo: string | null, place: string | null} | null,
 *   parted: {after: number, step: string, why: string} | null, watched: string[],
 *   unchecked: string[], trace: Trace, figure: string}} Frame
 */
/**
 * @typedef {{frame?: Frame, scenes?: {name: string, title: string}[], ended?: {verdict: string, message: string},
 *   saved?: {error?: string, name?: string, file?: string, command?: string}, left_out?: string[], output?: string,
 *   not_built?: string, error?: string}} Reply
 */

/** Identical messages on one link share an offer. We draw at most this many of them. */
const MAX_DRAWN_COPIES = 3;

/** @type {(frame: Frame, topic: string, node?: number) => Offer[]} */
export const offersOf = (frame, topic, node) =>
  frame.offers.filter((offer) => offer.topic === topic && (node === undefined || offer.node === node));

/**
 * Returns an ID for one copy of a message. The offer's last action drops the message, so its step identifies it.
 * @type {(offer: Offer, copy: number) => string}
 */
const messageId = (offer, copy) => `${copy} ${offer.deeds.at(-1)?.steps[0]}`;

/** @type {(frame: Frame, message: Message) => Offer | undefined} */
export const offerOfMessage = (frame, { id }) =>
  offersOf(frame, 'message').find((offer) => messageId(offer, parseInt(String(id), 10)) === id);

/** @type {(timer: Offer) => string} */
export const timerText = ({ text, due }) => {
  if (due === null) return text;
  const when = due > 0 ? `in ${TraceRun.brief(due)}` : due < 0 ? `${TraceRun.brief(-due)} late` : 'now';
  return `${text} (${when.replaceAll(' ', '\u00a0')})`;
};

/** Returns `[sender, receiver]` for each direction of a link that's still cut. @type {(trace: Trace) => number[][]} */
const cutsOf = (trace) => {
  const cuts = new Map();
  for (const { k: kind, n: from, to } of trace.events) {
    if (kind === 'part') cuts.set(`${from} ${to}`, [from, to]);
    if (kind === 'heal') cuts.delete(`${from} ${to}`);
  }
  return [...cuts.values()];
};

/**
 * Pairs each client request in the trace with its response. An event's `k` is its kind, `n` its node, `t` its time and
 * `m` its text.
 * @type {(trace: Trace) => Call[]}
 */
const callsOf = ({ events }) =>
  events.flatMap((request, index) => {
    if (request.k !== 'op') return [];

    const later = events.slice(index).filter((event) => event.n === request.n);
    const response = later.findLast((event) => event.k === 'ret' && event.id === request.id);
    const isAbandoned = later.some(
      (event) =>
        event.k === 'crash' || (event.k === 'note' && event.m === `the client of operation ${request.id} goes away`),
    );
    return {
      id: index,
      node: request.n,
      text: request.m ?? '',
      by_reader: true,
      asked: request.t,
      answer: response ? (response.m ?? '') : null,
      answered: response?.t ?? null,
      gone: isAbandoned && !response,
    };
  });

/** @type {(frame: Frame) => Snapshot} */
export const snapshotOf = (frame) => {
  const { now, trace } = frame;
  const nodes = frame.nodes.map(({ id, name, state, view }) => ({
    id,
    name,
    role: trace.nodes.find((lane) => lane.id === id)?.role ?? '',
    state: { 'in the middle of a step': 'syncing', 'not started': 'down' }[state] ?? state,
    view,
    clock: now,
    bands: trace.events.findLast((event) => event.n === id && event.b)?.b ?? [],
    // These times keep a timer's ring full until the timer is due.
    timers: offersOf(frame, 'timer', id).map((timer) => ({
      text: timerText(timer),
      set: now + Math.min(0, (timer.due ?? 1) - 1),
      due: now + (timer.due ?? 1),
    })),
    offers: [],
  }));

  // A message has no arrival time here. It stays on its link until the learner chooses it.
  const messages = offersOf(frame, 'message').flatMap((offer) =>
    Array.from({ length: Math.min(offer.count, MAX_DRAWN_COPIES) }, (_, copy) => ({
      id: messageId(offer, copy),
      from: offer.from ?? offer.node,
      to: offer.node,
      text: offer.text,
      class: offer.class ?? 'gossip',
      dull: false,
      state: offer.remark ? 'waiting' : 'flying',
      sent: now,
      arrives: now,
      stopped: null,
      offers: [],
    })),
  );

  return { now, nodes, messages, cuts: cutsOf(trace), calls: callsOf(trace), broken: trace.violation };
};
