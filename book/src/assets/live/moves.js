// The moves of a run, such as `412.5 crash 2`: their times, their words, and the menus that offer them.
/** @import {Node, Offer, Pick} from './types.js' */
/** @import {Cluster} from './cluster.js' */
/** @import {Menu} from './menu.js' */

/** @type {(move: string) => number} */
export const timeOf = (move) => Math.round(parseFloat(move) * 1000);

/** @type {(move: string) => string} */
export const kindOfMove = (move) => move.split(' ')[1];

/** @type {(move: string) => boolean} */
export const isAimedAtMessage = (move) => ['drop', 'copy', 'hold', 'release'].includes(kindOfMove(move));

/** @type {(offer: Offer) => string} */
export const kindOf = (offer) => offer.action.split(' ')[0];

/** @type {(time: number) => string} */
export const clock = (time) => `${(time / 1000).toLocaleString('en', { maximumFractionDigits: 0 })} ms`;

/** A reader sees `Fencing` for `D-I2 Fencing`. @type {(invariant: string) => string} */
export const shortName = (invariant) => invariant.replace(/^[A-Z]+-I\d+\w? (?=\S)/, '');

/** @type {Record<string, string>} */
const WORDS = {
  crash: 'Crash A',
  restart: 'Restart A',
  wipe: 'Erase A’s disk',
  pause: 'Pause A',
  resume: 'Resume A',
  stall: 'Stall A’s disk',
  unstall: 'Resume A’s disk',
  isolate: 'Isolate A',
  rejoin: 'Reconnect A',
  cut: 'Cut the link between A and B',
  heal: 'Heal the link between A and B',
  fire: 'Fire a timer on A',
  drop: 'Drop a message from A to B',
  copy: 'Duplicate a message from A to B',
  hold: 'Hold a message from A to B',
  release: 'Release a message from A to B',
};

/**
 * `labels` names the requests by their actions.
 * @type {(move: string, nodes: Node[], labels?: Map<string, string>) => string}
 */
export const inWords = (move, nodes, labels) => {
  const [, kind, a, ...rest] = move.split(' ');
  const node = (/** @type {string} */ id) => nodes.find((one) => one.id === Number(id));
  if (kind !== 'ask')
    return (WORDS[kind] ?? move).replace(/\b[AB]\b/g, (which) => node(which === 'A' ? a : rest[0])?.name ?? '?');
  return `${node(a)?.name}: ${labels?.get(move.slice(move.indexOf(' ') + 1)) ?? rest.join(' ')}`;
};

/** @type {(a: Node, b: Node, cut: boolean) => string} */
const linkAction = (a, b, cut) => `${cut ? 'heal' : 'cut'} ${Math.min(a.id, b.id)} ${Math.max(a.id, b.id)}`;

/** @type {(node: Node, cluster: Cluster) => Menu} */
const nodeMenu = (node, cluster) => {
  const of = (/** @type {string} */ kind) => node.offers.filter((offer) => kindOf(offer) === kind);
  // The links are here too, because a keyboard cannot point at a line.
  const links = (cluster.options.fixedLinks ? [] : cluster.neighbours(node)).map((other) => {
    const action = linkAction(node, other, cluster.isCut(node.id, other.id));
    return { action, label: other.name, spoken: inWords(`0 ${action}`, cluster.frame.nodes) };
  });
  const timers = of('fire').map(({ action }) => ({
    action,
    label: `Fire now: ${node.timers[Number(action.split(' ')[2] ?? 0)]?.text}`,
  }));
  const faults = node.offers.filter((offer) => !['ask', 'fire'].includes(kindOf(offer)));
  const note = node.offers.length || links.length ? undefined : 'There’s nothing you can do to this node.';
  return {
    title: node.name,
    note,
    groups: [
      { offers: of('ask') },
      { offers: faults },
      { offers: timers },
      { name: 'Cut or heal a link', small: true, offers: links },
    ],
  };
};

/**
 * The offers are those of the cluster's frame, which can be newer than the click.
 * @type {(pick: Pick, cluster: Cluster) => Menu}
 */
export const menuOf = (pick, cluster) => {
  if (pick.kind === 'message') {
    const { id, from, to, text } = pick.message,
      offers = cluster.frame.messages.find((one) => one.id === id)?.offers ?? [];
    return { title: `${cluster.node(from).name} → ${cluster.node(to).name}`, note: text, groups: [{ offers }] };
  }
  if (pick.kind !== 'link') return nodeMenu(cluster.node(pick.node.id), cluster);
  const offer = { action: linkAction(pick.a, pick.b, pick.cut), label: pick.cut ? 'Heal the link' : 'Cut the link' };
  return { title: `${pick.a.name} – ${pick.b.name}`, groups: [{ offers: [offer] }] };
};
