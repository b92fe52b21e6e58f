// What only a served page can do: load again when it was changed, show test results and progress, ask for a hint.
/* global TraceRun */
'use strict';
(() => {
  // The server writes the labs that have scenes into the first empty brackets of this file.
  /** @type {Array<string>} */
  const EXPLORABLE_LABS = [];
  /**
   * @typedef {{name: string, title?: string, invariant: string, verdict: string, message: string | null,
   *   replay: string | null}} Test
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
  const { esc } = TraceRun;
  /** @type {(root: ParentNode, selector: string) => HTMLElement} */
  const find = (root, selector) => /** @type {HTMLElement} */ (root.querySelector(selector));
  const chapter = location.pathname.match(/\/([a-z-]+)\/(\d+)-[^/]*\.html$/);
  const here = chapter && { lab: chapter[1], stage: +chapter[2] };
  const main = find(document, 'main');
  const overviewLab = !chapter && (location.pathname.match(/\/([a-z-]+)\/README\.html$/) || [])[1];
  /** @type {HTMLElement} */
  let strip;
  /** The percentage of the points that is left after the next hint. @type {number | null} */
  let percentAfterHint = null;
  let hintsUsed = 0,
    done = false,
    free = false,
    isFetchingHint = false;
  // The last thing that the server had said when it made this page.
  const known = document.currentScript?.dataset.known;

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
   * A save tests only the runner's current stage. At any other, the strip stands at the tasks, and says how to begin.
   * @param {StageId} here @param {StageId} [current]
   */
  function positionStrip(here, current) {
    const box = getStrip(),
      isCurrent = current?.lab === here.lab && current.stage === here.stage;
    if (box.isConnected && box.matches('.ls-docked') === isCurrent) return;
    box.classList.toggle('ls-docked', isCurrent);
    const command = `<code>cargo lab goto ${here.lab} ${here.stage}</code>`;
    find(box, '.ls-next').innerHTML = isCurrent ? '' : `To work on this stage, run ${command}.`;
    const facts = main.querySelector('.stage-facts');
    if (facts && !isCurrent) facts.after(box);
    else main.append(box);
  }

  /** @param {{labs?: Lab[], done?: StageId[], current?: StageId, free_hints?: boolean, short?: boolean}} all */
  function showResults(all) {
    dispatchEvent(new CustomEvent('lab-course', { detail: Boolean(all.short) }));
    markCourseMap(all.done || [], all.current);
    if (overviewLab) return showLabSummary(all.short ? undefined : (all.labs || []).find((o) => o.lab === overviewLab));
    if (!here) return;
    const isHere = (/** @type {StageId} */ one) => one.lab === here.lab && one.stage === here.stage;
    if (all.done?.some(isHere)) dispatchEvent(new Event('lab-stage-done'));
    positionStrip(here, all.current);
    const lab = (all.labs || []).find((o) => o.lab === here.lab);
    const stage =
      lab &&
      (lab.stages || []).find((s) => s.stage === here.stage || String(s.stage).split(/\D/)[0] === String(here.stage));
    if (!stage) return;
    const box = getStrip(),
      tests = stage.tests || [];
    const button = find(box, 'button');
    if (hintsUsed !== (stage.hints_used || 0)) {
      // Taken elsewhere, a hint has changed the price of the next one.
      hintsUsed = stage.hints_used || 0;
      percentAfterHint = null;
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
    if (!button.dataset.sure) button.textContent = hintButtonLabel();
    if (!tests.length) return; // Of a stage that was never tested, only the hints are known.
    const points = all.short ? '' : ` · ${stage.points} of ${stage.max} points`;
    const said = `${green ? '✓ ' : ''}${stage.title || `Stage ${here.stage}`}: ${parts
      .filter(([n]) => n)
      .map(([n, word]) => `${n} ${word}`)
      .join(', ')}${points}`;
    const status = find(box, '[role=status]');
    if (status.textContent !== said) status.textContent = said;
    find(box, '.ls-tests').innerHTML = `<ul>${tests.map(renderTest).join('')}</ul>`;
  }

  /**
   * Each link of the front page's map is a whole lab or one challenge.
   * @param {StageId[]} finished @param {StageId} [current]
   */
  function markCourseMap(finished, current) {
    const links = (/** @type {string} */ within) =>
      /** @type {HTMLAnchorElement[]} */ ([...document.querySelectorAll(`${within} a`)]);
    for (const link of links('.course-map')) {
      const [, lab, page] = link.pathname.split('/'),
        stage = parseInt(page, 10),
        stop = link.closest('p, li');
      const belongs = (/** @type {StageId} */ id) => id.lab === lab && (!stage || id.stage === stage);
      // The results name only the stages that were tested. The sidebar has them all, some with several pages.
      const pages = links('#mdbook-sidebar').flatMap((entry) => entry.pathname.match(`^/${lab}/\\d+-`) ?? []);
      const total = stage ? 1 : new Set(pages).size;
      const count = finished.filter(belongs).length,
        labels = [];
      if (count) labels.push(count === total ? '✓ done' : `${count} of ${total} stages`);
      if (current && belongs(current)) labels.push('you are here');
      stop?.querySelector('small')?.remove();
      if (labels.length)
        stop?.insertAdjacentHTML(
          'beforeend',
          `<small style="--done: ${(100 * count) / total}%">${labels.join('<br>')}</small>`,
        );
    }
  }

  /** A lab's first page lists its stages. @param {Lab} [lab] */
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

  /** A failure begins with an invariant: the one that its message states, or else the test's own. @param {Test} test */
  function messageOf(test) {
    const isStated = /^[A-Z]+-I\d+[ :]/.test(test.message || '') || (test.message || '').startsWith(test.invariant);
    return test.verdict !== 'failed' || !test.message || isStated
      ? test.message || ''
      : `${test.invariant}: ${test.message}`;
  }

  /** @param {Test} test */
  function renderTest(test) {
    const kind = test.verdict === 'passed' || test.verdict === 'todo' ? test.verdict : 'failed';
    const details = [TraceRun.named(messageOf(test)), test.replay]
      .filter((text) => text && kind !== 'passed')
      .map((text) => `<span>${esc(text)}</span>`)
      .join('');
    const title = test.title ? `<div>${esc(test.title)}</div>` : `<code>${esc(test.name)}</code>`;
    return `<li class="ls-${kind}"><b class="ls-word">${VERDICT_LABELS[test.verdict] || esc(test.verdict)}</b>${title}${details}</li>`;
  }

  const hintButtonLabel = () => (!done ? 'Next hint' : free ? 'All hints' : 'All hints (free now)');

  /** In a course, a hint after the first costs points, so it is asked twice. @param {MouseEvent} event */
  async function requestHint(event) {
    // The second click of a double click accepts no price.
    if (isFetchingHint || event.detail > 1) return;
    const button = find(strip, '.ls-hint button'),
      output = find(strip, '.ls-hint [aria-live]');
    if (!free && !done && hintsUsed >= 1 && !button.dataset.sure) {
      button.dataset.sure = 'yes';
      const percent = percentAfterHint === null ? (hintsUsed === 1 ? 90 : 70) : percentAfterHint;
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
        /* a plain message */
      }
      const hints = hint.hints && !hint.error ? hint.hints : [hint.error || hint.text || text];
      output.innerHTML = hints.map((text) => `<p>${esc(text)}</p>`).join('');
      if (hint.error) return;
      hintsUsed = hint.hints_used || hintsUsed + 1;
      percentAfterHint = hint.next_percent_left === undefined ? null : hint.next_percent_left;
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

  // A browser opens six connections a host and a stream holds one: hidden pages let theirs go.
  /** @type {EventSource | null} */
  let source = null;
  /** For the replay page. A new stream repeats what was said since the page was made. @type {Map<string, string>} */
  const lastEventIds = new Map();
  function updateConnection() {
    if (document.hidden) {
      if (source) source.close();
      source = null;
      return;
    }
    if (source) return;
    source = new EventSource(`/.lab/events/${known}`);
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
  // A run of a lab that has scenes can be taken up on one's own node.
  for (const figure of document.querySelectorAll('trace-player [data-trace]')) {
    const name = figure.getAttribute('data-trace') ?? '',
      lab = name.split('/')[0];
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
