// What surrounds a chapter's text: keys, search, titles and the printer.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { pageOf, pagesOf } from './each-page.mjs';
import { check, done, must, open, printedPages } from './harness.mjs';

const FOUND_IN = {
  '2PC': 'two-phase-commit/README', 'consistent hashing': 'hash-ring/', idempotency: 'rpc/', accessibility: 'accessibility',
  'two-phase commit': 'two-phase-commit/README', 'exactly-once': 'rpc/README',
  linearisability: 'consistency', quorom: 'foundations/quorums', fencnig: 'lock/',
  'idempotency key': 'glossary', 'cache stampede': 'glossary', 'circuit breaker': 'glossary',
};

export async function reading(book) {
  const page = await open(pageOf(book, 'install.html'), { colorScheme: 'dark' });
  const visit = (name, rest = '') => page.goto(pageOf(book, name) + rest);
  const press = async (...keys) => { for (const key of keys) await page.keyboard.press(key); };
  await check('a build without an address names no repository', async () => assert.equal(await page.locator('.clone code').textContent(), 'cargo lab\n'));
  await check('keys: the first stop skips to the text, and the sidebar folds', async () => {
    await press('Tab', 'Enter', 'Tab');
    must(await page.locator('main :focus').count(), 'the focus is not in the text');
    await page.getByRole('button', { name: 'Sections of Distributed lock', expanded: false }).press('Enter');
    must(await page.getByRole('link', { name: '3. Fencing tokens' }).isVisible(), 'it stays folded');
    await page.getByRole('button', { name: 'Sections of Distributed lock', expanded: true }).press(' ');
  });
  await check('keys: the shortcuts can be switched off', async () => {
    await visit('accessibility.html');
    for (const isOn of [false, true]) {
      await page.getByLabel('Use these shortcuts').setChecked(isOn);
      await page.reload();
      await press('s');
      assert.equal(await page.locator('#mdbook-searchbar').isVisible(), isOn);
    }
  });
  await check('search: common names and other spellings find their chapter first', async () => {
    for (const [words, chapter] of Object.entries(FOUND_IN)) {
      await page.locator('#mdbook-searchbar').fill(words);
      await press('End');
      await page.getByText(`for '${words}'`).waitFor();
      const [first] = await page.locator('#mdbook-searchresults a').evaluateAll((all) => all.map((one) => one.getAttribute('href')));
      must(first?.startsWith(chapter), `${words} finds ${first}`);
    }
    await visit('glossary.html', '?highlight=split%20brain#s');
    await page.locator('#split-brain:target').waitFor();
    await visit('glossary.html', '?highlight=cache%20stampede#t');
    await page.locator('#thundering-herd:target').waitFor();
  });
  const search = async (words) => {
    await visit('install.html', `?search=${encodeURIComponent(words)}`);
    await page.getByText(`for '${words}'`).waitFor();
    return page.locator('#mdbook-searchresults li');
  };
  await check('search: it doesn’t find or quote our solution, a bug’s diff or the short course’s boxes', async () => {
    const results = await search('take_effect');
    assert.doesNotMatch((await results.allInnerTexts()).join(), /right before it changes|turns old holders away|[⟦⟧]/);
    const links = await results.locator('a').evaluateAll((all) => all.map((one) => one.href));
    must(links.length, 'the task is not found');
    for (const link of links) {
      await page.goto(link);
      must(await page.locator('main mark:visible').count(), `${link} shows no match`);
      assert.equal(await page.locator('details[open]:has(> .spoiler)').count(), 0);
    }

    assert.ok(fs.readFileSync(path.join(book, 'lock/bugs.html'), 'utf8').includes('unlock_request'));
    assert.equal(await (await search('unlock_request')).locator('a[href*="bugs.html"]').count(), 0);
  });
  await check('search: it doesn’t quote the events of a recorded run, inside a solution or not', async () => {
    const results = await search('sends');
    // The index has arrived by now, and the search has cleaned it.
    const left = await page.evaluate(() => Object.values(window.search.index.documentStore.docs).filter(({ body }) => /[⟦⟧]|\d\.\d{3} ms: /.test(body)));
    must(await results.count(), 'the word is not found');
    assert.deepEqual(left.map(({ breadcrumbs }) => breadcrumbs), []);
  });
  await check('search: a match in a collapsed aside is shown, also after Back', async () => {
    await (await search('Redlock controversial')).locator('a[href*="4-replicated"][href$="#questions"]').click();
    const match = page.locator('#questions ~ details > :not(summary) mark').first();
    await match.waitFor();

    await visit('install.html');
    await page.goBack();
    await match.waitFor();
    assert.equal(await page.locator('details[open]:has(> .spoiler)').count(), 0);
  });
  await check('a stage names its lab, and has its points and files at its first task', async () => {
    for (const name of pagesOf(book).filter((one) => /^[\w-]+\/\d+-/.test(one))) {
      const html = fs.readFileSync(path.join(book, name), 'utf8');
      const [, lab] = html.match(/<main>\s*<div class="lab-name">\s*<p><a href="README.html">(.*?)</) ?? [];
      must(html.includes(` - ${lab}</title>`), `${name} does not name its lab`);
      // A page such as "4b" continues a chapter, whose first page has the points.
      if (/<title>\d+[b-z]\. /.test(html)) continue;
      assert.match(html, /class="stage-facts full-only">\s*<p>(?:(?!<\/div>)[^])*\d points(?:(?!<\/div>)[^])*<\/div>\s*<h3 id="task-/, name);
    }
  });
  await check('the foot names the next chapter, and the menu has a light and a dark theme', async () => {
    await visit('raft/1-election.html');
    must(await page.getByRole('link', { name: 'Next 2. Replication' }).isVisible(), 'the next chapter has no name');
    assert.deepEqual(await page.locator('#mdbook-theme-list button').allTextContents(), ['Auto', 'Light', 'Dark']);
    assert.equal(await page.locator('.report').count(), 0);
  });
  await check('each page has a title of its own, also for link previews', () => {
    const texts = pagesOf(book).map((name) => fs.readFileSync(path.join(book, name), 'utf8'));
    const titles = texts.filter((text) => text.includes('<main>')).map((text) => text.match(/og:title" content="(.*)"/)[1]);
    assert.deepEqual(titles.filter((title, i) => titles.indexOf(title) < i), []);
  });
  await check('print: the icon prints the chapter, dark on light, with its answers and with labels of a legible size', async () => {
    await visit('raft/figure-8.html');
    const pages = await printedPages(page, 'A4');
    must(pages <= 12 && await page.locator('html.navy').count(), `${pages} pages, or the theme is not restored`);
    await page.evaluate(() => { window.print = () => dispatchEvent(new Event('beforeprint')); });
    await page.getByRole('link', { name: 'Print this chapter' }).click();
    await page.emulateMedia({ media: 'print' });
    must(await page.locator('html.light details:not(.tp-list) > p').last().isVisible(), 'the last answer is not on light paper');
    assert.match(await page.locator('live-run').first().evaluate((one) => getComputedStyle(one, '::before').content), /diagram is interactive/);
    const scales = await page.locator('.tp-paper > svg').evaluateAll((rows) => rows.map((row) => row.getScreenCTM().a));
    must(scales.length > 4 && Math.min(...scales) > 0.75, `the rows shrink to ${scales}`);
    await page.emulateMedia({ media: null });
  });
  await check('keys: on a phone, the arrows scroll a wide table in a fold', async () => {
    await page.setViewportSize({ width: 360, height: 740 });
    await visit('cache/benchmark.html');
    await page.locator('details').evaluateAll((folds) => folds.forEach((fold) => (fold.open = true)));
    await page.locator('details .table-wrapper[tabindex]').first().press('ArrowRight');
    await page.waitForFunction(() => document.activeElement.scrollLeft > 0);
  });
  await done(page);
}
