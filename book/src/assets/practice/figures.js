// The parts of the problems' figures, as HTML. They get only the kinds' own texts, and never a reader's.
/* exported PracticeFigures */
'use strict';
const PracticeFigures = (() => {
  /** @typedef {{x: number, y: number}} Point */
  const COLOURS = ['blue', 'green', 'amber', 'violet', 'red'];

  /**
   * A drawing that is 340 wide, as a phone is.
   * @param {number} height @param {string[]} sentences The same facts for a screen reader. @param {string[]} parts
   */
  const svg = (height, sentences, parts) =>
    `<svg viewBox="0 0 340 ${height}" role="img" aria-label="${sentences.join(' ')}">${parts.join('')}</svg>`;

  /** @param {Point} centre @param {string | number} content */
  const text = ({ x, y }, content, classes = '') =>
    `<text x="${x}" y="${y}" dy="0.35em" text-anchor="middle" class="${classes}">${content}</text>`;

  /** @param {Point} from @param {Point} to */
  const line = (from, to, classes = '') => `<path class="line ${classes}" d="M${from.x} ${from.y}L${to.x} ${to.y}"/>`;

  /** @param {Point} centre @param {number} radius @param {string} classes */
  const circle = ({ x, y }, radius, classes) => `<circle cx="${x}" cy="${y}" r="${radius}" class="${classes}"/>`;

  /** @param {Point} from @param {Point} to @param {number} gap The distance between its tip and `to`. */
  function arrow(from, to, gap) {
    const degrees = (Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI;
    const place = `translate(${to.x} ${to.y}) rotate(${degrees})`;
    return `${line(from, to, 'blue')}<path class="solid blue" transform="${place}" d="M${-gap} 0l-10 -4.5v9z"/>`;
  }

  /** @param {string[]} headings @param {[name: string, ...cells: PracticeCell[]][]} rows */
  function table(headings, rows) {
    const cell = (/** @type {PracticeCell} */ one) =>
      `<td>${typeof one === 'string' ? one : `<span class="${one.colour}">${one.text}</span>`}</td>`;
    const head = headings.map((heading) => `<th scope="col">${heading}</th>`);
    const body = rows.map(([name, ...cells]) => `<tr><th scope="row">${name}</th>${cells.map(cell).join('')}</tr>`);
    return `<table><thead><tr>${head.join('')}</tr></thead><tbody>${body.join('')}</tbody></table>`;
  }

  /** Each step in its node's column. @param {string[]} nodes @param {{node: string, text: string}[]} steps */
  function timeline(nodes, steps) {
    return table(
      ['step', ...nodes],
      steps.map(({ node, text }, i) => [
        String(i + 1),
        ...nodes.map((one, column) => (one === node ? { text, colour: COLOURS[column] } : '')),
      ]),
    );
  }

  return { COLOURS, svg, text, line, circle, arrow, table, timeline };
})();
