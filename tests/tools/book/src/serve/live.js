// The server adds this script to every page. It reloads the page when the book changes, shows the learner's test
// results and progress, and fetches hints. `live.rs` lists the events that it receives.
/* global TraceRun */
'use strict';
(() => {
  // The server replaces the first pair of empty brackets in this file with the labs that have scenes to explore.
  /** @type {Array<string>} */
  const EXPLORABLE_LABS = [];

  /**
   * @typedef {{name: string, title?: string, invariant: string, verdict: string, message: string | null,
   *   replay: string | null, untried?: boolean}} Test
   */
  /**
   * @typedef {{stage: number, title?: string, points: number, max: number, hints_used?: number, tests?: Test[]}} Stage
   */
  /** @typedef {{lab: string, points: number, max: number, stages: Stage[]}} Lab */
  /** @typedef {{lab: string, stage: number}} StageId */

  /** @type {Record<string, string>} */
  const VERDICT_LABELS = {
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
  const RECONNECT_DELAY_MS = 1000;
  const { esc } = TraceRun;
  /** @type {(root: ParentNode, selector: string) => HTMLElement} */
  const find = (root, selector) => /** @type {HTMLElement} */ (root.querySelector(selector));

  const main = find(document, 'main');
  const chapter = location.pathname.match(/\/([a-z-]+)\/(?:whole-)?(\d+)-[^/]*\.html$/);
  /** The stage that this page belongs to, if any. */
  const here = chapter && { lab: chapter[1], stage: +chapter[2] };
  /** The lab's name, if this is its overview page. */
  const overviewLab = !chapter && location.pathname.match(/\/([a-z-]+)\/README\.html$/)?.[1];
  /** The ID of the last event before this page was served. */
  const initialEventId = document.currentScript?.dataset.known;

  /** The collapsible bar with this stage's test results and its hint button. @type {HTMLElement} */
  let strip;
  /** The share of the points that remains after the next hint, once the server has told us. @type {number | null} */
  let percentAfterHint = null;
  let hintsUsed = 0;
  let isStageDone = false;
  let hintsAreFree = false;
  let isFetchingHint = false;

  function getStrip() {
    if (strip) return strip;

    strip = document.createElement('details');
    strip.className = 'lab-strip';
    const hint = '<div class="ls-hint"><button type="button">Next hint</button><div aria-live="polite"></div></div>';
    strip.innerHTML = `<summary><span role="status"></span> <span class="ls-next"></span></summary>
<div class="ls-tests"></div>${hint}`;
    find(strip, '[role=status]').textContent = 'Your tests: not run yet.';
    strip.addEventListener('keydown', (event) => event.key.startsWith('Arrow') && event.stopPropagation());
    find(strip, 'button').addEventListener('click', requestHint);
    return strip;
  }

  /**
   * Docks the strip if this is the current stage, which is the only one that a save tests. On any other stage's page,
   * the strip goes next to the tasks, and says how to switch to that stage.
   * @param {StageId} here @param {StageId} [current]
   */
  function positionStrip(here, current) {
    const box = getStrip();
    const isCurrent = current?.lab === here.lab && current.stage === here.stage;
    if (box.isConnected && box.matches('.ls-docked') === isCurrent) return;

    box.classList.toggle('ls-docked', isCurrent);
    const command = `<code>cargo lab goto ${here.lab} ${here.stage}</code>`;
    find(box, '.ls-next').innerHTML = isCurrent ? '' : `To work on this stage, run ${command}.`;
    const facts = main.querySelector('.stage-facts');
    if (facts && !isCurrent) facts.after(box);
    else main.append(box);
  }

  /** @param {{labs?: Lab[], done?: StageId[], current?: StageId, free_hints?: boolean, short?: boolean}} results */
  function showResults(results) {
    const labs = results.labs || [];
    dispatchEvent(new CustomEvent('lab-course', { detail: Boolean(results.short) }));
    markCourseMap(results.done || [], results.current);
    if (overviewLab) return showLabSummary(results.short ? undefined : labs.find(({ lab }) => lab === overviewLab));
    if (!here) return;

    const isListedAsDone = results.done?.some(({ lab, stage }) => lab === here.lab && stage === here.stage);
    if (isListedAsDone) dispatchEvent(new Event('lab-stage-done'));
    positionStrip(here, results.current);

    const stages = labs.find(({ lab }) => lab === here.lab)?.stages || [];
    const stage = stages.find(
      ({ stage }) => stage === here.stage || String(stage).split(/\D/)[0] === String(here.stage),
    );
    if (!stage) return;

    // The learner's own tests add points, but only the graded tests unlock the stage's hints.
    const tests = stage.tests || [];
    const graded = tests.filter((test) => !test.name.startsWith('mine::'));
    isStageDone = isListedAsDone ?? (graded.length > 0 && graded.every((test) => test.verdict === 'passed'));
    hintsAreFree = Boolean(results.free_hints);
    updateHintButton(stage.hints_used || 0);

    const points = results.short ? '' : ` · ${stage.points} of ${stage.max} points`;
    showTests(tests, stage.title || `Stage ${here.stage}`, points);
  }

  /** @param {number} used */
  function updateHintButton(used) {
    const button = find(strip, 'button');
    if (hintsUsed !== used) {
      // The learner took a hint somewhere else, which changed the price of the next one.
      hintsUsed = used;
      percentAfterHint = null;
      delete button.dataset.sure;
    }
    if (!button.dataset.sure) button.textContent = hintButtonLabel();
  }

  /** @param {Test[]} tests Empty if the stage was never tested. @param {string} title @param {string} points */
  function showTests(tests, title, points) {
    const allPassed = tests.length > 0 && tests.every((test) => test.verdict === 'passed');
    strip.classList.toggle('ls-green', allPassed);
    if (!tests.length) return;

    /** @type {Record<string, string>} */
    const groups = { passed: 'passed', todo: 'to do', not_built: 'not built' };
    const groupOf = (/** @type {Test} */ test) => (test.untried ? 'not tried' : groups[test.verdict] || 'failed');
    const counts = ['passed', 'failed', 'to do', 'not built', 'not tried'].flatMap((group) => {
      const count = tests.filter((test) => groupOf(test) === group).length;
      return count ? `${count} ${group}` : [];
    });

    const text = `${allPassed ? '✓ ' : ''}${title}: ${counts.join(', ')}${points}`;
    const status = find(strip, '[role=status]');
    if (status.textContent !== text) status.textContent = text;
    find(strip, '.ls-tests').innerHTML = `<ul>${tests.map(renderTest).join('')}</ul>`;
  }

  /**
   * Shows the learner's progress on the front page's map, where each link is either a whole lab or one challenge.
   * @param {StageId[]} finished @param {StageId} [current]
   */
  function markCourseMap(finished, current) {
    const links = (/** @type {string} */ within) =>
      /** @type {HTMLAnchorElement[]} */ ([...document.querySelectorAll(`${within} a`)]);
    for (const link of links('.course-map')) {
      const [, lab, page] = link.pathname.split('/');
      const stage = parseInt(page, 10);
      const belongs = (/** @type {StageId} */ id) => id.lab === lab && (!stage || id.stage === stage);
      // The results only list the stages that were tested, so count the sidebar's. A stage can have several pages.
      const pages = links('#mdbook-sidebar').flatMap((entry) => entry.pathname.match(`^/${lab}/\\d+-`) ?? []);
      const total = stage ? 1 : new Set(pages).size;
      const count = finished.filter(belongs).length;

      const labels = [];
      if (count) labels.push(count === total ? '✓ done' : `${count} of ${total} stages`);
      if (current && belongs(current)) labels.push('you are here');

      const stop = link.closest('p, li');
      stop?.querySelector('small')?.remove();
      if (labels.length)
        stop?.insertAdjacentHTML(
          'beforeend',
          `<small style="--done: ${(100 * count) / total}%">${labels.join('<br>')}</small>`,
        );
    }
  }

  /** Lists the points for each stage on a lab's overview page, or removes that list. @param {Lab} [lab] */
  function showLabSummary(lab) {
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

    const rows = lab.stages.map((stage) => {
      const score = `<b class="ls-word">${stage.points} of ${stage.max}</b>`;
      const title = `<code>${esc(stage.stage)}. ${esc(stage.title || '')}</code>`;
      return `<li class="ls-${stage.points >= stage.max ? 'passed' : 'todo'}">${score}${title}</li>`;
    });
    const status = `Your tests: ${lab.points} of ${lab.max} points`;
    box.innerHTML = `<summary><span role="status">${status}</span></summary><ul>${rows.join('')}</ul>`;
  }

  /** Returns a test's message. A failure that doesn't start with an invariant gets the test's. @param {Test} test */
  function messageOf(test) {
    const message = test.message || '';
    const hasInvariant = /^[A-Z]+-I\d+[ :]/.test(message) || message.startsWith(test.invariant);
    return test.verdict === 'failed' && message && !hasInvariant ? `${test.invariant}: ${message}` : message;
  }

  /** @param {Test} test */
  function renderTest(test) {
    const kind = test.verdict === 'passed' || test.verdict === 'todo' ? test.verdict : 'failed';
    const details = [TraceRun.named(messageOf(test)), test.replay || '']
      .filter((text) => text && kind !== 'passed')
      .map((text) => `<span>${esc(text)}</span>`)
      .join('');
    const sentence = test.title ?? test.name.replaceAll('_', ' ').replace(/^./, (first) => first.toUpperCase());
    const title = test.name.startsWith('mine::') ? `<code>${esc(test.name)}</code>` : `<div>${esc(sentence)}</div>`;
    const label = test.untried ? 'not tried' : VERDICT_LABELS[test.verdict] || esc(test.verdict);
    return `<li class="ls-${kind}"><b class="ls-word">${label}</b>${title}${details}</li>`;
  }

  function hintButtonLabel() {
    if (!isStageDone) return 'Next hint';
    return hintsAreFree ? 'All hints' : 'All hints (free now)';
  }

  /**
   * Fetches the next hint. In a course, every hint after the first costs points, so the first click only shows the
   * price and sets `data-sure` on the button.
   * @param {MouseEvent} event
   */
  async function requestHint(event) {
    // The second half of a double click must not count as accepting the price.
    if (isFetchingHint || event.detail > 1) return;

    const button = find(strip, '.ls-hint button');
    const output = find(strip, '.ls-hint [aria-live]');
    if (!hintsAreFree && !isStageDone && hintsUsed >= 1 && !button.dataset.sure) {
      button.dataset.sure = 'yes';
      const percent = percentAfterHint ?? (hintsUsed === 1 ? 90 : 70);
      button.textContent = `Show it, and keep ${percent}% of the stage’s points`;
      return;
    }

    delete button.dataset.sure;
    button.textContent = hintButtonLabel();
    output.textContent = 'Getting the hint …';
    isFetchingHint = true;
    try {
      const response = await fetch('/.lab/hint', { method: 'POST', body: JSON.stringify(here) });
      const text = await response.text();
      /**
       * @type {{error?: string, hints?: string[], text?: string, hints_used?: number,
       *   next_percent_left?: number | null}}
       */
      let hint = { error: text };
      try {
        hint = JSON.parse(text);
      } catch {
        // The response is a plain error message.
      }

      const hints = hint.hints && !hint.error ? hint.hints : [hint.error || hint.text || text];
      output.innerHTML = hints.map((text) => `<p>${esc(text)}</p>`).join('');
      if (hint.error) return;
      hintsUsed = hint.hints_used || hintsUsed + 1;
      percentAfterHint = hint.next_percent_left ?? null;
      button.hidden = hint.next_percent_left === null;
    } catch (error) {
      output.textContent = `The server isn't responding: ${/** @type {Error} */ (error).message}`;
    } finally {
      isFetchingHint = false;
    }
  }

  /** @param {string} text */
  function showBuildProblem(text) {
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

  /** @type {EventSource | null} */
  let source = null;
  /** A new stream repeats events, which the replay page must only get once. @type {Map<string, string>} */
  const lastEventIds = new Map();

  /** Stays connected only while the page is visible, because a browser only allows six connections per host. */
  function updateConnection() {
    if (document.hidden) {
      if (source) source.close();
      source = null;
      return;
    }
    if (source) return;

    source = new EventSource(`/.lab/events/${initialEventId}`);
    source.addEventListener('open', () => dispatchEvent(new Event('lab-connection')));
    source.addEventListener('error', onDisconnected);
    source.addEventListener('results', (event) => showResults(JSON.parse(event.data)));
    source.addEventListener('reload', () => location.reload());
    source.addEventListener('problem', (event) => showBuildProblem(event.data));
    for (const subject of ['trace', 'saved']) {
      source.addEventListener(subject, (event) => {
        if (lastEventIds.get(subject) !== event.lastEventId) dispatchEvent(new Event(`lab-${subject}`));
        lastEventIds.set(subject, event.lastEventId);
      });
    }
  }

  /** The browser would retry by itself, but it gives up if the waiting page of a restarting `cargo lab` answers. */
  function onDisconnected() {
    source?.close();
    source = null;
    setTimeout(updateConnection, RECONNECT_DELAY_MS);
    dispatchEvent(new Event('lab-connection'));
  }

  // Link each recorded run to the explorer, if its lab has scenes.
  for (const figure of document.querySelectorAll('trace-player [data-trace]')) {
    const name = figure.getAttribute('data-trace') ?? '';
    const lab = name.split('/')[0];
    if (!EXPLORABLE_LABS.includes(lab) || location.pathname.startsWith('/explore-')) continue;
    const paragraph = document.createElement('p');
    paragraph.className = 'trace-explore';
    const url = `/explore-${esc(lab)}.html#from=${esc(name)}`;
    paragraph.innerHTML = `<a href="${url}">Explore this run by hand, on your own code</a>`;
    figure.append(paragraph);
  }

  if (here) positionStrip(here);
  document.addEventListener('visibilitychange', updateConnection);
  addEventListener('pagehide', () => source && source.close());
  updateConnection();
})();
