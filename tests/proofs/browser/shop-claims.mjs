// The page of `cargo lab shop` only says what's true of the current run.   node shop-claims.mjs --program PATH
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { check, done, finish } from './harness.mjs';
import { assertStopped, openAcrossRestarts, press, state } from './panel.mjs';
import { request, until } from './programs.mjs';
import { buy, choose, freshSeat, order, outcomeText, saleEnds, start, startSale, submit } from './shop-driver.mjs';

const SHOPS = ['shop-1', 'shop-2'];
const STORES = ['store', 'store-2', 'store-3'];

let shop = await start('--solution');
const { page, errors } = await openAcrossRestarts(shop.url, { viewport: { width: 1280, height: 800 } });

/** @type {(selector: string, hasText: string | RegExp) => Promise<void>} */
const shows = (selector, hasText) => page.locator(selector, { hasText }).waitFor();

/** @param {string} action @param {string[]} names @param {string} then */
async function pressEach(action, names, then) {
  for (const name of names) await press(page, action, name, then);
}

/** Does what a card's button does, without waiting for the page. @param {string} action @param {string} name */
async function act(action, name) {
  assert.equal((await request(`${shop.url}api/act`, { method: 'POST', body: { name, action } })).text, '{}');
}

async function countOrders() {
  const { tally } = await state(shop);
  return tally.done + tally.failed + tally.open;
}

const idle = () => until('the shop is idle', async () => {
  const { settled, error } = (await state(shop)).findings;
  return settled && !error;
});

/** Presses Retry until the seat's order has a final outcome, and returns that outcome's kind. @param {number} seat */
async function retry(seat) {
  await choose(page, seat);
  let kind = '';
  await until('the order has a final outcome', async () => {
    ({ kind } = (await state(shop)).orders.findLast(({ ticket }) => ticket.seat === seat).outcome);
    if (kind === 'open') await page.locator('#buyer').press('Enter');
    return !['open', 'sending'].includes(kind);
  });
  return kind;
}

async function stop() {
  process.kill(-shop.child.pid, 'SIGINT');
  await shop.ended;
  fs.rmSync(shop.folder, { recursive: true });
}

/**
 * Runs a flash sale, checks that the page accounts for all its buyers, and returns how much each count grew.
 * @param {string} show @param {() => Promise<void>} [meanwhile]
 */
async function runSale(show, meanwhile) {
  const { tally: before } = await state(shop);
  await page.getByLabel(show).check();
  await startSale(page);
  await meanwhile?.();
  await saleEnds(shop);

  const { tally: after } = await state(shop);
  const names = ['done', 'failed', 'open', 'left'];
  await until('the page shows the counts', async () => {
    const shown = await page.locator('#tally dd').allTextContents();
    return names.every((name, index) => Number(shown[index]) === after[name]);
  });

  const grew = Object.fromEntries(names.map((name) => [name, after[name] - before[name]]));
  console.log(`        ${show}: ${JSON.stringify(grew)}`);
  assert.equal(grew.done + grew.failed + grew.open + grew.left, 200);
  return grew;
}

await check('without faults, a flash sale sells most of the seats, and the revenue matches the map', async () => {
  const { done: confirmed } = await runSale('Aida');
  // 200 random choices cover about 97 of the 120 seats.
  assert.ok(confirmed > 60, `only ${confirmed} orders were confirmed`);
  await until('the revenue matches the map', async () => {
    const sold = await page.locator('input[data-seat="sold"]').count();
    return sold >= confirmed && (await page.locator('#money').textContent()).includes(`revenue was ${sold * 60} coins`);
  });
});

await check('a sale accounts for its buyers when the ledger is down from the start', async () => {
  await press(page, 'Kill', 'ledger', 'killed');
  const { left } = await runSale('Carmen');
  await press(page, 'Restart', 'ledger', 'running');
  assert.equal(left, 200);
});

await check('the next sale accounts for its buyers when the ledger is killed in the middle', async () => {
  const { tally: before } = await state(shop);
  const { left } = await runSale('Faust', async () => {
    await until('a seat is sold', async () => (await state(shop)).tally.done > before.done);
    await press(page, 'Kill', 'ledger', 'killed');
  });
  await press(page, 'Restart', 'ledger', 'running');
  assert.ok(left > 0, 'everyone got a wallet');
});

let coins = 10_000;
// Paused shops may still complete the order when they resume. Without `balance`, only a retry can.
for (const [fault, names, faulty, repair] of [['Pause', SHOPS, 'paused', 'Resume'], ['Kill', ['balance'], 'killed', 'Restart']]) {
  await check(`after an unknown outcome (${names} ${faulty}), the button repeats the order, even after a reload`, async () => {
    const before = await countOrders();
    const seat = freshSeat();
    await page.getByLabel('Hamlet').check();
    await pressEach(fault, names, faulty);
    await choose(page, seat);
    assert.match(await order(shop, page), /Ada's order of A\d for Hamlet is not known/);

    await page.reload();
    await choose(page, seat);
    await shows('#buy', 'Retry');
    assert.match(await order(shop, page), /is not known/);
    await pressEach(repair, names, 'running');
    // On a slow machine, the sweeper may cancel the order.
    const hasSeat = (await retry(seat)) !== 'rejected';
    assert.equal(await countOrders(), before + 1);
    assert.match(await outcomeText(shop, page), hasSeat ? /sold .*to Ada\.$/ : /rejected/);

    coins -= hasSeat ? 30 : 0;
    await idle();
    await shows('#money', `Ada's wallet had ${coins} coins`);
    await page.locator(`#seats input:checked[data-seat="${hasSeat ? 'yours' : 'free'}"]`).waitFor();
  });
}

await check('the advice about the store says how many members it needs, and what to press', async () => {
  await pressEach('Kill', STORES, 'killed');
  await shows('#leader', 'Do two of these: restart store, restart store-2, restart store-3.');
  await pressEach('Restart', STORES, 'running');
  await pressEach('Pause', ['store', 'store-2'], 'paused');
  await shows('#leader', 'Do one of these: resume store, resume store-2.');
  await press(page, 'Resume', 'store', 'running');
  await shows('#leader', 'Resume store-2, and it catches up.');
  await press(page, 'Resume', 'store-2', 'running');
});

for (const [fault, bank, faulty, repair] of [['Kill', 'bank-buyers', 'killed', 'Restart'], ['Pause', 'bank-shop', 'paused', 'Resume']]) {
  await check(`while ${bank} is ${faulty}, the ticks are gone, and a note in view names that bank`, async () => {
    await page.locator('[data-verdict="kept"]').first().waitFor();
    await press(page, fault, bank, faulty);
    await shows('#audit', `out of date, because the ledger or one of its banks does not answer. Not running: ${bank} (${faulty}).`);
    assert.equal(await page.locator('[data-verdict="kept"]').count(), 0);
    assert.ok(await page.locator('#audit').evaluate((note) => note.getBoundingClientRect().bottom + scrollY <= innerHeight));
    await press(page, repair, bank, 'running');
    await page.locator('[data-verdict="stale"]').first().waitFor({ state: 'detached' });
  });
}

await check('a buyer without a wallet learns which process is down, and can order once it is back', async () => {
  await page.getByLabel('Your name').fill('Cy');
  await press(page, 'Kill', 'bank-buyers', 'killed');
  await choose(page, freshSeat());
  assert.match(await order(shop, page), /Cy's wallet, so nothing was ordered\. Not running: bank-buyers \(killed\)\.$/);
  await press(page, 'Restart', 'bank-buyers', 'running');
  assert.match(await buy(shop, page), /to Cy\.$/);
});

await check('after Ctrl-C, nothing is shown as running', async () => {
  await stop();
  await assertStopped(page, 13);
});

shop = await start('--solution', '--stages', '2', '--port', new URL(shop.url).port);

await check('a tab that stays open across a restart shows nothing from the last run', async () => {
  await page.locator('[data-state="running"]').nth(12).waitFor();
  await shows('#seats-note', /^0 of 120 seats are sold/);
  assert.equal(await page.locator('#bought').textContent(), '');
  assert.deepEqual(await page.locator('#tally dd').allTextContents(), ['0', '0', '0', '0', '0']);
  assert.equal(await page.locator('#promises-title').textContent(), 'Invariants');
});

await check('before stage 3, the checks that are off say so', async () => {
  await shows('#promises', 'This check starts after stage 5.');
  const stages = (await page.locator('[data-verdict="off"] p').allTextContents()).map((text) => /\d/.exec(text)[0]);
  assert.deepEqual(stages, ['3', '4', '4', '5']);
});

/** Tries to cut the store off between an order's hold and its payment, so that the order pays but can't record its sale. */
async function interruptOrder() {
  const seat = freshSeat();
  const isSending = async () => (await state(shop)).orders.at(-1).outcome.kind === 'sending';
  const isHeld = async () => JSON.parse((await request(`${shop.url}api/seats/hamlet`)).text).seats?.[seat].state === 'held';
  await choose(page, seat);
  await act('pause', 'ledger');
  await submit(page);
  await until('the seat is held, or the buyer has given up', async () => (await isHeld()) || !(await isSending()));

  for (const name of ['store', 'store-2']) await act('pause', name);
  await act('resume', 'ledger');
  await until('the buyer has given up', async () => !(await isSending()));
  for (const name of ['store', 'store-2']) await act('resume', name);
}

const PAID_SEAT = 'every charge for a seat eventually has its sale';
const HOLDS_END = 'no seat is held';
for (const time of ['first', 'second']) {
  await check(`before stage 3, a charge without a seat is overdue until a retry completes it (${time} time)`, async () => {
    // The buyer needs a wallet before the ledger is paused.
    await buy(shop, page);
    await until('an order has paid for nothing', async () => {
      await interruptOrder();
      await idle();
      return (await state(shop)).findings.promises.some((one) => one.sentence.includes(PAID_SEAT) && one.verdict === 'overdue');
    });
    for (const sentence of [PAID_SEAT, HOLDS_END]) await shows('[data-verdict="overdue"]', new RegExp(`${sentence}.*Until you finish stage 3`));

    // By the time the page counts this sale, it has checked a shop that isn't idle.
    const { revenue } = (await state(shop)).findings;
    await press(page, 'Pause', 'cache', 'paused');
    await buy(shop, page);
    await until('the sale is counted', async () => (await state(shop)).findings.revenue > revenue);
    await shows('[data-verdict="overdue"]', new RegExp(`${PAID_SEAT}.*when the shop was last idle`));
    await press(page, 'Resume', 'cache', 'running');

    const open = (await state(shop)).orders.filter(({ outcome }) => outcome.kind === 'open');
    for (const { ticket } of open) assert.notEqual(await retry(ticket.seat), 'rejected');
    for (const sentence of [PAID_SEAT, HOLDS_END]) await shows('[data-verdict="kept"]', sentence);
  });
}

await check('after the second Ctrl-C, nothing is shown as running either, and the page has had no errors', async () => {
  await stop();
  await assertStopped(page, 13);
  assert.deepEqual(errors, []);
});

await done(page);
await finish();
