// The time diagram beside the steps. Time runs down, and each step stands beside its own sentence, so no label is cut.
// The marks and the colours are those of the book's player.
/* global TraceLabels, TracePicture */
import { Markup, html } from '/assets/live/html.js';

/** @typedef {import('./types.js').Story} Story */
/** @typedef {import('./types.js').Step} Step */

/** The nodes that the shown steps concern. @param {Story} story */
export const lanesOf = (story) => {
  const used = new Set([
    ...story.rows.map((row) => (row.row === 'step' ? row.node : null)),
    ...story.diagram.arrows.flatMap((it) => it.nodes),
  ]);
  return story.head.nodes.filter((node) => used.has(node.id));
};

/**
 * Whether the step `number` of `node` has happened before `step`, or is that step.
 * @type {(story: Story, step: Step | undefined, node: number | null, number: number) => boolean}
 */
export const precedes = (story, step, node, number) =>
  number <= (step?.clock[story.head.nodes.findIndex((it) => it.id === node)] ?? 0);

/** @param {string} kind */
export const mark = (kind) => {
  const transform = ['op', 'ret'].includes(kind) ? 'translate(0 16)' : '';
  const shape = new Markup(TracePicture.MARKS[kind] ?? '<circle class="tp-solid" r="3.5"/>');
  return html`<g class="tp-mark tp-${kind}mark" transform="${transform}">${shape}</g>`;
};

/**
 * @param {Story} story @param {Step | undefined} selected
 * @param {{width: number, height: number, ys: number[]}} size `ys` has the height of each row's first line.
 */
export const diagram = (story, selected, { width, height, ys }) => {
  const lanes = lanesOf(story),
    gap = width / lanes.length,
    kinds = [...new Set(story.diagram.arrows.map((it) => it.kind))];
  const x = (/** @type {number} */ node) => (lanes.findIndex((it) => it.id === node) + 0.5) * gap;
  const y = (/** @type {number} */ number) =>
    ys[story.rows.findIndex((row) => (row.row === 'step' ? row.number : row.to) >= number)];
  const labels = new TraceLabels(width);
  const marks = story.rows.map((row, i) => {
    if (row.row !== 'step' || row.node === null) return null;
    const has = (/** @type {string} */ kind) => row.lines.some((it) => it.kind === kind),
      left = x(row.node);
    const all = [row.head.kind, ...['sync', 'write'].filter(has).slice(0, 1), ...['ret'].filter(has)];
    // The further marks stand where no arrow arrives.
    const by =
      story.diagram.arrows.some((it) => it.received === row.number && x(it.nodes[0]) > left) &&
      left > 16 * all.length - 8
        ? -16
        : 16;
    all.forEach((_, nth) => labels.avoid([left + by * nth - 9, ys[i] - 9, left + by * nth + 9, ys[i] + 9]));
    return all.map((kind, nth) => html`<g transform="translate(${left + by * nth} ${ys[i]})">${mark(kind)}</g>`);
  });
  const arrows = story.diagram.arrows.map((arrow) => {
    const {
        nodes: [from, to],
        sent,
        received,
      } = arrow,
      x0 = x(from),
      y0 = y(sent),
      side = Math.sign(x(to) - x0) || -1;
    const [x1, y1] = received
      ? [x(to) - (from === to ? 6 : side * 6), y(received)]
      : [x(to) - (side * gap) / 3, y0 + 13];
    const angle = from === to ? 0.5 : Math.atan2(y1 - y0, x1 - x0);
    const back = (/** @type {number} */ turn) =>
      `${x1 - 9 * Math.cos(angle + turn)} ${y1 - 9 * Math.sin(angle + turn)}`;
    const colour = !received ? 'tp-lost' : arrow.is_unusual ? 'rp-late' : `tp-hue${kinds.indexOf(arrow.kind) % 3}`;
    const isOwn = [sent, received].includes(selected?.number ?? 0);
    const isPast = received ? precedes(story, selected, to, received) : precedes(story, selected, from, sent);
    // The label stands near the receipt, because the middle of a long arrow may be out of sight.
    const part = Math.min(1, 90 / (y1 - y0)),
      own = /** @type {TraceBox} */ ([x1 - (x1 - x0) * part, y1 - (y1 - y0) * part, x1, y1]);
    const wide = TraceLabels.widthOf(arrow.kind),
      middle = [(own[0] + x1 - wide) / 2, (own[1] + y1) / 2];
    labels.put(
      [arrow.kind],
      [-8, -18, 2].flatMap((down) => [0, -wide / 2, wide / 2].map((right) => [middle[0] + right, middle[1] + down])),
      { i: sent, cls: colour },
    );
    const tip = received
      ? html`<path class="tp-fill" d="M${x1} ${y1}L${back(0.45)}L${back(-0.45)}z"/>`
      : html`<path class="tp-bar" d="M${x1 - 4} ${y1 - 4}l8 8m0 -8l-8 8"/>`;
    return html`<g class="${colour} ${isOwn ? 'tp-current' : !isPast && 'rp-apart'}" data-step="${received ?? sent}">
      <path class="tp-line" d="M${x0} ${y0}${from === to ? `Q${x0 - 36} ${(y0 + y1) / 2} ` : 'L'}${x1} ${y1}"/>
      ${tip}</g>`;
  });
  const stops = story.diagram.stops
    .filter((it) => x(it.node) > 0)
    .map(
      (it) =>
        html`<rect class="rp-${it.kind}" x="${x(it.node) - 7}" y="${y(it.from)}"
      width="14" height="${(it.to ? y(it.to) : height) - y(it.from)}" rx="7"/>`,
    );
  const lines = lanes.map((node) => {
    const last = selected?.clock[story.head.nodes.indexOf(node)];
    const past = last ? html`<path class="rp-past-lane" d="M${x(node.id)} 0V${y(last)}"/>` : null;
    return html`<path class="tp-lane" d="M${x(node.id)} 0V${height}"/>${past}`;
  });
  const layers = [lines, stops, arrows, marks, new Markup(labels.svg.join(''))];
  return html`<svg width="${width}" height="${height}" aria-hidden="true">${layers}</svg>`;
};
