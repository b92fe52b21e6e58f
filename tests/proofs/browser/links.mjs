// Every link of a rendered book leads somewhere. Builds nothing.
//
//   node links.mjs --name NAME --site FOLDER [--url URL] [PAGE…]
//
// --site: the rendered book, which is served below a path; --url: the book's own server of this folder, which is asked instead;
// PAGE: an address that only this server has.
import fs from 'node:fs';
import { parseArgs } from 'node:util';
import { crawl } from './crawl.mjs';
import { check, done, finish, must, open } from './harness.mjs';
import { serve } from './live/site.mjs';

const options = { name: { type: 'string' }, site: { type: 'string' }, url: { type: 'string' } };
const { values: given, positionals: served } = parseArgs({ options, allowPositionals: true });
const root = given.url ?? (await serve(given.site)).url('');
const pages = fs.readdirSync(given.site, { recursive: true }).map(String).filter((name) => name.endsWith('.html'));
const firstPages = pages.filter((name) => name.endsWith('/README.html'));

const { files, faults } = await crawl(root, ['', ...pages, ...served]);
await check(`${given.name}: every link, anchor, image and script leads somewhere (${files.length} files)`, () => {
  for (const fault of faults) console.log(`        ${fault}`);
  must(!faults.length, `${faults.length} lead nowhere`);
  for (const kind of [/^toc.*\.js$/, /^searchindex/, /\.woff2$/, /^assets\/traces\//]) must(files.some((file) => kind.test(file)), `no ${kind} was reached`);
});

await check(`${given.name}: the address of a lab's folder opens its first page, with the anchor`, async () => {
  must(firstPages.length, 'no lab has a first page');
  const lost = firstPages.filter((name) => !pages.includes(name.replace('README', 'index')));
  must(!lost.length, `no index.html beside ${lost}`);
  for (const ending of ['', 'index.html']) {
    const page = await open('about:blank');
    await page.goto(`${root}${firstPages[0].replace('README.html', ending)}#anchor`, { waitUntil: 'commit' });
    await page.locator(`#mdbook-sidebar a.active[href$="${firstPages[0]}"]`).waitFor();
    must(page.url() === `${root}${firstPages[0]}#anchor`, page.url());
    await done(page);
  }
});

await check(`${given.name}: the error page of a deep address has its style, and links to the chapters`, async () => {
  const page = await open('about:blank'), missing = [];
  // The browser complains about each 404.
  page.removeAllListeners('console');
  page.on('response', (answer) => !answer.ok() && !/\/(toc|page)\.html$/.test(answer.url()) && missing.push(answer.url()));
  must((await page.goto(`${root}no/such/deep/page.html`)).status() === 404, 'the status is not 404');
  must(!missing.length, `it needs ${missing.join(', ')}`);
  must(await page.evaluate(() => getComputedStyle(document.querySelector('main')).maxWidth !== 'none'), 'it has no style');
  await page.locator('main a').first().waitFor();
  const links = await page.locator('a').evaluateAll((all) => all.map((link) => link.href));
  const dead = links.filter((link) => !pages.includes(link.replace(root, '')));
  must(!dead.length, dead.join('\n'));
  await done(page);
});

// The crawler cannot see its scripts, because the page loads them itself.
await check(`${given.name}: Practice draws a problem`, async () => {
  const page = await open(`${root}practice.html`);
  await page.locator('lab-practice form').first().waitFor();
  await done(page);
});
await finish();
