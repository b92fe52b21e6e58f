// Draws the time diagram next to the list of steps, as SVG. Each node has a vertical lane, and time runs downward, with
// every step level with its row in the list. The marks and colors (`tp-*`) come from the book's trace player.
/* global TraceLabels, TracePicture */
import { Markup, html } from '/assets/live/html.js';

/** @typedef {import('./types.js').Story} Story */
/** @typedef {import('./types.js').Step} Step */
/** @typedef {import('./types.js').Arrow} Arrow */
/**
 * What the drawing functions share. All coordinates are in pixels.
 * @typedef {object} Canvas
 * @property {Story} story
 * @property {Step | undefined} selected
 * @property {number} height
 * @property {number} laneWidth
 * @property {(node: number) => number} x The center of a node's lane. Negative if the node has no lane.
 * @property {(number: number) => number} y The position of a step, or of the fold that hides it.
 * @property {InstanceType<typeof TraceLabels>} labels Collects the arrows' labels, and keeps them from overlapping.
 */

const MARK_RADIUS = 9;
const MARK_SPACING = 16;
const STOP_RADIUS = 7;
/** The gap between the tip of an arrow and the receiver's lane. */
const ARROW_GAP = 6;
const ARROWHEAD_LENGTH = 9;
const ARROWHEAD_RADIANS = 0.45;
/** How far a lost message's arrow descends before it ends in a cross. */
const LOST_ARROW_DROP = 13;
/** The shape of the arrow for a message that a node sends to itself. */
const LOOP_WIDTH = 36;
const LOOP_END_RADIANS = 0.5;
/** A label is centered on this last stretch of its arrow, since the middle of a long arrow may be out of view. */
const LABEL_STRETCH = 90;
const ARROW_HUES = 3;

/**
 * Returns the nodes that need a lane, because they have a shown step or an arrow.
 * @param {Story} story
 */
export const lanesOf = (story) => {
  const used = new Set([
    ...story.rows.map((row) => (row.row === 'step' ? row.node : null)),
    ...story.diagram.arrows.flatMap((arrow) => arrow.nodes),
  ]);
  return story.head.nodes.filter((node) => used.has(node.id));
};

/**
 * Returns the number of the last step on `node` that happened before `step` (or is `step`), or 0 if there's none.
 * @type {(story: Story, step: Step | undefined, node: number | null) => number}
 */
export const lastStepBefore = (story, step, node) =>
  step?.clock[story.head.nodes.findIndex(({ id }) => id === node)] ?? 0;

/**
 * Draws the symbol for a kind of event, centered on the origin.
 * @param {string} kind
 */
export const mark = (kind) => {
  const transform = ['op', 'ret'].includes(kind) ? 'translate(0 16)' : '';
  const shape = new Markup(TracePicture.MARKS[kind] ?? '<circle class="tp-solid" r="3.5"/>');
  return html`<g class="tp-mark tp-${kind}mark" transform="${transform}">${shape}</g>`;
};

/**
 * Draws a step's trigger on its lane, with marks for a write and a response next to it.
 * @type {(canvas: Canvas, step: Step, top: number) => Markup[]}
 */
const drawMarks = ({ story, x, labels }, step, top) => {
  if (step.node === null) return [];

  const effects = step.lines.map((line) => line.kind);
  const kinds = [step.head.kind];
  if (effects.includes('sync')) kinds.push('sync');
  else if (effects.includes('write')) kinds.push('write');
  if (effects.includes('ret')) kinds.push('ret');

  // The extra marks go on the right, unless they'd cover an incoming arrow there.
  const laneX = x(step.node);
  const hasArrowFromRight = story.diagram.arrows.some(
    ({ received, nodes: [sender] }) => received === step.number && x(sender) > laneX,
  );
  const fitsOnLeft = laneX > MARK_SPACING * (kinds.length - 0.5);
  const spacing = hasArrowFromRight && fitsOnLeft ? -MARK_SPACING : MARK_SPACING;

  return kinds.map((kind, i) => {
    const left = laneX + spacing * i;
    labels.avoid([left - MARK_RADIUS, top - MARK_RADIUS, left + MARK_RADIUS, top + MARK_RADIUS]);
    return html`<g transform="translate(${left} ${top})">${mark(kind)}</g>`;
  });
};

/**
 * Returns an arrow's start and end as `[x0, y0, x1, y1]`. A lost message stops short of its receiver.
 * @type {(canvas: Canvas, arrow: Arrow) => TraceBox}
 */
const endpoints = ({ x, y, laneWidth }, { nodes: [from, to], sent, received }) => {
  const direction = Math.sign(x(to) - x(from)) || -1;
  if (!received) return [x(from), y(sent), x(to) - (direction * laneWidth) / 3, y(sent) + LOST_ARROW_DROP];

  const gap = from === to ? ARROW_GAP : direction * ARROW_GAP;
  return [x(from), y(sent), x(to) - gap, y(received)];
};

/**
 * Returns the positions to try for an arrow's label, best first.
 * @type {(text: string, ends: TraceBox) => number[][]}
 */
const labelPositions = (text, [x0, y0, x1, y1]) => {
  const fraction = Math.min(1, LABEL_STRETCH / (y1 - y0));
  const startX = x1 - (x1 - x0) * fraction;
  const startY = y1 - (y1 - y0) * fraction;

  const width = TraceLabels.widthOf(text);
  const left = (startX + x1 - width) / 2;
  const top = (startY + y1) / 2;
  return [-8, -18, 2].flatMap((dy) => [0, -width / 2, width / 2].map((dx) => [left + dx, top + dy]));
};

/** @type {(x: number, y: number, angle: number) => Markup} */
const arrowhead = (x, y, angle) => {
  const corners = [angle + ARROWHEAD_RADIANS, angle - ARROWHEAD_RADIANS].map(
    (side) => `L${x - ARROWHEAD_LENGTH * Math.cos(side)} ${y - ARROWHEAD_LENGTH * Math.sin(side)}`,
  );
  return html`<path class="tp-fill" d="M${x} ${y}${corners}z"/>`;
};

/** @type {(x: number, y: number) => Markup} */
const cross = (x, y) => html`<path class="tp-bar" d="M${x - 4} ${y - 4}l8 8m0 -8l-8 8"/>`;

/** @type {(arrow: Arrow, kinds: string[]) => string} */
const colorClass = (arrow, kinds) => {
  if (!arrow.received) return 'tp-lost';
  return arrow.is_unusual ? 'rp-late' : `tp-hue${kinds.indexOf(arrow.kind) % ARROW_HUES}`;
};

/**
 * Highlights the selected step's own messages, and dims the ones that didn't happen before it.
 * @type {(canvas: Canvas, arrow: Arrow) => string}
 */
const emphasisClass = ({ story, selected }, { nodes: [from, to], sent, received }) => {
  if (selected && [sent, received].includes(selected.number)) return 'tp-current';
  const isPast = (received ?? sent) <= lastStepBefore(story, selected, received ? to : from);
  return isPast ? '' : 'rp-apart';
};

/** @type {(canvas: Canvas, arrow: Arrow, color: string) => Markup} */
const drawArrow = (canvas, arrow, color) => {
  const ends = endpoints(canvas, arrow);
  canvas.labels.put([arrow.kind], labelPositions(arrow.kind, ends), { i: arrow.sent, cls: color });

  const [x0, y0, x1, y1] = ends;
  const isLoop = arrow.nodes[0] === arrow.nodes[1];
  const segment = isLoop ? `Q${x0 - LOOP_WIDTH} ${(y0 + y1) / 2} ` : 'L';
  const angle = isLoop ? LOOP_END_RADIANS : Math.atan2(y1 - y0, x1 - x0);
  const tip = arrow.received ? arrowhead(x1, y1, angle) : cross(x1, y1);
  return html`<g class="${color} ${emphasisClass(canvas, arrow)}" data-step="${arrow.received ?? arrow.sent}">
      <path class="tp-line" d="M${x0} ${y0}${segment}${x1} ${y1}"/>
      ${tip}</g>`;
};

/**
 * Draws a bar over a lane for as long as its node is down or paused.
 * @type {(canvas: Canvas, stop: Story['diagram']['stops'][number]) => Markup}
 */
const drawStop = ({ x, y, height }, { node, kind, from, to }) =>
  html`<rect class="rp-${kind}" x="${x(node) - STOP_RADIUS}" y="${y(from)}"
      width="${2 * STOP_RADIUS}" height="${(to ? y(to) : height) - y(from)}" rx="${STOP_RADIUS}"/>`;

/**
 * Draws a lane, and highlights the part of it that happened before the selected step.
 * @type {(canvas: Canvas, node: number) => Markup}
 */
const drawLane = ({ story, selected, x, y, height }, node) => {
  const last = lastStepBefore(story, selected, node);
  const past = last > 0 && html`<path class="rp-past-lane" d="M${x(node)} 0V${y(last)}"/>`;
  return html`<path class="tp-lane" d="M${x(node)} 0V${height}"/>${past}`;
};

/**
 * Draws the whole diagram.
 * @param {Story} story
 * @param {Step | undefined} selected
 * @param {{width: number, height: number, ys: number[]}} layout `ys` has the position of each row's first line.
 */
export const diagram = (story, selected, { width, height, ys }) => {
  const nodes = lanesOf(story).map((node) => node.id);
  const laneWidth = width / nodes.length;
  /** @type {Canvas} */
  const canvas = {
    story,
    selected,
    height,
    laneWidth,
    x: (node) => (nodes.indexOf(node) + 0.5) * laneWidth,
    y: (number) => ys[story.rows.findIndex((row) => (row.row === 'step' ? row.number : row.to) >= number)],
    labels: new TraceLabels(width),
  };

  // The marks have to be placed first, so that the arrows' labels can avoid them.
  const marks = story.rows.map((row, i) => row.row === 'step' && drawMarks(canvas, row, ys[i]));
  const kinds = [...new Set(story.diagram.arrows.map((arrow) => arrow.kind))];
  const arrows = story.diagram.arrows.map((arrow) => drawArrow(canvas, arrow, colorClass(arrow, kinds)));
  const stops = story.diagram.stops.filter((stop) => canvas.x(stop.node) > 0).map((stop) => drawStop(canvas, stop));
  const lanes = nodes.map((node) => drawLane(canvas, node));

  const layers = [lanes, stops, arrows, marks, new Markup(canvas.labels.svg.join(''))];
  return html`<svg width="${width}" height="${height}" aria-hidden="true">${layers}</svg>`;
};
