// Long runs of the real book in the player, and the book's table of contents.
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { emptyPage, figuresOf, geometry, show } from './geometry.mjs';
import { check, done, must, open } from './harness.mjs';

async function showing(book, name) {
  const page = await emptyPage(book);
  await show(page, figuresOf(book).get(name));
  return page;
}

export async function longRuns(book) {
  await geometry(book);
  await check('player: the fields that matter come first, a key opens the others', async () => {
    const page = await showing(book, 'raft/g8c-bug'), names = () => page.locator('.tp-node').first().locator('dt').allTextContents();
    must((await names()).join() === 'role,current term,voted for,log,commit index', (await names()).join());
    must((await page.locator('.tp-folded').first().textContent()).startsWith('9 more'), 'no word of the folded fields');
    const button = page.getByRole('button', { name: 'Show all fields' });
    await button.focus();
    await page.keyboard.press('Enter');
    must((await button.getAttribute('aria-expanded')) === 'true' && (await names()).length === 14, 'Enter does not open them');
    await page.keyboard.press('ArrowLeft');
    must((await names()).length === 14 && (await button.evaluate((el) => el === document.activeElement)), 'a step folds them or loses the focus');
    await page.keyboard.press('Space');
    must((await names()).length === 5, 'Space does not fold them');
    await done(page);
  });
  await check('player: messages have the names of the protocol, in the diagram, the caption and the list', async () => {
    const page = await showing(book, 'raft/g8c-bug');
    const drawn = (await page.locator('.tp-labels text').allTextContents()).join('\n'), told = (await page.locator('.trace-text').allTextContents()).join('\n');
    for (const [where, text] of [['diagram', drawn], ['list', told]]) {
      for (const name of ['RequestVote', 'PreVote', 'AppendEntries']) must(text.includes(name), `${name} is not in the ${where}`);
      must(!/would you\?|vote for me/.test(text), `the ${where} has other words`);
    }
    await page.locator('.trace-text', { hasText: 'RequestVote' }).first().evaluate((el) => el.click());
    must((await page.locator('.tp-said').textContent()).includes('“RequestVote · term'), 'the caption has other words');
    await done(page);
  });
  await check('contents: a chapter has one number', async () => {
    const page = await open(pathToFileURL(path.resolve(book, 'lock/1-table.html')).href);
    const chapters = await page.locator('#mdbook-sidebar .chapter-item > .chapter-link-wrapper > a').allTextContents();
    must(chapters.some((name) => name.trim() === '1. The lock table'), chapters.slice(0, 40).join('\n'));
    must(!chapters.some((name) => /^\s*[\d.]+\s+\d+\. /.test(name)), 'a chapter has two numbers');
    await done(page);
  });
}
