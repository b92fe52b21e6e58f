// What a browser sees of the live pictures and the puzzles. Builds nothing.
//
//   node live.mjs --site FOLDER [--url URL] [--only LAB]
//
// --site: the book with all modules, as `cargo lab site` writes it; --url: the book's own server, whose engine is then
// checked with one lab; --only: check only the picture, the figures and the puzzles of this lab, or only the `toys`.
import { parseArgs } from 'node:util';
import { THEMES, check, finish, must, open } from './harness.mjs';
import { fallbacks, loading, outage, survival } from './live/delivery.mjs';
import { drawsFigure } from './live/figures.mjs';
import { largeTokens, links, otherReaders, reacts, timeAndKeys } from './live/pictures.mjs';
import { helps, saysWhatIsLeft, solves, tellsItsStory } from './live/puzzles.mjs';
import { sharing } from './live/sharing.mjs';
import { liveRuns, serve } from './live/site.mjs';
import { playsToy, toyFallbacks } from './live/toys.mjs';

const { values: given } = parseArgs({ options: { site: { type: 'string' }, url: { type: 'string' }, only: { type: 'string' } } });
// The recorded runs of a chapter take the browser longer than its puzzle, and `check.mjs` checks them.
const withoutRecordings = (page) => String(page).replace(/<trace-player[\s\S]*?<\/trace-player>/g, '');
const site = await serve(given.site, { '.html': withoutRecordings }), runs = liveRuns(given.site).filter((run) => !given.only || run.lab === given.only);
const toys = runs.filter((run) => run.lab === 'toys'), ofLabs = runs.filter((run) => run.lab !== 'toys');
const pictures = ofLabs.filter((run) => !run.puzzle && !run.figure && !run.scene), puzzles = ofLabs.filter((run) => run.puzzle);
const figures = ofLabs.filter((run) => run.figure);

await check(`the book has ${pictures.length} pictures, ${figures.length} figures, ${puzzles.length} puzzles and ${toys.length} toys`, () => {
  if (given.only !== 'toys') must(pictures.length && puzzles.length, 'too few');
  if (!given.only || given.only === 'toys') must(toys.length, 'no toys');
  if (!given.only) must(figures.length, 'no figures');
});
// Each picture is checked in a light theme and in a dark one.
for (const [i, run] of pictures.entries()) await reacts(site.url(run.page), run, [THEMES[i % 2], THEMES[2 + (i % 3)]]);
for (const run of figures) await drawsFigure(site.url(run.page), run);
// Without animations and without the sidebar, the browser has much less to paint.
const page = await open('about:blank', { reducedMotion: 'reduce', viewport: { width: 800, height: 900 } });
for (const run of puzzles) await solves(page, site.url(run.page), run);
for (const run of puzzles) await tellsItsStory(site.url(run.page), run);
for (const run of puzzles) await saysWhatIsLeft(site.url(run.page), run);
if (puzzles.length) await helps(site.url(puzzles[0].page), puzzles[0]);
for (const run of toys) await playsToy(page, site.url(run.page), run);
if (toys.length) await toyFallbacks(given.site, toys);

const lock = pictures.find((run) => run.lab === 'lock');
if (lock) await largeTokens(site.url(lock.page), lock);
const raft = pictures.find((run) => run.lab === 'raft');
if (raft) {
  for (const checks of [timeAndKeys, links, sharing, otherReaders]) await checks(site.url(raft.page), raft);
  await loading(given.site, raft, pictures.map((run) => run.lab));
  await fallbacks(given.site, raft);
  await survival(given.site, raft);
}
if (given.url) console.log('        through the book’s server:');
if (given.url && toys.length) await playsToy(page, new URL(toys.at(-1).page, given.url).href, toys.at(-1));
if (given.url && given.only !== 'toys') {
  const [picture, puzzle] = [pictures, puzzles].map((all) => all.find((run) => run.lab === (given.only ?? 'rpc')));
  await reacts(new URL(picture.page, given.url).href, picture, []);
  await solves(page, new URL(puzzle.page, given.url).href, puzzle);
  await outage(new URL(puzzle.page, given.url).href, puzzle);
  for (const run of figures.filter(({ lab }) => lab === picture.lab)) await drawsFigure(new URL(run.page, given.url).href, run);
}
await finish();
