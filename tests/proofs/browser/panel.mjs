// What the checks of the shop's page and of the bank's page share.
import assert from 'node:assert/strict';
import { open } from './harness.mjs';
import { request } from './programs.mjs';

/** @typedef {import('playwright-core').Page} Page */

/** What the browser logs when a request finds its server stopped, or about to stop. */
const SERVER_STOPPED = /^Failed to load resource: .*(net::ERR_|status of 503)/;

/** @param {{ url: string }} server */
export const state = async ({ url }) => JSON.parse((await request(`${url}api/state`)).text);

/**
 * Presses a button on a process's card, and waits until the card shows the state `then`.
 * @param {Page} page @param {string} action @param {string} name @param {string} then
 */
export async function press(page, action, name, then) {
  await page.getByRole('button', { name: `${action} ${name}`, exact: true }).click();
  await page.locator(`[data-name="${name}"][data-state="${then}"]`).waitFor();
}

/**
 * Opens a page whose server is going to stop. The browser logs each request that fails, which `open` would count against the
 * page. `errors` collects everything else.
 * @param {string} url @param {import('playwright-core').BrowserContextOptions} options
 */
export async function openAcrossRestarts(url, options) {
  const watched = await open(url, options);
  const page = await watched.context().newPage();
  await watched.close();

  /** @type {string[]} */
  const errors = [];
  page.on('pageerror', (error) => errors.push(error.message));
  page.on('console', (message) => {
    if (message.type() === 'error' && !SERVER_STOPPED.test(message.text())) errors.push(message.text());
  });
  await page.goto(url);
  return { page, errors };
}

/** @param {Page} page @param {number} processes */
export async function assertStopped(page, processes) {
  await page.locator('#alerts', { hasText: 'stopped. Start' }).waitFor();
  assert.deepEqual(await page.locator('.process .state').allTextContents(), Array(processes).fill('stopped'));
  assert.equal(await page.locator('.leads, .leader').count(), 0, 'a leader is marked');
  assert.equal(await page.locator('[data-verdict="kept"], [data-verdict="late"]').count(), 0, 'a check has a tick');
}
