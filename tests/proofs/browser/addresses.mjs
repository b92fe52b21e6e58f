// Released addresses lead to the sections that have moved.
//
// A lab's old page forwards the reader itself, because a redirect in `book.toml` would lead nowhere in a handout without that lab.
import assert from 'node:assert/strict';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { check, done, open } from './harness.mjs';

// A page, its section, and its anchors that have a heading of their own. Any other anchor leads to the section.
const MOVED = [
  ['hash-ring/even', 'how-even-is-a-ring', ['collisions']],
  ['hash-ring/moves', 'what-moves', ['maglevs-evaluation', 'choose']],
  ['hash-ring/loads', 'full-bins', ['two-choices']],
  ['cache/hit-ratios', 'hit-ratios', ['asked-for-once', 'where-the-policies-differ', 'choose']],
  ['cache/herd', 'the-thundering-herd', ['what-the-interval-costs']],
  ['two-phase-commit/counts', 'what-a-commit-costs', ['compared-with-paxos-commit']],
  ['raft/timeouts', 'election-timeouts', ['questions']],
];

// Addresses in a chapter that was split into several pages, and the page that has them now.
const SPLIT = [
  ['hash-ring/4-registry', '#anti-entropy'],
  ['hash-ring/4-registry', '#run/comes-back/1~'],
  ['raft/6-membership', '#task-65-hand-over'],
];

// Addresses that `book.toml` redirects: a removed page, its anchors, and an anchor of a page that still exists.
const REDIRECTED = [
  ['debugging.html', 'how-to-work.html#read-a-failed-test'],
  ['debugging.html#read-a-step', 'how-to-work.html#replay'],
  ['exploring.html#yours', 'simulator.html#yours'],
  ['how-to-work.html#manage-your-work', 'simulator.html#manage-your-work'],
];

export async function addresses(book) {
  await check('released addresses in a split chapter lead to the page that has the section', async () => {
    const page = await open('about:blank');
    for (const [name, hash] of SPLIT) {
      const old = `${pathToFileURL(path.resolve(book, name))}.html`;
      await page.goto(old + hash, { waitUntil: 'commit' });
      await page.waitForURL((url) => !url.href.startsWith(old));
      assert.equal(new URL(page.url()).hash, hash);
      const [, puzzle] = hash.match(/^#run\/([^/]*)/) ?? [];
      assert.equal(await page.locator(puzzle ? `live-run[puzzle="${puzzle}"]` : `:is(h1, h2, h3)${hash}`).count(), 1);
    }
    await done(page);
  });
  await check('released addresses of the pages about the tools lead to the guide or the reference', async () => {
    const page = await open('about:blank');
    const root = `${pathToFileURL(path.resolve(book))}/`;
    for (const [old, moved] of REDIRECTED) {
      await page.goto(root + old, { waitUntil: 'commit' });
      await page.waitForURL(root + moved);
      assert.equal(await page.locator(`:is(h2, h3)${new URL(page.url()).hash}`).count(), 1);
    }
    await done(page);
  });
  await check('released addresses of measurements open their sections', async () => {
    const page = await open('about:blank');
    for (const [name, section, headings] of MOVED) {
      for (const anchor of ['predict', ...headings]) {
        await page.goto(`${pathToFileURL(path.resolve(book, name))}.html#${anchor}`, { waitUntil: 'commit' });
        await page.waitForURL(/benchmark\.html/);
        assert.equal(await page.evaluate(() => document.querySelector(location.hash)?.id), headings.includes(anchor) ? anchor : section);
      }
    }
    await done(page);
  });
}
