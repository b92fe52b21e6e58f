// Finds, creates and changes elements. Text is only ever set as text.

/**
 * @param {string} selector
 * @param {ParentNode} within
 * @returns {HTMLElement}
 */
export function find(selector, within = document) {
  const found = within.querySelector(selector);
  if (!(found instanceof HTMLElement)) throw new Error(`the page has no ${selector}`);
  return found;
}

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, string>} attributes
 * @param {...(Node | string)} children
 */
export function create(tag, attributes, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

/**
 * Leaves an equal text alone, so that a screen reader does not repeat it and a selection stays.
 * @param {Element} element
 * @param {string} text
 */
export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/**
 * The same for an element's children.
 * @param {Element} element
 * @param {Element[]} children
 */
export function setChildren(element, children) {
  const same =
    children.length === element.children.length &&
    children.every((child, at) => child.isEqualNode(element.children[at]));
  if (!same) element.replaceChildren(...children);
}

/**
 * A button that is off keeps the keyboard's focus, which a disabled one would lose.
 * @param {Element} button
 * @param {boolean} off
 */
export const setOff = (button, off) => button.setAttribute('aria-disabled', String(off));

/** @param {Element} button */
export const isOff = (button) => button.getAttribute('aria-disabled') === 'true';
