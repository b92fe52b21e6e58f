// The front page, the sidebar and the wide pictures. Builds nothing.
//
//   node front.mjs FOLDER REPOSITORY
//
// FOLDER is the book with all modules, as `cargo lab site` writes it for that repository. `workbook.mjs` checks the progress on the map.
import assert from 'node:assert/strict';
import { THEMES, accessible, check, done, finish, must, open } from './harness.mjs';
import { serve } from './live/site.mjs';

const site = await serve(process.argv[2]), LAPTOP = { width: 1366, height: 768 };
const REPOSITORY = process.argv[3];
const page = await open(site.url(''), { viewport: LAPTOP, reducedMotion: 'reduce' });
const box = (selector) => page.locator(selector).first().boundingBox();
const targets = async (selector) => (await page.locator(selector).evaluateAll((links) => links.map((link) => link.href))).map((url) => url.replace(site.url(''), ''));
const openLabs = async () => [...new Set((await targets('#mdbook-sidebar .section a[href$=".html"]:visible')).map((name) => name.split('/')[0]))];

await check('front page: a laptop shows the puzzle, from its goal to its controls, without scrolling', async () => {
  await page.locator('live-run[data-state=live] .lv-goal').waitFor();
  const { y, height } = await box('.lv-controls'), bottom = y + height + (await page.evaluate(() => scrollY));
  must(bottom <= LAPTOP.height, `the controls end at ${bottom} px`);
});
await check('front page: a phone shows the title, the first button and the customer’s card, without scrolling', async () => {
  const phone = await open(site.url(''), { viewport: { width: 390, height: 844 }, reducedMotion: 'reduce' });
  for (const part of [phone.locator('h1.front'), phone.getByRole('button', { name: 'Pause machine A' }), phone.locator('.cl-card').getByText('no invoice yet')]) {
    const { y, height } = await part.boundingBox();
    must(y >= 0 && y + height <= 844, `“${await part.textContent()}” is at ${y} px`);
  }
  await done(phone);
});
await check('front page: the puzzle is wider than the text', async () => {
  must((await box('live-run')).width > (await box('main')).width + 100, 'it is not');
});
await check('front page: its one strong button leads to the solution, which is in sight', async () => {
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  await page.getByRole('combobox', { name: 'Speed' }).selectOption('4');
  for (const name of ['Pause machine A', 'Resume machine A']) await page.getByRole('button', { name }).click();
  await page.getByText('Solved.').waitFor();
  const { y, height } = await box('.lv-outcome');
  must(y + height <= LAPTOP.height && (await page.evaluate(() => scrollY)) === 0, `the outcome is at ${y} px`);
  await page.emulateMedia({ reducedMotion: 'reduce' });
});
await check('front page: the solved puzzle leads on to the first stage', async () => {
  assert.deepEqual(await targets('.lv-outcome a'), ['rpc/1-retry.html']);
});
for (const [state, engine] of [['compiling', { server: '/slow' }], ['loading', { module: 'slow' }]]) {
  await check(`front page: while the simulator is ${state}, a still of the same puzzle stands there`, async () => {
    const slow = await serve(process.argv[2], { 'assets/live/engines.json': () => JSON.stringify({ lock: engine }) });
    const early = await open('about:blank');
    await early.context().route('**/slow', () => {});
    await early.goto(slow.url(''));
    await early.locator(`live-run[data-state=${state}] .drawing`).getByText('invoice 4711').first().waitFor();
    assert.equal(await early.locator('live-run :is(trace-player, a):visible').count(), 0);
    await done(early);
  });
}
await check('map: it links to each lab and each challenge', async () => {
  const wanted = (await targets('#mdbook-sidebar a')).filter((name) => /^challenges\/\d|^(?!challenges).*\/README\.html$/.test(name));
  assert.deepEqual((await targets('.course-map a')).sort(), wanted.sort());
});
await check('map: axe in five themes', () => accessible(page, THEMES, '.course-map'));
await check('sidebar: a laptop shows the short course and all labs, without scrolling', async () => {
  for (const name of ['short-course', 'rpc/README', 'raft/README', 'challenges/README']) {
    const { y, height } = await box(`#mdbook-sidebar a[href$="${name}.html"]`);
    must(y >= 0 && y + height <= LAPTOP.height, `${name} is at ${y} px`);
  }
});
await check('sidebar: only the current lab is open', async () => {
  assert.deepEqual(await openLabs(), []);
  await page.locator('.course-map').getByRole('link', { name: 'Distributed lock' }).click();
  await page.waitForURL(site.url('lock/README.html'));
  assert.deepEqual(await openLabs(), ['lock']);
  await page.goto(site.url('cache/2-store.html'));
  assert.deepEqual(await openLabs(), ['cache']);
});
await check('the site leads to the repository that its build was given', async () => {
  await page.goto(site.url('install.html'));
  assert.equal(await page.getByRole('link', { name: 'Git repository' }).getAttribute('href'), REPOSITORY);
  assert.equal(await page.locator('.clone code').textContent(), `git clone ${REPOSITORY} workbook\ncd workbook\ncargo lab\n`);
  const report = new URL(await page.getByRole('link', { name: 'Report a problem' }).getAttribute('href'));
  assert.equal(report.origin + report.pathname, `${REPOSITORY}/issues/new`);
  assert.equal(report.searchParams.get('body').trim(), page.url());
});
await check('the whole book loads for printing, without events and simulators', async () => {
  await page.addInitScript(() => { window.print = () => (document.title = 'printed'); });
  await page.goto(site.url('accessibility.html'));
  await page.getByRole('link', { name: 'print.html' }).click();
  await page.waitForFunction(() => document.title === 'printed');
  must(await page.evaluate(() => ![...document.querySelectorAll('.trace-events, .lv')].some((one) => one.checkVisibility())), 'some are shown');
});
await done(page);

for (const width of [360, 768, 1080, 1400, 1920]) {
  await check(`map at ${width} px: each box holds its text and is a link for a finger, and nothing scrolls sideways`, async () => {
    const sized = await open(site.url('#the-six-patterns'), { viewport: { width, height: 740 }, reducedMotion: 'reduce' });
    const faulty = await sized.locator('.course-map a').evaluateAll((links) => links.filter((link) => {
      const stop = link.closest('p, li');
      stop.scrollIntoView({ block: 'center' });
      const { left, right, top, bottom, height } = stop.getBoundingClientRect();
      const corners = [document.elementFromPoint(left + 8, top + 8), document.elementFromPoint(right - 8, bottom - 8)];
      return height < 44 || link.scrollWidth > link.clientWidth || corners.some((hit) => hit !== link);
    }).map((link) => link.textContent));
    assert.deepEqual(faulty, []);
    must(await sized.locator('.content').evaluate((content) => content.scrollWidth <= content.clientWidth), 'the page scrolls sideways');
    await done(sized);
  });
}
await finish();
