// What only a served page can do: load again when it was changed, show test results and progress, ask for a hint.
/* global TraceRun */
'use strict';
(() => {
  // The server writes the labs that have scenes into the first empty brackets of this file.
  /** @type {Array<string>} */
  const SCENES = [];
  /**
   * @typedef {{name: string, title?: string, invariant: string, verdict: string, message: string | null,
   *   replay: string | null}} Test
   */
  /**
   * @typedef {{stage: number, title?: string, points: number, max: number, hints_used?: number, tests?: Test[]}} Stage
   */
  /** @typedef {{lab: string, points: number, max: number, stages: Stage[]}} Lab */
  /** @typedef {{lab: string, stage: number}} Place */
  /** @type {Record<string, string>} */
  const WORDS = {
    passed: 'ok',
    failed: 'FAILED',
    todo: 'to do',
    panicked: 'PANICKED',
    early_exit: 'EARLY EXIT',
    crashed: 'CRASHED',
    timeout: 'TIMEOUT',
    resource: 'RESOURCE',
    not_built: 'not built',
    unknown: 'UNKNOWN',
  };
  const { esc } = TraceRun;
  /** @type {(root: ParentNode, selector: string) => HTMLElement} */
  const find = (root, selector) => /** @type {HTMLElement} */ (root.querySelector(selector));
  const chapter = location.pathname.match(/\/([a-z-]+)\/(\d+)-[^/]*\.html$/);
  const here = chapter && { lab: chapter[1], stage: +chapter[2] };
  const main = find(document, 'main');
  const lobby = !chapter && (location.pathname.match(/\/([a-z-]+)\/README\.html$/) || [])[1];
  /** @type {HTMLElement} */
  let strip;
  /** The percentage of the points that is left after the next hint. @type {number | null} */
  let left = null;
  let used = 0,
    done = false,
    free = false,
    asking = false;
  // The last thing that the server had said when it made this page.
  const known = document.currentScript?.dataset.known;

  function panel() {
    if (strip) return strip;
    strip = document.createElement('details');
    strip.className = 'lab-strip';
    const hint = '<div class="ls-hint"><button type="button">Next hint</button><div aria-live="polite"></div></div>';
    strip.innerHTML = `<summary><span role="status"></span> <span class="ls-next"></span></summary>
<div class="ls-tests"></div>${hint}`;
    find(strip, '[role=status]').textContent = 'Your tests: not run yet.';
    strip.addEventListener('keydown', (event) => event.key.startsWith('Arrow') && event.stopPropagation());
    find(strip, 'button').addEventListener('click', ask);
    return strip;
  }

  /**
   * A save tests only the runner's current stage. At any other, the strip stands at the tasks, and says how to begin.
   * @param {Place} here @param {Place} [current]
   */
  function place(here, current) {
    const box = panel(),
      isCurrent = current?.lab === here.lab && current.stage === here.stage;
    if (box.isConnected && box.matches('.ls-docked') === isCurrent) return;
    box.classList.toggle('ls-docked', isCurrent);
    const command = `<code>cargo lab goto ${here.lab} ${here.stage}</code>`;
    find(box, '.ls-next').innerHTML = isCurrent ? '' : `To work on this stage, run ${command}.`;
    const facts = main.querySelector('.stage-facts');
    if (facts && !isCurrent) facts.after(box);
    else main.append(box);
  }

  /** @param {{labs?: Lab[], done?: Place[], current?: Place, free_hints?: boolean, short?: boolean}} all */
  function results(all) {
    dispatchEvent(new CustomEvent('lab-course', { detail: Boolean(all.short) }));
    markMap(all.done || [], all.current);
    if (lobby) return summary(all.short ? undefined : (all.labs || []).find((o) => o.lab === lobby));
    if (!here) return;
    const isHere = (/** @type {Place} */ one) => one.lab === here.lab && one.stage === here.stage;
    if (all.done?.some(isHere)) dispatchEvent(new Event('lab-stage-done'));
    place(here, all.current);
    const lab = (all.labs || []).find((o) => o.lab === here.lab);
    const stage =
      lab &&
      (lab.stages || []).find((s) => s.stage === here.stage || String(s.stage).split(/\D/)[0] === String(here.stage));
    if (!stage) return;
    const box = panel(),
      tests = stage.tests || [];
    const button = find(box, 'button');
    if (used !== (stage.hints_used || 0)) {
      // Taken elsewhere, a hint has changed the price of the next one.
      used = stage.hints_used || 0;
      left = null;
      delete button.dataset.sure;
    }
    /** @type {Record<string, string>} */
    const kinds = { passed: 'passed', todo: 'to do', not_built: 'not built' };
    const parts = ['passed', 'failed', 'to do', 'not built'].map((word) => [
      tests.filter((t) => (kinds[t.verdict] || 'failed') === word).length,
      word,
    ]);
    const green = tests.length > 0 && parts[0][0] === tests.length;
    box.classList.toggle('ls-green', green);
    // The learner's own tests add points; the graded ones alone open the stage's hints.
    const graded = tests.filter((t) => !t.name.startsWith('mine::'));
    done = all.done ? all.done.some(isHere) : graded.length > 0 && graded.every((t) => t.verdict === 'passed');
    free = Boolean(all.free_hints);
    if (!button.dataset.sure) button.textContent = label();
    if (!tests.length) return; // Of a stage that was never tested, only the hints are known.
    const points = all.short ? '' : ` · ${stage.points} of ${stage.max} points`;
    const said = `${green ? '✓ ' : ''}${stage.title || `Stage ${here.stage}`}: ${parts
      .filter(([n]) => n)
      .map(([n, word]) => `${n} ${word}`)
      .join(', ')}${points}`;
    const status = find(box, '[role=status]');
    if (status.textContent !== said) status.textContent = said;
    find(box, '.ls-tests').innerHTML = `<ul>${tests.map(row).join('')}</ul>`;
  }

  /**
   * Each link of the front page's map is a whole lab or one challenge.
   * @param {Place[]} finished @param {Place} [current]
   */
  function markMap(finished, current) {
    const links = (/** @type {string} */ within) =>
      /** @type {HTMLAnchorElement[]} */ ([...document.querySelectorAll(`${within} a`)]);
    for (const link of links('.course-map')) {
      const [, lab, page] = link.pathname.split('/'),
        stage = parseInt(page, 10),
        stop = link.closest('p, li');
      const belongs = (/** @type {Place} */ place) => place.lab === lab && (!stage || place.stage === stage);
      // The results name only the stages that were tested. The sidebar has them all, some with several pages.
      const pages = links('#mdbook-sidebar').flatMap((one) => one.pathname.match(`^/${lab}/\\d+-`) ?? []);
      const total = stage ? 1 : new Set(pages).size;
      const count = finished.filter(belongs).length,
        words = [];
      if (count) words.push(count === total ? '✓ done' : `${count} of ${total} stages`);
      if (current && belongs(current)) words.push('you are here');
      stop?.querySelector('small')?.remove();
      if (words.length)
        stop?.insertAdjacentHTML(
          'beforeend',
          `<small style="--done: ${(100 * count) / total}%">${words.join('<br>')}</small>`,
        );
    }
  }

  /** A lab's first page lists its stages. @param {Lab} [lab] */
  function summary(lab) {
    let box = document.querySelector('.lab-strip:not(.lab-problem)');
    if (!lab) {
      box?.remove();
      return;
    }
    if (!box) {
      box = document.createElement('details');
      box.className = 'lab-strip';
      main.append(box);
    }
    const rows = lab.stages.map((s) => {
      const score = `<b class="ls-word">${s.points} of ${s.max}</b>`;
      const title = `<code>${esc(s.stage)}. ${esc(s.title || '')}</code>`;
      return `<li class="ls-${s.points >= s.max ? 'passed' : 'todo'}">${score}${title}</li>`;
    });
    const status = `Your tests: ${lab.points} of ${lab.max} points`;
    box.innerHTML = `<summary><span role="status">${status}</span></summary><ul>${rows.join('')}</ul>`;
  }

  /** A failure begins with an invariant: the one that its message states, or else the test's own. @param {Test} t */
  function messageOf(t) {
    const isStated = /^[A-Z]+-I\d+[ :]/.test(t.message || '') || (t.message || '').startsWith(t.invariant);
    return t.verdict !== 'failed' || !t.message || isStated ? t.message || '' : `${t.invariant}: ${t.message}`;
  }

  /** @param {Test} t */
  function row(t) {
    const kind = t.verdict === 'passed' || t.verdict === 'todo' ? t.verdict : 'failed';
    const more = [TraceRun.named(messageOf(t)), t.replay]
      .filter((text) => text && kind !== 'passed')
      .map((text) => `<span>${esc(text)}</span>`)
      .join('');
    const title = t.title ? `<div>${esc(t.title)}</div>` : `<code>${esc(t.name)}</code>`;
    return `<li class="ls-${kind}"><b class="ls-word">${WORDS[t.verdict] || esc(t.verdict)}</b>${title}${more}</li>`;
  }

  const label = () => (!done ? 'Next hint' : free ? 'All hints' : 'All hints (free now)');

  /** In a course, a hint after the first costs points, so it is asked twice. @param {MouseEvent} event */
  async function ask(event) {
    // The second click of a double click accepts no price.
    if (asking || event.detail > 1) return;
    const button = find(strip, '.ls-hint button'),
      says = find(strip, '.ls-hint [aria-live]');
    if (!free && !done && used >= 1 && !button.dataset.sure) {
      button.dataset.sure = 'yes';
      const percent = left === null ? (used === 1 ? 90 : 70) : left;
      button.textContent = `Show it, and keep ${percent}% of the stage’s points`;
      return;
    }
    delete button.dataset.sure;
    button.textContent = label();
    says.textContent = 'Getting the hint …';
    asking = true;
    try {
      const answer = await fetch('/.lab/hint', { method: 'POST', body: JSON.stringify(here) });
      const text = await answer.text();
      /**
       * @type {{error?: string, hints?: string[], text?: string, hints_used?: number,
       *   next_percent_left?: number | null}}
       */
      let hint = { error: text };
      try {
        hint = JSON.parse(text);
      } catch {
        /* a plain message */
      }
      const hints = hint.hints && !hint.error ? hint.hints : [hint.error || hint.text || text];
      says.innerHTML = hints.map((one) => `<p>${esc(one)}</p>`).join('');
      if (hint.error) return;
      used = hint.hints_used || used + 1;
      left = hint.next_percent_left === undefined ? null : hint.next_percent_left;
      button.hidden = hint.next_percent_left === null;
    } catch (error) {
      says.textContent = `The server isn't responding: ${/** @type {Error} */ (error).message}`;
    } finally {
      asking = false;
    }
  }

  /** @param {string} text */
  function problem(text) {
    let box = document.querySelector('.lab-problem');
    if (box) box.remove();
    if (!text) return;
    box = document.createElement('div');
    box.className = 'lab-strip lab-problem';
    box.setAttribute('role', 'alert');
    const heading = "The book's last build had a problem; this page may be from an earlier one.";
    box.innerHTML = `<p class="ls-head">${heading}</p><p></p>`;
    find(box, 'p + p').textContent = text;
    main.prepend(box);
  }

  // A browser opens six connections a host and a stream holds one: hidden pages let theirs go.
  /** @type {EventSource | null} */
  let source = null;
  /** For the replay page. A new stream repeats what was said since the page was made. @type {Map<string, string>} */
  const heard = new Map();
  function listen() {
    if (document.hidden) {
      if (source) source.close();
      source = null;
      return;
    }
    if (source) return;
    source = new EventSource(`/.lab/events/${known}`);
    source.addEventListener('results', (event) => results(JSON.parse(event.data)));
    source.addEventListener('reload', () => location.reload());
    source.addEventListener('problem', (event) => problem(event.data));
    for (const subject of ['trace', 'saved']) {
      source.addEventListener(subject, (event) => {
        if (heard.get(subject) !== event.lastEventId) dispatchEvent(new Event(`lab-${subject}`));
        heard.set(subject, event.lastEventId);
      });
    }
  }
  // A run of a lab that has scenes can be taken up on one's own node.
  for (const figure of document.querySelectorAll('trace-player [data-trace]')) {
    const name = figure.getAttribute('data-trace') ?? '',
      lab = name.split('/')[0];
    if (!SCENES.includes(lab) || location.pathname.startsWith('/explore-')) continue;
    const more = document.createElement('p');
    more.className = 'trace-explore';
    const address = `/explore-${esc(lab)}.html#from=${esc(name)}`;
    more.innerHTML = `<a href="${address}">Explore this run by hand, on your own code</a>`;
    figure.append(more);
  }
  if (here) place(here);
  document.addEventListener('visibilitychange', listen);
  addEventListener('pagehide', () => source && source.close());
  listen();
})();
