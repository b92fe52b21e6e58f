// Draws the learner's nodes with the same cluster view as the book's interactive diagrams. Clicking a node, a link,
// a timer or a message opens a menu of the actions that the server offers for it.
/** @import {Drawing, Look, Node, Pick, Point} from '/assets/live/types.js' */
/** @import {Action, Frame} from './snapshot.js' */
import { Cluster } from '/assets/live/cluster.js';
import { html } from '/assets/live/html.js';
import { plain } from '/assets/live/labs/parts.js';
import { choose } from '/assets/live/menu.js';
import { offerOfMessage, offersOf, snapshotOf, timerText } from './snapshot.js';

/**
 * @typedef {{title: string, note?: string,
 *   groups: {name?: string, small?: boolean, deeds: (Action & {spoken?: string})[]}[]}} Menu
 */

/**
 * A step's first word is also the name of its icon, except for these.
 * @type {Record<string, string | undefined>}
 */
const ICONS = { deliver: 'release', lose: 'drop', cancel: 'drop', amnesia: 'wipe', finish: 'unstall', part: 'cut' };
/** The height of a timer's button on a node's card. */
const TIMER_HEIGHT_PX = 38;

/** Returns the result of `draw`, or `undefined` if it throws. @type {<T>(draw: () => T) => T | undefined} */
const tryDraw = (draw) => {
  try {
    return draw();
  } catch {
    return undefined;
  }
};

/**
 * Draws a node with the lab's own code. That code was written for the reference solution's `View`, and the learner's
 * may differ. Returns `undefined` if it throws, finds none of the fields that it reads, or would show a missing value.
 * @type {(draw: (node: Node) => Look, node: Node) => Look | undefined}
 */
const tryDrawNode = (draw, node) => {
  if (typeof node.view !== 'object') return undefined;

  /** @type {(string | symbol)[]} */
  const accessed = [];
  const view = new Proxy(node.view, {
    get(fields, name) {
      accessed.push(name);
      return fields[name];
    },
  });
  const look = tryDraw(() => draw({ ...node, view }));

  const recognizesView =
    !Object.keys(node.view).length || !accessed.length || accessed.some((name) => name in node.view);
  if (!look || !recognizesView) return undefined;
  const { text } = html`${[look.text, look.status, look.body]}`;
  return /\b(undefined|NaN)\b|\[object /.test(text) ? undefined : look;
};

/** Makes a lab's drawing work with any view, and adds room for the timers. @type {(drawing: Drawing) => Drawing} */
const adaptToLearner = ({ node: draw, card, legend, cargo, ...rest }) => ({
  ...rest,
  node: (node, frame, facts) => tryDrawNode((proxy) => draw(proxy, frame, facts), node) ?? plain(node),
  card:
    card &&
    ((node) => ({ ...card(node), height: card(node).height + TIMER_HEIGHT_PX * Math.max(1, node.timers.length) })),
  legend: (frame, facts) => tryDraw(() => legend?.(frame, facts)) ?? html``,
  cargo: (message, frame) => tryDraw(() => cargo?.(message, frame)),
});

/**
 * Returns the action that cuts a link in both directions, or repairs the directions that are cut.
 * @type {(cluster: Cluster, a: Node, b: Node) => Action}
 */
const linkAction = (cluster, a, b) => {
  const cuts = cluster.frame.cuts.filter((cut) => cut.includes(a.id) && cut.includes(b.id));
  return cuts.length
    ? { word: 'Repair the link', steps: cuts.map(([from, to]) => `heal ${from}>${to}`), handler: false }
    : { word: 'Cut the link', steps: [`part ${a.id}>${b.id}`, `part ${b.id}>${a.id}`], handler: false };
};

/** @type {(node: Node, frame: Frame, cluster: Cluster) => Menu['groups']} */
const nodeGroups = (node, frame, cluster) => {
  const offers = (/** @type {string} */ topic) => offersOf(frame, topic, node.id);
  // A node's menu also has its links, because a keyboard user can't point at a line.
  const links = cluster.neighbours(node).map((other) => {
    const action = linkAction(cluster, node, other);
    return { ...action, word: other.name, spoken: `${action.word} to ${other.name}` };
  });
  return [
    { name: 'Send a request', deeds: offers('ask').map((ask) => ({ ...ask.deeds[0], word: ask.text })) },
    { deeds: offers('call').flatMap((call) => call.deeds) },
    { deeds: offers('node').flatMap((offer) => offer.deeds) },
    { name: 'Cut or repair a link', small: true, deeds: links },
  ];
};

/** @type {(pick: Pick, frame: Frame, cluster: Cluster) => Menu} */
const menuOf = (pick, frame, cluster) => {
  if (pick.kind === 'link')
    return { title: `${pick.a.name} – ${pick.b.name}`, groups: [{ deeds: [linkAction(cluster, pick.a, pick.b)] }] };
  if (pick.kind === 'node') return { title: pick.node.name, groups: nodeGroups(pick.node, frame, cluster) };
  if (pick.kind === 'timer') {
    const timer = offersOf(frame, 'timer', pick.node.id)[pick.index];
    return { title: `Timer of ${pick.node.name}`, note: timerText(timer), groups: [{ deeds: timer.deeds }] };
  }

  const { from, to, text } = pick.message;
  const { count = 1, remark, deeds = [] } = offerOfMessage(frame, pick.message) ?? {};
  const note = [text, count > 1 && `one of ${count} identical messages`, remark].filter(Boolean).join('; ');
  return { title: `${cluster.node(from).name} → ${cluster.node(to).name}`, note, groups: [{ deeds }] };
};

export class Picture {
  /** @param {string} lab @param {HTMLElement} root @param {(frame: Frame, action: Action) => void} onAction */
  static async create(lab, root, onAction) {
    /** @type {Picture} */
    const picture = new Picture(
      await Cluster.of(lab, (pick, at) => picture.pick(pick, at), { timers: true, adapt: adaptToLearner }),
      root,
      onAction,
    );
    return picture;
  }

  /** @type {Frame | undefined} */
  frame;

  /** @param {Cluster} cluster @param {HTMLElement} root @param {(frame: Frame, action: Action) => void} onAction */
  constructor(cluster, root, onAction) {
    this.cluster = cluster;
    this.root = root;
    this.onAction = onAction;
    root.append(cluster.root);
  }

  /** @param {Frame | undefined} frame */
  show(frame) {
    if (frame?.scene !== this.frame?.scene) this.cluster.used.clear();
    this.frame = frame;
    this.root.hidden = !frame;
    if (frame) this.cluster.show(snapshotOf(frame));
  }

  /** Opens the menu for what was clicked, and reports the chosen action. @param {Pick} pick @param {Point} at */
  async pick(pick, at) {
    const { frame } = this;
    if (!frame || this.root.closest('[aria-busy]')) return;

    // The menu identifies each item by a string, in which we put the icon's name and an index into `actions`.
    const menu = menuOf(pick, frame, this.cluster);
    const actions = menu.groups.flatMap((group) => group.deeds);
    const groups = menu.groups.map((group) => ({
      ...group,
      offers: group.deeds.map((action) => {
        const [word] = action.steps[action.steps.length - 1].split(' ');
        return {
          action: `${ICONS[word] ?? word} ${actions.indexOf(action)}`,
          label: action.word,
          spoken: action.spoken,
        };
      }),
    }));
    const ended = {
      title: menu.title,
      note: 'No more steps are possible. Step back to try something else.',
      groups: [],
    };

    const choice = await choose(this.root, at, frame.broken ? ended : { ...menu, groups });
    if (choice) this.onAction(frame, actions[Number(choice.split(' ')[1])]);
  }
}
