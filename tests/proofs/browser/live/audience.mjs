// The pictures on a laptop, by keyboard, in words and in a lecture hall. Builds nothing.
//
//   node audience.mjs FOLDER
//
// FOLDER is the book with all modules, as `cargo lab site` writes it.
import assert from 'node:assert/strict';
import { accessible, check, done, finish, must, open } from '../harness.mjs';
import { Reader } from './reader.mjs';
import { liveRuns, serve } from './site.mjs';

const site = await serve(process.argv[2]), HALL = { width: 1920, height: 1080 };
const page = await open('about:blank', { viewport: { width: 1366, height: 768 }, reducedMotion: 'reduce' });

async function visit(name, id) {
  await page.goto(site.url(`${name}#try-${id}`));
  const reader = new Reader(page, `#try-${id}`);
  await reader.arrive();
  return reader;
}

await check('laptop: each puzzle fits below the menu, from its goal over its outcome to its controls', async () => {
  for (const run of liveRuns(process.argv[2]).filter(({ puzzle }) => puzzle)) {
    const reader = await visit(run.page, run.puzzle);
    const [goal, outcome, controls] = await Promise.all(['goal', 'outcome', 'controls'].map((part) => reader.find(`.lv-${part}`).boundingBox()));
    must(goal.y >= 50 && outcome.y < controls.y && controls.y + controls.height <= 768, `${run.puzzle}: from ${goal.y} to ${controls.y} px`);
  }
});
await check('keys: the arrows step after a message is dropped, and after a click on the text', async () => {
  const reader = await visit('rpc/1-retry.html', 'add-twice');
  const drop = (await reader.find('.cl-message').first().getAttribute('data-offers')).match(/drop[^\]]*/)[0];
  for (const act of [() => reader.make(drop), () => reader.find('.lv-goal b').click()]) {
    await act();
    const before = await reader.now();
    await page.keyboard.press('ArrowRight');
    await reader.passes(before);
  }
});
await check('words: logs, arrows, owners and cut links are named, and links have a contrast of 3:1', async () => {
  const spoken = async (name, id) => (await visit(name, id)).root.ariaSnapshot();
  assert.match(await spoken('raft/figure-8.html', 'figure-8'), /S1 leader.*e2 committed/s);
  assert.match(await spoken('raft/2-replication.html', 'wrong-entry'), /entry 1 has term 1, last index 1/);
  assert.match(await spoken('message-log/4-epochs.html', 'truncated'), /entry 0 has epoch \d/);
  assert.match(await spoken('raft/2-replication.html', 'wrong-entry'), /S1, term 1, cut off from S2 and S3/);
  assert.match(await spoken('foundations/order.html', 'clocks'), /B1 2 \[1,1,0\], receives from A1/);
  const ring = await visit('hash-ring/README.html', 'hash-ring');
  await ring.key('End');
  assert.match(await ring.root.ariaSnapshot(), /keys: \w+ at web-\d/);
  assert.deepEqual(new Set(await ring.find('.cl-hash g > text').allTextContents()), new Set('123'));
  await accessible(page, ['light'], 'live-run');
  for (const theme of ['light', 'navy']) {
    const contrast = await page.evaluate((name) => {
      document.documentElement.classList.add(name);
      const { Color, getContrast } = window.axe.commons.color, style = getComputedStyle(document.body);
      return getContrast(...['--cl-floor', '--cl-wire'].map((one) => new Color().parseString(style.getPropertyValue(one))));
    }, theme);
    must(contrast >= 3, `${theme}: ${contrast}`);
  }
});

await page.setViewportSize(HALL);
// A picture of each kind, with the part that a step changes.
const PRESENTED = [
  ['raft/README.html', '#try-raft', '.lv-clock'],
  ['hash-ring/1-ring.html', '#try-ring', '.fg-says'],
  ['capstone/1-pay.html', 'trace-player', '.tp-when'],
  ['foundations/total-order.html', '#try-account', '.ls-verdict'],
];
async function present(selector) {
  await page.locator(`${selector} + .present button`).first().press('Enter');
  await page.waitForFunction(() => document.fullscreenElement && document.querySelector('.presented').style.cssText);
}
for (const [name, selector, part] of PRESENTED) {
  await check(`present: ${name} fills the screen, takes a clicker's keys, and ends at Escape`, async () => {
    await page.goto(site.url(name));
    const picture = page.locator(selector).first(), caption = picture.locator(part);
    await picture.scrollIntoViewIfNeeded();
    await caption.waitFor();
    await present(selector);
    const { x, y, width, height } = await picture.boundingBox();
    must(x > -1 && y > -1 && y + height <= HALL.height && width > 0.8 * HALL.width, `${width} × ${height} at ${x}, ${y}`);
    for (const key of ['PageDown', 'ArrowRight', 'PageUp']) {
      const before = await caption.textContent();
      await page.keyboard.press(key);
      await page.waitForFunction(([one, text]) => one.textContent !== text, [await caption.elementHandle(), before]);
    }
    await page.keyboard.press('Escape');
    await page.waitForFunction(() => !document.fullscreenElement && document.activeElement.textContent === 'Present');
  });
}
// Presses a key, and returns the HTML of `part` once it has changed.
async function changeBy(key, part) {
  const before = await part.innerHTML();
  await page.keyboard.press(key);
  await page.waitForFunction(([one, html]) => one.innerHTML !== html && !one.closest('[data-busy=true]'), [await part.elementHandle(), before]);
  return part.innerHTML();
}
async function leave() {
  await page.keyboard.press('Escape');
  await page.waitForFunction(() => !document.fullscreenElement && !document.querySelector('.presented'));
}
for (const [name, selector, part] of [...PRESENTED, ['consistency.html', '#try-history', '.lh-rows']]) {
  await check(`present: in ${name}, Home and End go to both ends, and a clicker steps from there`, async () => {
    await page.goto(site.url(name));
    const picture = page.locator(selector).first(), caption = picture.locator(part);
    await picture.scrollIntoViewIfNeeded();
    await caption.waitFor();
    await present(selector);
    // Now the picture isn't at its start, wherever it opens.
    for (const key of ['PageDown', 'PageDown']) await changeBy(key, caption);

    const start = await changeBy('Home', caption);
    const end = await changeBy('End', caption);
    assert.notEqual(await changeBy('PageUp', caption), start);
    assert.equal(await changeBy('Home', caption), start);
    assert.equal(await changeBy('End', caption), end);
    await leave();
  });
}
await check('present: Home rewinds a puzzle after "Show me", each time', async () => {
  const reader = await visit('rpc/1-retry.html', 'add-twice'), start = await reader.now();
  for (let times = 0; times < 2; times++) {
    await reader.press('Show me');
    await reader.passes(start);
    await present('#try-add-twice');
    await page.keyboard.press('Home');
    await reader.has(`[data-now="${start}"][data-playing=false]`);
    must(await reader.find('.lv-marks i').count(), 'the solution is gone');
    await leave();
  }
});
await check('present: Space and F5 start and pause the scan', async () => {
  await page.goto(site.url('cache/3-eviction.html#try-scan'));
  const button = page.locator('#try-scan .fg-controls button');
  await button.waitFor();
  await present('#try-scan');
  for (const key of [' ', 'F5']) {
    assert.equal(await changeBy(key, button), 'Pause');
    assert.equal(await changeBy(key, button), 'Start the scan');
  }
  await leave();
});
await check('present: a recorded run that is drawn after Present gets the same size as one that was ready', async () => {
  const late = await open('about:blank', { viewport: HALL });
  // A run isn't drawn until its font has loaded.
  await late.addInitScript(() => {
    const { promise, resolve } = Promise.withResolvers();
    document.fonts.load = () => promise;
    window.loadFont = resolve;
  });
  await late.goto(site.url('lock/bugs.html'));
  const player = late.locator('trace-player').first(), button = late.locator('trace-player + .present button').first();
  const size = async () => {
    await late.waitForFunction(() => document.fullscreenElement);
    // A resize observer reports after the next frame's callbacks.
    await late.evaluate(() => new Promise(requestAnimationFrame).then(() => new Promise(requestAnimationFrame)));
    return (await player.boundingBox()).width;
  };

  await button.press('Enter');
  const placeholder = await size();
  await late.evaluate(() => window.loadFont());
  await player.and(late.locator('[data-ready=yes]')).waitFor();
  const first = await size();

  await late.keyboard.press('Escape');
  await late.waitForFunction(() => !document.fullscreenElement);
  await button.press('Enter');
  const second = await size();
  must(first > placeholder && first > 0.95 * second, `${placeholder}, then ${first}, then ${second} px wide`);
  await done(late);
});
await check('present: a menu opens at its node, and Escape closes only the menu', async () => {
  const reader = await visit('raft/README.html', 'raft'), disc = reader.find('.cl-disc').nth(1);
  await present('#try-raft');
  await disc.click();
  const distance = (await reader.find('.cl-menu').boundingBox()).x - (await disc.boundingBox()).x;
  must(distance > 0 && distance < 150, `${distance} px away`);
  await page.keyboard.press('Escape');
  assert.deepEqual([await reader.find('.cl-menu').count(), await page.locator('.presented').count()], [0, 1]);
});
await finish();
