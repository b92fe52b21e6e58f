// The small menu that opens at a node, a message or a link.
/** @import {Offer, Point} from './types.js' */
import { clamp, clicked, element, html } from './html.js';
import { icon } from './icons.js';

/**
 * @typedef {object} Menu
 * @property {string} title
 * @property {string} [note]
 * @property {{name?: string, small?: boolean, offers: (Offer & {spoken?: string})[]}[]} groups The first word of an
 *   action chooses its icon. The offers of a `small` group stand side by side; `spoken` is their full name for a screen
 *   reader.
 */

/**
 * Opens `menu` beside the point `at` of `parent`. Resolves with the chosen action, or with nothing if the reader
 * leaves.
 * @type {(parent: HTMLElement, at: Point, menu: Menu) => Promise<string | undefined>}
 */
export const choose = (parent, at, menu) =>
  new Promise((resolve) => {
    const groups = menu.groups
      .filter((group) => group.offers.length)
      .map(
        (group) => html`<div class="cl-group${group.small && ' cl-small'}">
${group.name && html`<p>${group.name}</p>`}${group.offers.map(
          ({ action, label, spoken }) =>
            html`<button type="button" data-action="${action}"
 aria-label="${spoken ?? label}">${icon(action.split(' ')[0])}${label}</button>`,
        )}</div>`,
      );
    const title = html`<p class="cl-menu-title">${menu.title}</p>`;
    const root = element(html`<div class="cl-menu" role="dialog" tabindex="-1" aria-label="${menu.title}">${title}
${menu.note && html`<p class="cl-menu-note">${menu.note}</p>`}${groups}</div>`);
    const opener = /** @type {HTMLElement | null} */ (document.activeElement),
      buttons = [...root.querySelectorAll('button')];
    const open = new AbortController(),
      { signal } = open;
    const close = (/** @type {string | undefined} */ action = undefined) => {
      open.abort();
      if (root.contains(document.activeElement)) opener?.focus({ preventScroll: true });
      root.remove();
      resolve(action);
    };
    parent.append(root);
    place(root, parent, at);
    (buttons[0] ?? root).focus({ preventScroll: true });
    root.scrollIntoView({ block: 'nearest' });
    root.addEventListener('click', (event) => {
      const action = clicked(event, '[data-action]')?.dataset.action;
      if (action) close(action);
    });
    root.addEventListener('keydown', (event) => {
      event.stopPropagation();
      const step = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1, Tab: event.shiftKey ? -1 : 1 }[event.key];
      if (step)
        buttons.at((buttons.findIndex((one) => one === document.activeElement) + step) % buttons.length)?.focus();
      if (step) event.preventDefault();
      if (event.key === 'Escape') close();
    });
    document.addEventListener('pointerdown', (event) => clicked(event, '.cl-menu') || close(), {
      signal,
      capture: true,
    });
  });

/**
 * Beside the point if there is room, or else below it.
 * @type {(root: HTMLElement, parent: HTMLElement, at: Point) => void}
 */
const place = (root, parent, at) => {
  const { offsetWidth: width, offsetHeight: height } = root,
    away = 34,
    last = parent.clientWidth - width - 6;
  const beside = [at.x + away, at.x - away - width].find((x) => x >= 6 && x <= last);
  root.style.left = `${beside ?? clamp(at.x - width / 2, 6, last)}px`;
  root.style.top = `${beside === undefined ? at.y + away : clamp(at.y - 40, 4, parent.clientHeight - height + 60)}px`;
};
