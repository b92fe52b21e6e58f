// Starts `cargo lab shop`, and uses its page as a buyer would.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import readline from 'node:readline';
import { parseArgs } from 'node:util';
import { must } from './harness.mjs';
import { state } from './panel.mjs';
import { until } from './programs.mjs';

/** @typedef {import('playwright-core').Page} Page */
/** @typedef {Awaited<ReturnType<typeof start>>} Shop */

export const { values: options } = parseArgs({ options: { program: { type: 'string' }, pictures: { type: 'string' } } });

/**
 * The shop gets a process group of its own, as in a terminal, and an empty temporary folder.
 * @param {...string} words
 */
export async function start(...words) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'shop-check-'));
  const env = { ...process.env, TMPDIR: folder };
  const child = spawn(options.program, ['shop', '--port', '0', ...words], { detached: true, stdio: ['ignore', 'pipe', 'inherit'], env });
  const ended = once(child, 'exit');
  process.on('exit', () => child.kill('SIGKILL'));

  let output = '';
  await new Promise((resolve) => {
    readline.createInterface({ input: child.stdout }).on('close', resolve).on('line', (line) => {
      output += `${line}\n`;
      if (line.includes('Ctrl-C')) resolve();
    });
  });
  const url = /http:\S+/.exec(output)?.[0];
  must(url, `the shop has not started: ${output}`);
  return { child, folder, ended, url };
}

/** @param {Page} page @param {number} seat */
export const choose = (page, seat) => page.locator('#seats input').nth(seat).check();

/**
 * Orders the chosen seat with the keyboard, and waits until the server has taken the order.
 * @param {Page} page
 */
export async function submit(page) {
  await page.locator('#buy[aria-disabled="false"]').waitFor();
  await Promise.all([page.waitForResponse('**/api/buy'), page.locator('#buyer').press('Enter')]);
}

/**
 * Waits for the outcome of the latest order, and returns what the page says about it.
 * @param {Shop} shop @param {Page} page
 */
export async function outcomeText(shop, page) {
  let text = '';
  await until('the page shows the outcome', async () => {
    const { outcome, ticket } = (await state(shop)).orders.at(-1);
    const seat = await page.locator('#seats span').nth(ticket.seat).textContent();
    [text = ''] = await page.locator(`#bought p:last-child[data-outcome="${outcome.kind}"]`).allTextContents();
    return outcome.kind !== 'sending' && text.includes(outcome.kind === 'unsent' ? 'nothing was ordered' : `${seat} for`);
  });
  return text;
}

/** @param {Shop} shop @param {Page} page */
export async function order(shop, page) {
  await submit(page);
  return outcomeText(shop, page);
}

let nextSeat = 0;
/** Returns a seat that these checks haven't asked for yet. */
export const freshSeat = () => nextSeat++ % 120;

/**
 * On a busy machine the shop may answer "unknown", which is its right. This buyer then takes the next seat.
 * @param {Shop} shop @param {Page} page
 */
export async function buy(shop, page) {
  let text = '';
  await until('a seat is sold', async () => {
    await choose(page, freshSeat());
    text = await order(shop, page);
    return /^shop-\d sold /.test(text);
  });
  return text;
}

/** @param {Page} page */
export const startSale = (page) => Promise.all([page.waitForResponse('**/api/sale'), page.locator('#sale[aria-disabled="false"]').click()]);

/** @param {Shop} shop */
export const saleEnds = (shop) => until('the sale is over', async () => !(await state(shop)).selling);
