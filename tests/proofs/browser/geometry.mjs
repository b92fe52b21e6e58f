// The geometry of the recorded player, as a browser draws it: labels stand free, and the current event is in sight.
// `check.mjs` checks a sample of the book's runs. This checks all of them, in about three minutes:
//
//   node geometry.mjs BUILT
import fs from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { check, done, finish, must, open } from './harness.mjs';

// The runs with the most events, the most nodes and the most messages at once, and short runs that end with a violation.
const SAMPLE = ['raft/g8a', 'raft/g8c-bug', 'raft/g1-bug', 'lock/d5a', 'lock/d14', 'lock/d4-bug', 'cache/stand-in', 'cache/c3-bug', 'message-log/e12b-bug', 'two-phase-commit/f12a'];
const SCREENS = [{ width: 390, height: 844 }, { width: 1366, height: 768 }];

// The HTML of each run that a page of the book shows, by its name.
export function figuresOf(book) {
  const pages = fs.readdirSync(book, { recursive: true }).map(String).filter((file) => file.endsWith('.html') && file !== 'print.html');
  const found = pages.flatMap((file) => [...fs.readFileSync(path.join(book, file), 'utf8').matchAll(/<div class="trace" data-trace="([^"]+)">.*?<\/div>/gs)]);
  return new Map(found.map(([html, name]) => [name, html]));
}

// A short page of the book, on which `show` puts one run: the pages of long runs take a browser seconds.
export const emptyPage = (book, options) => open(pathToFileURL(path.resolve(book, 'lock/when-not.html')).href, options);

export const show = (page, figure) => page.evaluate(async (html) => {
  await document.fonts.load('600 12px "Open Sans"');
  document.querySelector('main').innerHTML = `<trace-player>${html}</trace-player>`;
  await document.querySelector('trace-player').draw();
}, figure);

// Runs in the page. It reads only the drawn elements, and none of the player's own boxes.
function crossings() {
  const all = (selector) => [...document.querySelectorAll(selector)];
  const origin = document.querySelector('.tp-scroll svg').getBoundingClientRect(), pen = document.createElement('canvas').getContext('2d');
  const boxOf = (el) => {
    const { left, top, right, bottom } = el.getBoundingClientRect();
    return { name: el.textContent || el.getAttribute('class'), left: left - origin.left, right: right - origin.left, top: top - origin.top, bottom: bottom - origin.top };
  };
  // A text's element is taller than its letters.
  const lettersOf = (el) => {
    pen.font = getComputedStyle(el).font;
    const ink = pen.measureText(el.textContent), baseline = Number(el.getAttribute('y'));
    return { ...boxOf(el), top: baseline - ink.actualBoundingBoxAscent, bottom: baseline + ink.actualBoundingBoxDescent };
  };
  const overlap = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
  const labels = all('.tp-labels text').map(lettersOf), texts = [...labels, ...all('.tp-tick-text').map(lettersOf)];
  const names = all('.tp-names span').map(boxOf), view = boxOf(document.querySelector('.tp-scroll'));
  // A broadcast needs one label.
  const sends = JSON.parse(document.querySelector('.trace script').textContent).events.filter((e) => e.k === 'send');
  const marks = all('.tp-done .tp-mark, .tp-flag rect').map(boxOf);
  const arrows = all('.tp-done .tp-msg').map((el) => {
    const line = el.firstElementChild, length = line.getTotalLength(), from = line.getPointAtLength(0), to = line.getPointAtLength(length);
    return { box: boxOf(el), heads: [...el.children].slice(1).map(boxOf), from, to, steps: Math.ceil(length) };
  });
  const runsThrough = ({ from, to, steps }, box) => Array.from({ length: steps + 1 }, (_, i) => i / steps).some((part) => {
    const x = from.x + (to.x - from.x) * part, y = from.y + (to.y - from.y) * part;
    return overlap(box, { left: x - 1, right: x + 1, top: y - 1, bottom: y + 1 });
  });
  const crosses = (arrow, box) => overlap(arrow.box, box) && (arrow.heads.some((head) => overlap(head, box)) || runsThrough(arrow, box));
  return {
    labels: labels.length,
    messages: new Set(sends.map((e) => `${e.n} ${e.t} ${e.m}`)).size,
    named: all('.tp-labels :is(.tp-request, .tp-reply, .tp-refusal, .tp-gossip, .tp-lost):not(.tp-second)').length,
    onArrows: labels.flatMap((one) => arrows.filter((arrow) => crosses(arrow, one)).map(() => `an arrow crosses “${one.name}”`)),
    onOthers: [
      ...texts.flatMap((one, i) => [...texts.slice(i + 1), ...marks].filter((other) => overlap(one, other)).map((other) => `“${one.name}” covers “${other.name}”`)),
      ...names.filter((name) => name.right > view.left + 1).map(({ name }) => `the name “${name}” covers the diagram`),
    ],
  };
}

// Runs in the page. It looks at the first event that the player shows, at 12 steps from each end, and at 12 jumps.
function outOfSight() {
  const one = (selector) => document.querySelector(selector), slider = one('.tp-controls input'), missed = [];
  const look = (when, selector = '.tp-focus') => {
    const view = one('.tp-scroll').getBoundingClientRect(), box = one(selector).getBoundingClientRect();
    if (box.left < view.left - 1 || box.right > Math.min(view.right, innerWidth) + 1) missed.push(`${when}: ${selector} of “${one('.tp-when').textContent}”`);
  };
  const press = (name, times) => {
    for (let i = 0; i < times; i++) {
      one(`[data-do=${name}]`).click();
      look(name);
    }
  };
  look('opened');
  if (one('.tp-flag')) look('opened', '.tp-flag rect');
  press('back', 12);
  press('first', 1);
  press('next', 12);
  for (let i = 1; i <= 12; i++) {
    slider.value = Math.round((((i * 5) % 13) / 12) * slider.max);
    slider.dispatchEvent(new Event('input'));
    look('slider');
  }
  return missed;
}

export async function geometry(book, only = SAMPLE) {
  const figures = figuresOf(book), names = only === 'all' ? [...figures.keys()] : only;
  for (const viewport of SCREENS) {
    const total = { labels: 0, messages: 0, named: 0 }, found = { onArrows: [], onOthers: [], missed: [] };
    const none = (list) => must(!list.length, `${list.length} times\n${list.slice(0, 8).join('\n')}`);
    await check(`player at ${viewport.width} px: ${names.length} runs are drawn`, async () => {
      // With reduced motion, the diagram scrolls at once.
      const page = await emptyPage(book, { viewport, reducedMotion: 'reduce' });
      for (const name of names) {
        must(figures.has(name), `no page shows ${name}`);
        await show(page, figures.get(name));
        const seen = { ...(await page.evaluate(crossings)), missed: await page.evaluate(outOfSight) };
        for (const key in total) total[key] += seen[key];
        for (const key in found) found[key].push(...seen[key].map((text) => `${name}: ${text}`));
      }
      await done(page);
    });
    await check(`player at ${viewport.width} px: no arrow crosses one of the ${total.labels} labels`, () => none(found.onArrows));
    await check(`player at ${viewport.width} px: no label covers a label, a mark or a name`, () => none(found.onOthers));
    // A diagram without labels would pass the two checks above.
    await check(`player at ${viewport.width} px: most messages have a label (${total.named} of ${total.messages})`, () => must(total.named > 0.7 * total.messages, 'too few'));
    await check(`player at ${viewport.width} px: the current event is in sight`, () => none(found.missed));
  }
}

if (process.argv[1] === import.meta.filename) {
  await geometry(process.argv[2], 'all');
  await finish();
}
