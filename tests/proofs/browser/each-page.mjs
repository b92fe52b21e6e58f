// The checks that open page after page of a built book.
import fs from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { THEMES, accessible, check, done, must, open } from './harness.mjs';

export const pageOf = (folder, name) => pathToFileURL(path.resolve(folder, name)).href;
export const pagesOf = (folder) => fs.readdirSync(folder, { recursive: true }).map(String).filter((name) => name.endsWith('.html') && !['404.html', 'toc.html', 'print.html', 'index.html'].includes(path.basename(name))).sort();
const figuresIn = (folder, name) => /<(trace-player|lab-chart|lab-quiz|lab-history|lab-schedule)/.test(fs.readFileSync(path.join(folder, name), 'utf8'));

// Two at a time: each page has a process of its own, and is busy with itself.
async function inPairs(all, work) {
  const rest = [...all];
  const next = async () => { while (rest.length) await work(rest.shift()); };
  await Promise.all([next(), next()]);
}

// Two pages turn to one file after the other.
async function leafThrough(folder, names, work, options) {
  const turn = () => open(pageOf(folder, 'index.html'), options), free = [await turn(), await turn()];
  await inPairs(names.entries(), async ([i, name]) => {
    const page = free.pop();
    await page.goto(pageOf(folder, name));
    await work(page, name, i).catch((error) => { throw new Error(`${name}: ${error.message}`); });
    free.push(page);
  });
  await Promise.all(free.map(done));
}

/** @param {string} label @param {string} folder @param {string[]} pages */
export async function areAccessible(label, folder, pages) {
  const plain = pages.filter((name) => !figuresIn(folder, name));
  await inPairs(pages.filter((name) => figuresIn(folder, name)), async (name) => {
    // The fixture has every kind of figure in every theme. A long page of the book takes axe seconds a theme: its themes
    // take turns, and what stands far below is left out, as are the lines of drawings and what lists repeat.
    const [first, ...others] = THEMES, themes = label === 'fixture' ? THEMES : [first, others[pages.indexOf(name) % 4]];
    await check(`axe: ${label} ${name} in ${themes.join(', ')}`, async () => {
      const page = await open(pageOf(folder, name));
      await page.evaluate((short) => {
        document.querySelectorAll('trace-player[data-ready=far]').forEach((one) => one.remove());
        document.querySelectorAll('details').forEach((one) => (one.open = true));
        if (short) document.querySelectorAll('.tp-ghost > *, .tp-done > *, .trace-events > li:nth-child(n + 12)').forEach((one) => one.remove());
      }, label === 'book');
      await accessible(page, themes);
      await done(page);
    });
  });
  await check(`axe: ${label}, ${plain.length} pages without figures, two themes each`, () =>
    leafThrough(folder, plain, (page, name, i) => accessible(page, [THEMES[i % 5], THEMES[(i + 2) % 5]])));
}

/** @param {string} label @param {string} folder @param {string[]} pages */
export async function fitAPhone(label, folder, pages) {
  await check(`360 px: none of ${pages.length} pages of the ${label} scrolls sideways`, () =>
    leafThrough(folder, pages, async (page) => {
      const wide = await page.evaluate(() => document.documentElement.scrollWidth);
      must(wide <= 360, `${wide} px wide`);
    }, { viewport: { width: 360, height: 740 } }));
}

/** @param {string} folder @param {string[]} pages */
export async function drawTheirFigures(folder, pages) {
  await check(`file://: every figure on ${pages.length} pages comes to life`, () =>
    leafThrough(folder, pages.filter((name) => figuresIn(folder, name)), async (page) => {
      const dead = await page.evaluate(async () => {
        await Promise.all([...document.querySelectorAll('trace-player')].map((one) => one.draw()));
        return [...document.querySelectorAll('trace-player, lab-chart, lab-quiz, lab-history')].filter((one) => one.dataset.ready !== 'yes').map((one) => one.outerHTML.slice(0, 120));
      });
      must(!dead.length, dead.join('\n'));
    }));
}
