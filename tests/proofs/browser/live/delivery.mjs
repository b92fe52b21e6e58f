// How a picture reaches the reader: what is loaded and when, what replaces it, and what its worker survives.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import zlib from 'node:zlib';
import { check, done, must, open } from '../harness.mjs';
import { Reader } from './reader.mjs';
import { serve } from './site.mjs';

const MOST_BYTES = 500_000;
const ofPicture = (name) => name.startsWith('assets/live/') && !name.endsWith('engines.json');
const frames = (page, count) => page.evaluate(async (left) => {
  for (let i = 0; i < left; i++) await new Promise(requestAnimationFrame);
}, count);

export async function loading(folder, run, labs) {
  const site = await serve(folder);
  await check('loading: nothing of the picture is loaded until it is in view, and it stops when it leaves the view', async () => {
    const reader = new Reader(await open(site.url(run.page), { viewport: { width: 800, height: 200 } }), run.selector), { page } = reader;
    await reader.host.and(page.locator('[data-state=loading]')).waitFor();
    await frames(page, 10);
    must(!site.asked.some(ofPicture), `loaded early: ${site.asked.filter(ofPicture)}`);
    await reader.arrive();
    await reader.passes(0);
    await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
    await reader.has('[data-busy=false]:not(.lv-running)');
    const stopped = await reader.now();
    await frames(page, 20);
    must((await reader.now()) === stopped, 'it plays out of sight');
    await reader.arrive();
    await reader.passes(stopped);
    await reader.close();
  });
  await check(`loading: each lab's picture has at most ${MOST_BYTES} bytes, compressed`, async () => {
    const sizes = labs.map((lab) => {
      const names = [...new Set(site.asked.filter(ofPicture))].map((name) => name.replace(`/${run.lab}.`, `/${lab}.`));
      must(names.some((name) => name.endsWith(`${lab}.wasm`)), `no module among ${names}`);
      return names.reduce((sum, name) => sum + zlib.gzipSync(fs.readFileSync(path.join(folder, name))).length, 0);
    });
    console.log(`        ${labs.map((lab, i) => `${lab} ${Math.round(sizes[i] / 1000)} KB`).join(', ')}`);
    must(Math.max(...sizes) <= MOST_BYTES, 'too large');
  });
}

export async function fallbacks(folder, run) {
  const whole = await serve(folder), stock = await serve(folder, { 'assets/live/engines.json': () => '{}' });
  const damaged = await serve(folder, { [`assets/live/modules/${run.lab}.wasm`]: (bytes) => bytes.subarray(0, 1000) });
  const cases = [
    ['without an engine', stock.url(run.page), 'can’t run our code'],
    ['without an engine, at a link', `${stock.url(run.page)}#run/${run.lab}/1~`, 'Can’t open the link'],
    ['from a file', pathToFileURL(path.resolve(folder, run.page)).href, 'can’t run our code'],
    ['with a damaged module', damaged.url(run.page), 'Couldn’t load'],
    ['without WebAssembly', whole.url(run.page), 'can’t run our code', () => delete window.WebAssembly],
  ];
  for (const [name, url, words, prepare] of cases) {
    await check(`${name}: the recorded run stands there, and the page says why`, async () => {
      const page = await open(url), host = page.locator(run.selector);
      if (prepare) await page.addInitScript(prepare).then(() => page.reload());
      await host.scrollIntoViewIfNeeded();
      await host.locator('.live-says').getByText(words).waitFor();
      await host.locator('trace-player[data-ready=yes]').waitFor();
      await done(page);
    });
  }
  await check('without JavaScript: the list of the recorded run stands there', async () => {
    const page = await open(whole.url(run.page), { javaScriptEnabled: false });
    must((await page.locator(`${run.selector} .trace-events > li:visible`).count()) > 5, 'no list');
    await done(page);
  });
}

// Runs in the worker before its own code: a crash makes the module trap, and a pause makes it loop.
function sabotage() {
  const { instantiate } = WebAssembly;
  let question = '';
  self.addEventListener('message', ({ data }) => (question = data.question.action ?? ''));
  WebAssembly.instantiate = async (module) => {
    const { exports } = await instantiate(module);
    const ask = () => {
      if (question.startsWith('crash')) throw new WebAssembly.RuntimeError('unreachable');
      for (const loops = question.startsWith('pause'); loops;) performance.now();
      exports.ask();
    };
    return { exports: { ...exports, ask } };
  };
}

export async function survival(folder, run) {
  const site = await serve(folder, { 'assets/live/worker.js': (code) => `(${sabotage})();\n${code}` });
  await check('a trap and an infinite loop are reported, and the picture works afterwards', async () => {
    const page = await open('about:blank'), reader = new Reader(page, run.selector), verdict = reader.find('.lv-verdict');
    await page.clock.install();
    await page.goto(site.url(run.page));
    await reader.arrive();
    await reader.seek(500_000);
    await reader.make('crash 1');
    await verdict.getByText('unreachable').waitFor();
    await reader.seek(400_000);
    await reader.find('.cl-disc[data-node="1"]').click();
    await reader.find('.cl-menu [data-action="pause 1"]').click();
    for (let waits = 0; !(await verdict.getByText('infinite loop').count()); waits++) {
      must(waits < 1000, 'the picture does not notice the infinite loop');
      await page.clock.fastForward(20_000);
    }
    await reader.seek(300_000);
    must((await reader.now()) === 300_000 && !(await verdict.innerText()), 'the picture does not recover');
    await reader.close();
  });
}

// `url` is a puzzle's page on the book's server.
export function outage(url, run) {
  return check('after each lost connection, Play continues from the same time, and the puzzle hasn’t ended', async () => {
    const reader = await Reader.at(url, run, { reducedMotion: 'reduce' });
    const { page } = reader;
    const verdict = reader.find('.lv-verdict');
    // This run only has four events, so we let through one request at a time.
    const holdNextRequest = async () => {
      const held = Promise.withResolvers();
      await page.route('**/.lab/live/*', held.resolve, { times: 1 });
      return () => held.promise;
    };

    await reader.key('ArrowRight');
    let nextRequest = await holdNextRequest();
    await reader.press('Play');
    for (let outages = 0; outages < 2; outages++) {
      // The page treats a response without JSON like no response. A failed request would also log an error.
      await (await nextRequest()).fulfill({ body: '' });
      await verdict.getByText('The server isn’t responding').waitFor();
      assert.equal(await reader.root.getAttribute('data-puzzle'), 'open');
      const stopped = await reader.now();

      nextRequest = await holdNextRequest();
      await reader.press('Play');
      const resumed = await nextRequest();
      assert.equal(resumed.request().postDataJSON().at, stopped);
      nextRequest = await holdNextRequest();
      await resumed.continue();
      await reader.passes(stopped);
      assert.equal(await verdict.textContent(), '');
    }
    await reader.close();
  });
}
