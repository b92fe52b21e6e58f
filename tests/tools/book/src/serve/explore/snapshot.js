// What the runner answers, and the same as a frame for the live picture's drawing of a cluster.
// `tests/sim/src/interactive/{frame,offer}.rs` say what the fields mean.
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
 *   parted: {after: number, step: string, why: string} | null, watched: string[], trace: Trace, figure: string}} Frame
 */
/**
 * @typedef {{frame?: Frame, scenes?: {name: string, title: string}[], ended?: {verdict: string, message: string},
 *   saved?: {error?: string, name?: string, file?: string, command?: string}, left_out?: string[], output?: string,
 *   not_built?: string, error?: string}} Reply
 */

/** Equal messages on one link are drawn as at most this many. */
const MAX_DRAWN_COPIES = 3;

/** @type {(frame: Frame, topic: string, node?: number) => Offer[]} */
export const offersOf = (frame, topic, node) =>
  frame.offers.filter((offer) => offer.topic === topic && (node === undefined || offer.node === node));

/** The step that drops a message names the message. @type {(offer: Offer, copy: number) => string} */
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

/** Each cut direction as sender and receiver. @type {(trace: Trace) => number[][]} */
const cutsOf = (trace) => {
  const cuts = new Map();
  for (const { k, n, to } of trace.events) {
    if (k === 'part') cuts.set(`${n} ${to}`, [n, to]);
    if (k === 'heal') cuts.delete(`${n} ${to}`);
  }
  return [...cuts.values()];
};

/** @type {(trace: Trace) => Call[]} */
const callsOf = ({ events }) =>
  events.flatMap((asked, i) => {
    if (asked.k !== 'op') return [];
    const later = events.slice(i).filter((event) => event.n === asked.n),
      answer = later.findLast((event) => event.k === 'ret' && event.id === asked.id);
    const gone = later.some(
      (event) =>
        event.k === 'crash' || (event.k === 'note' && event.m === `the client of operation ${asked.id} goes away`),
    );
    return {
      id: i,
      node: asked.n,
      text: asked.m ?? '',
      by_reader: true,
      asked: asked.t,
      answer: answer ? (answer.m ?? '') : null,
      answered: answer?.t ?? null,
      gone: gone && !answer,
    };
  });

/**
 * A message has no time of arrival here: it stands on its link until the reader chooses it.
 * @type {(frame: Frame) => Snapshot}
 */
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
    // The ring of a timer is full until the timer is due.
    timers: offersOf(frame, 'timer', id).map((timer) => ({
      text: timerText(timer),
      set: now + Math.min(0, (timer.due ?? 1) - 1),
      due: now + (timer.due ?? 1),
    })),
    offers: [],
  }));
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
