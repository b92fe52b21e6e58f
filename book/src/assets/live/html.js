// HTML from templates in which every value is escaped, and a way to show it that keeps the elements that are there.

/** Text that is HTML already. */
export class Markup {
  /** @param {string} text */
  constructor(text) {
    this.text = text;
  }
}

/** @type {(value: unknown) => string} */
const written = (value) => {
  if (value instanceof Markup) return value.text;
  if (Array.isArray(value)) return value.map(written).join('');
  if (value === null || value === undefined || value === false) return '';
  return String(value).replace(/[&<>"]/g, (letter) => `&#${letter.charCodeAt(0)};`);
};

/**
 * A template tag. Lists are joined; `null`, `undefined` and `false` are left out.
 * @type {(parts: TemplateStringsArray, ...values: unknown[]) => Markup}
 */
export const html = (parts, ...values) =>
  new Markup(parts.reduce((all, part, i) => all + written(values[i - 1]) + part));

/** @type {(markup: Markup) => DocumentFragment} */
const parsed = (markup) => {
  const template = document.createElement('template');
  template.innerHTML = markup.text;
  return template.content;
};

/** @type {(markup: Markup) => HTMLElement} */
export const element = (markup) => /** @type {HTMLElement} */ (document.adoptNode(parsed(markup)).firstElementChild);

/** @type {(root: Element, selector: string) => HTMLElement} */
export const find = (root, selector) => /** @type {HTMLElement} */ (root.querySelector(selector));

/** @type {(event: Event, selector: string) => HTMLElement | null} */
export const clicked = (event, selector) => /** @type {Element} */ (event.target).closest(selector);

/** @type {WeakMap<Element, string>} */
const shown = new WeakMap();

/**
 * Makes `markup` the content of `root`. Elements that stay keep their focus and their transitions. An element whose
 * `data-key` changes is replaced, so that its animation starts again.
 * @type {(root: Element, markup: Markup) => void}
 */
export const patch = (root, markup) => {
  if (shown.get(root) === markup.text) return;
  shown.set(root, markup.text);
  patchChildren(root, parsed(markup));
};

/** @type {(node: Node) => string} */
const identity = (node) => `${node.nodeName} ${node instanceof Element ? node.getAttribute('data-key') : ''}`;

/** @type {(old: Node, wanted: Node) => void} */
const patchChildren = (old, wanted) => {
  const children = [...wanted.childNodes],
    kept = new Set(children.map(identity));
  for (const child of [...old.childNodes]) if (!kept.has(identity(child))) child.remove();
  children.forEach((child, i) => {
    const there = old.childNodes[i];
    if (!there || identity(there) !== identity(child)) old.insertBefore(child, there ?? null);
    else if (there instanceof Element && child instanceof Element) patchElement(there, child);
    else if (there.nodeValue !== child.nodeValue) there.nodeValue = child.nodeValue;
  });
  while (old.childNodes.length > children.length) old.lastChild?.remove();
};

/** @type {(old: Element, wanted: Element) => void} */
const patchElement = (old, wanted) => {
  for (const name of old.getAttributeNames()) if (!wanted.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of wanted.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  patchChildren(old, wanted);
};

/** @type {(value: number, low: number, high: number) => number} */
export const clamp = (value, low, high) => Math.max(low, Math.min(high, value));

/**
 * Adds the style sheet `name` of this folder to the page, once.
 * @type {(name: string) => Promise<unknown>}
 */
export const styleSheet = (name) => {
  const href = new URL(name, import.meta.url).href;
  const loaded =
    sheets.get(href) ??
    new Promise((onload, onerror) => {
      document.head.append(Object.assign(document.createElement('link'), { rel: 'stylesheet', href, onload, onerror }));
    });
  sheets.set(href, loaded);
  return loaded;
};

/** @type {Map<string, Promise<unknown>>} */
const sheets = new Map();
