// A shared run from an earlier release still opens if its puzzle has moved to another page.
import assert from 'node:assert/strict';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { check, done, open } from './harness.mjs';

export async function addresses(book) {
  await check('a shared run leads to the page that has its puzzle now', async () => {
    const page = await open('about:blank');
    const old = pathToFileURL(path.resolve(book, 'hash-ring/4-registry.html')).href;
    const hash = '#run/comes-back/1~';
    await page.goto(old + hash, { waitUntil: 'commit' });
    await page.waitForURL((url) => !url.href.startsWith(old));
    assert.equal(new URL(page.url()).hash, hash);
    assert.equal(await page.locator('live-run[puzzle="comes-back"]').count(), 1);
    await done(page);
  });
}
