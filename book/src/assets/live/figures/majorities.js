// Raft, stage 6: two leaders change the members, each on its own side of a partition.
import { html } from '../html.js';
import { box, label, legend, line, mark, panel, verdict } from './parts.js';

/** @typedef {{leader: number, reaches: number[], voters: number[], refusal: string | null, commits: boolean}} Side */

const HUES = ['fg-blue', 'fg-amber'];

/** @type {(servers: number[]) => string} */
const names = (servers) => servers.map((server) => `S${server}`).join(', ');

/** @type {(side: Side) => number[]} */
const reached = ({ voters, reaches }) => voters.filter((voter) => reaches.includes(voter));

/** @type {(server: number | null) => string} */
const change = (server) => (server ? `${server > 4 ? 'add' : 'remove'} S${server}` : 'none');

/** @type {(side: Side) => string | null} */
const refusalOf = ({ leader, refusal }) => {
  const reason = refusal === 'NoCommitInTerm' ? 'it has committed nothing in its term' : refusal;
  return reason && `S${leader} refuses its change: ${reason}. `;
};

/** @type {(side: Side, hue: string, all: number[], width: number) => unknown} */
const row = (side, hue, all, width) => {
  const column = width / all.length;
  const x = (/** @type {number} */ server) => column * (all.indexOf(server) + 0.5);
  const group = reached(side);
  const discs = all.map((server) => {
    const kind = side.voters.includes(server)
      ? `${hue} ${group.includes(server) ? 'fg-solid' : 'fg-tint'}`
      : 'fg-hollow';
    return html`${mark('circle', kind, x(server), 28, 17)}${label('fg-inside', x(server), 33, `S${server}`)}`;
  });
  const places = (group.length ? group : [side.leader]).map(x);
  const left = Math.min(...places) - 22;
  const right = Math.max(...places) + 22;
  const majority = html`${side.commits && box(`fg-majority fg-tint ${hue}`, left, 6, right - left, 44, 22)}
    ${label(`fg-middle fg-bold ${hue}`, (left + right) / 2, 66, side.commits ? 'commits' : 'cannot commit')}`;
  const note = `it reaches ${group.length} of ${side.voters.length}`;
  const spoken = `The voters are ${names(side.voters)}. It reaches ${names(group)}.`;
  return panel(
    { title: `The voters in S${side.leader}’s log`, note, spoken, width, height: 72 },
    html`<g>${majority}</g>${discs}${line('fg-red', `M${width / 2 - 2} 0${'l4 5-4 5'.repeat(6)}`)}`,
  );
};

/** @type {import('./figure.js').Design} */
export default {
  title: 'Can both sides commit?',
  controls: [
    { kind: 'choice', name: 'first', label: 'S1’s change, in term 1', values: [null, 2, 4, 5], text: change },
    {
      kind: 'choice',
      name: 'second',
      label: 'S3’s change, in term 2',
      values: [null, 4, 1, 6],
      start: 1,
      text: change,
    },
    {
      kind: 'choice',
      name: 'bug',
      label: 'A new leader may begin a change',
      values: ['G9', null],
      text: (bug) => (bug ? 'at once' : 'after a commit in its term'),
    },
  ],
  draw(/** @type {{sides: Side[]}} */ { sides }, _, width) {
    const all = sides.flatMap((side) => side.reaches);
    return html`${sides.map((side, i) => row(side, HUES[i], all, width))}${legend({
      'a voter that it reaches': mark('circle', 'fg-solid'),
      'another voter': mark('circle', 'fg-tint'),
      'not a member': mark('circle', 'fg-hollow'),
      'the partition': line('fg-red', 'M-2-7l4 3.5-4 3.5 4 3.5-4 3.5'),
    })}`;
  },
  say(/** @type {{sides: Side[]}} */ { sides }) {
    const [one, other] = sides.filter((side) => side.commits);
    if (other)
      return html`${verdict(false, 'Split brain: both sides commit.')} The majorities {${names(reached(one))}} and
        {${names(reached(other))}} share no server.`;
    return html`${verdict(true, one ? `Only S${one.leader}’s side commits.` : 'Neither side commits.')}
      ${sides.map(refusalOf)}`;
  },
};
