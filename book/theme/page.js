// Adds to mdBook's page what `page.css` and `text.css` cannot add: a few classes and labels, and our listings.
'use strict';
(() => {
  /** @param {string} tag @param {string} text */
  const element = (tag, text) => Object.assign(document.createElement(tag), { textContent: text });

  // A phone has no room for the subtitle.
  const title = document.querySelector('.menu-title');
  const [, name, subtitle] = title?.textContent.match(/^(.*?)(:.*)$/) ?? [];
  if (subtitle) title?.replaceChildren(name, element('span', subtitle));

  // The book has one light and one dark look. mdBook fails if its menu lacks the theme that the reader has stored.
  for (const theme of ['rust', 'coal', 'ayu'])
    document.querySelector(`#mdbook-theme-${theme}:not(.theme-selected)`)?.closest('li')?.remove();
  document.getElementById('mdbook-theme-navy')?.replaceChildren('Dark');

  for (const quote of document.querySelectorAll('main > blockquote'))
    quote.classList.toggle('checkpoint', quote.textContent.trim().startsWith('Checkpoint'));

  /** A line of code that wraps below its own indentation. @param {string} text */
  function codeLine(text) {
    const line = Object.assign(element('span', text), { className: 'line' });
    line.style.setProperty('--indent', `${text.length - text.trimStart().length}ch`);
    return line;
  }

  /** mdBook handles a click on any button with this markup, but only hides the tooltips of its own. */
  function copyButton() {
    const button = Object.assign(element('button', ''), { className: 'clip-button', title: 'Copy to clipboard' });
    const tooltip = Object.assign(element('i', ''), { className: 'tooltiptext' });
    button.ariaLabel = button.title;
    button.append(tooltip);
    button.addEventListener('mouseout', () => {
      button.classList.remove('tooltipped');
      tooltip.replaceChildren();
    });

    const buttons = Object.assign(element('div', ''), { className: 'buttons' });
    buttons.append(button);
    return buttons;
  }

  // Our solutions arrive as scripts, which keeps them out of the search index. mdBook only highlights its own listings.
  for (const script of document.querySelectorAll('script.solution')) {
    const code = Object.assign(element('code', ''), { className: 'language-rust' });
    for (const line of script.textContent.trimEnd().split('\n')) code.append(codeLine(line), '\n');

    const listing = Object.assign(element('pre', ''), { className: 'solution' });
    listing.append(copyButton(), code);
    script.replaceWith(listing);
    window.hljs.highlightBlock(code);
  }

  /** Names the chapter to which a link at the foot leads. @param {HTMLAnchorElement | HTMLAreaElement} link */
  function label(link) {
    const entry = [...document.links].find((one) => one.closest('.chapter') && one.href === link.href.split('#')[0]);
    if (!entry) return;
    link.replaceChildren(element('small', link.matches('.next') ? 'Next' : 'Previous'), ' ', entry.textContent);
    link.removeAttribute('aria-label');
  }
  for (const link of [...document.links].filter((one) => one.matches('.mobile-nav-chapters'))) {
    label(link);
    // The short view leads to other chapters.
    new MutationObserver(() => label(link)).observe(link, { attributeFilter: ['href'] });
  }
})();
