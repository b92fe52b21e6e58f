// The printer icon prints the open chapter. Paper gets the light theme, and the answers to the chapter's questions.
'use strict';
(() => {
  const icon = document.getElementById('print-button')?.closest('a');
  if (document.getElementById('whole-book')) {
    for (const title of document.querySelectorAll('.trace:first-of-type > .trace-title'))
      title.append(' (a recorded run: print its chapter to get the diagram)');
  } else if (icon) {
    document.getElementById('to-whole-book')?.setAttribute('href', icon.href);
    icon.title = 'Print this chapter';
    icon.ariaLabel = icon.title;
    icon.addEventListener('click', (event) => {
      event.preventDefault();
      print();
    });
  }

  /** Hints, solutions and the numbered answers to homework stay as the reader has left them. @param {Element} fold */
  const isAnswer = (fold) => /^Answer$|\?/.test(fold.querySelector('summary')?.textContent ?? '');

  addEventListener('beforeprint', () => {
    const page = document.documentElement;
    const classes = page.className;
    const answers = [...document.querySelectorAll('main details:not([open], lab-practice *)')].filter(isAnswer);
    page.className = classes.replace(/\b(coal|navy|ayu|rust)\b/, 'light');
    for (const answer of answers) answer.toggleAttribute('open', true);
    const restore = () => {
      page.className = classes;
      for (const answer of answers) answer.toggleAttribute('open', false);
    };
    addEventListener('afterprint', restore, { once: true });
  });
})();
