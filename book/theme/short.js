// The short view of a chapter, and its switch. `tests/tools/figures/src/short.rs` writes the classes that it reads.
//
// The page arrives in the full chapter's order, and only `short.css` hides elements, on screens. So a browser without
// scripts gets the full chapter. So does paper, for which we restore that order.
'use strict';
(() => {
  if (document.getElementById('whole-book')) return;
  const overview = document.querySelector('main a[href$="short-course.html"]');
  if (location.hash === '#ten-evenings' && overview instanceof HTMLAnchorElement) location.replace(overview.href);

  const SETTING = 'lab-short';
  const SWITCH = `<div role="group" aria-label="Course view">View:
<button type="button" value="short">Short course</button>
<button type="button" value="full">Full course</button></div>`;
  const root = document.documentElement;
  const all = (/** @type {string} */ selector) =>
    /** @type {HTMLElement[]} */ ([...document.querySelectorAll(selector)]);
  const [end] = all('.short-end');
  const [choice] = all('.short-switch');
  const arrows = all('.nav-chapters, .mobile-nav-chapters').map((link) => ({
    link,
    full: link.getAttribute('href') ?? '',
    short: end?.dataset[link.matches('.next') ? 'next' : 'previous'],
  }));
  const fullOrder = end ? all('main > :has(~ .short-end)') : [];
  /** The elements at which the parts start that the short view shows first. */
  const named = (end?.dataset.order ?? '')
    .split(' ')
    .flatMap((id) => fullOrder.filter((element) => element.contains(document.getElementById(id))));
  const solutions = fullOrder.filter((element) => element.matches('details:has(.solution)'));
  const shortOrder = withSolutionsLast(reordered());
  let order = fullOrder;
  /** How far into `shortOrder` the reader has come. */
  let reached = 0;
  const sections = all('main > :is(h2, h3):is(.lent, .optional, .full-only)').map((heading) => ({
    heading,
    content: contentOf(heading),
    button: document.createElement('button'),
    isOpen: false,
  }));

  /** The chapter's opening, the named parts, and then the others. A part ends at the next heading or named part. */
  function reordered() {
    const isAnchor = (/** @type {HTMLElement} */ one) => one.matches('p:has(> [id]:empty)') && !one.textContent.trim();
    /** @type {HTMLElement[][]} */
    const parts = [[]];
    for (const element of fullOrder) {
      const last = parts[parts.length - 1];
      if (!element.matches('h2, h3') && !named.includes(element)) last.push(element);
      // An anchor right above a heading stands for that heading's section.
      else if (last.length > 1 && isAnchor(last[last.length - 1])) parts.push([...last.splice(-1), element]);
      else parts.push([element]);
    }
    const first = named.flatMap((start) => parts.filter((part) => part.includes(start)));
    return [...new Set([parts[0], ...first, ...parts])].flat();
  }

  /** Moves our code down to the recap, which comes after all of the step's work. @param {HTMLElement[]} elements */
  function withSolutionsLast(elements) {
    const others = elements.filter((element) => !solutions.includes(element));
    const recap = others.findIndex((element) => element.id === 'recap');
    others.splice(recap < 0 ? others.length : recap, 0, ...solutions);
    return others;
  }

  /** @param {HTMLElement[]} wanted */
  function arrange(wanted) {
    const start = wanted.findIndex((element, index) => element !== order[index]);
    if (start >= 0) end.before(...wanted.slice(start));
    order = wanted;
  }

  /** The elements up to the next named part, or heading of this rank or a higher one. @param {HTMLElement} heading */
  function contentOf(heading) {
    const limit = heading.matches('h2') ? 'h2' : 'h2, h3';
    const rest = shortOrder.slice(shortOrder.indexOf(heading) + 1);
    const stop = rest.findIndex((element) => element.matches(limit) || named.includes(element));
    // Our code doesn't belong to the section that it follows, which may be hidden.
    return (stop < 0 ? rest : rest.slice(0, stop)).filter((element) => !solutions.includes(element));
  }

  /** Marks what every step leaves out: the checkpoints, and the answers to lent tasks. */
  function markFullOnly() {
    const lent = sections.filter(({ heading }) => heading.matches('.lent')).flatMap(({ content }) => content);
    const answers = lent.filter((element) => element.matches('details'));
    for (const element of [...all('.checkpoint'), ...answers]) element.classList.add('full-only');
  }

  function drawFolds() {
    for (const element of all('.folded')) element.classList.remove('folded');
    for (const { heading, content, button, isOpen } of sections) {
      const kind = heading.matches('.lent') ? 'filled in for you' : 'optional';
      button.textContent = `${kind}: ${isOpen ? 'hide' : 'show'}`;
      button.ariaExpanded = String(isOpen);
      if (isOpen) continue;
      for (const element of content) element.classList.add('folded');
      if (heading.matches('.full-only')) heading.classList.add('folded');
    }
    // Even the next heading could give the bug away, so the page ends at the obvious version that's due.
    const due = shortOrder.findIndex((element, index) => index >= reached && element.matches('.short-attempt'));
    if (due >= 0) for (const element of [...shortOrder.slice(due + 1), end]) element.classList.add('folded');
    for (const link of all('.on-this-page a[href^="#"]')) {
      const heading = document.getElementById(link.getAttribute('href')?.slice(1) ?? '');
      link.closest('li')?.classList.toggle('folded', Boolean(heading?.matches('.folded')));
    }
  }

  /** Opens the page up to the element that the address names, and the folds around it. Returns that element. */
  function openTarget() {
    // A shared run is named after its puzzle, or else after its lab.
    const [, run] = location.hash.match(/^#run\/([\w-]+)/) ?? [];
    const target = run
      ? document.querySelector(`live-run:is([puzzle="${run}"], [lab="${run}"]:not([puzzle]))`)
      : document.getElementById(location.hash.slice(1));
    reached = Math.max(
      reached,
      shortOrder.findIndex((element) => element.contains(target)),
    );
    for (const section of sections)
      section.isOpen ||= [section.heading, ...section.content].some((part) => part.contains(target));
    drawFolds();
    return target;
  }

  /** @param {boolean} isShort */
  function show(isShort) {
    root.classList.toggle('short', isShort);
    arrange(isShort ? shortOrder : fullOrder);
    for (const { link, full, short } of arrows) link.setAttribute('href', (isShort && short) || full);
    for (const button of all('.short-switch button'))
      button.ariaPressed = String(isShort === (button.getAttribute('value') === 'short'));
  }

  function wasShort() {
    try {
      return localStorage.getItem(SETTING) === 'on';
    } catch {
      // The browser forbids storage, so each page begins with the full view.
      return false;
    }
  }

  /** mdBook lists the page's headings in the sidebar when it gets this event, in the order they have then. */
  function listHeadingsAgain() {
    const [list] = all('.on-this-page');
    if (!end || !list) return;
    list.remove();
    document.dispatchEvent(new Event('DOMContentLoaded'));
    drawFolds();
  }

  /** @param {boolean} isShort */
  function choose(isShort) {
    show(isShort);
    listHeadingsAgain();
    try {
      localStorage.setItem(SETTING, isShort ? 'on' : 'off');
    } catch {
      // The browser forbids storage, so the choice holds for this page only.
    }
  }

  for (const section of sections.filter(({ heading }) => !heading.matches('.full-only'))) {
    Object.assign(section.button, { type: 'button', className: 'short-only' });
    section.button.setAttribute('aria-describedby', section.heading.id);
    section.button.addEventListener('click', () => {
      section.isOpen = !section.isOpen;
      drawFolds();
    });
    section.heading.append(section.button);
  }
  choice?.insertAdjacentHTML('beforeend', SWITCH);
  for (const button of all('.short-switch button'))
    button.addEventListener('click', () => choose(button.getAttribute('value') === 'short'));
  for (const link of all('.short-steps a')) link.addEventListener('click', () => choice.hidden || choose(true));

  // Under `cargo lab`, the runner chooses the view.
  addEventListener('lab-course', (event) => {
    const isShort = /** @type {CustomEvent<boolean>} */ (event).detail;
    if (choice) choice.hidden = true;
    if (isShort === root.matches('.short')) return;
    choose(isShort);
    if (end) openTarget()?.scrollIntoView();
  });
  // Once the step's tests pass, the rest of the page has nothing left to give away.
  addEventListener('lab-stage-done', () => {
    reached = shortOrder.length;
    drawFolds();
  });
  addEventListener('hashchange', () => end && root.matches('.short') && openTarget()?.scrollIntoView());
  addEventListener('beforeprint', () => arrange(fullOrder));
  addEventListener('afterprint', () => show(root.matches('.short')));
  // By this event, mdBook has added the page's own headings to the sidebar.
  addEventListener('DOMContentLoaded', drawFolds);

  if (end) markFullOnly();
  openTarget();
  show(wasShort());
})();
