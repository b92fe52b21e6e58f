// Released addresses of measurements lead to their sections of the lab's benchmark page.
//
// Each is a file in the lab's folder. A redirect in `book.toml` would lead nowhere in a handout without that lab.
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

export function addresses(book) {
  return check('released addresses of measurements open their sections', async () => {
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
