// One browser, one list of checks: what the checks of the book and of the workbook share.
import { createRequire } from 'node:module';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { chromium } from 'playwright-core';

export const THEMES = ['light', 'rust', 'coal', 'navy', 'ayu'];
const WCAG = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22a', 'wcag22aa'];
const FLAGS = ['--headless', '--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync'];
const profile = fs.mkdtempSync(path.join(os.tmpdir(), 'lab-book-check-'));
const browser = await chromium.launchPersistentContext(profile, { executablePath: process.env.CHROMIUM || '/usr/bin/chromium', args: FLAGS, headless: true });
const complaints = [], strangers = [];
// What a theme can change: colours, and nothing else.
const OF_COLOURS = ['color-contrast', 'link-in-text-block'];
const axe = fs.readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
let passed = 0, failed = 0;

export async function check(name, work) {
  try {
    await work();
    passed += 1;
    console.log(`ok      ${name}`);
  } catch (error) {
    failed += 1;
    console.log(`FAILED  ${name}\n        ${String(error.message || error).split('\n').slice(0, 12).join('\n        ')}`);
  }
}

export function must(truth, message) {
  if (!truth) throw new Error(message);
}

// A page of its own context, so that themes, media and scripts do not leak from one check to the next.
export async function open(url, options = {}) {
  const context = await browser.browser().newContext({ viewport: { width: 1180, height: 900 }, ...options });
  // The largest pages take long on a busy machine; how long is no question here.
  context.setDefaultTimeout(300_000);
  const page = await context.newPage();
  page.on('console', (message) => message.type() === 'error' && complaints.push(`${url}: ${message.text()}`));
  page.on('pageerror', (error) => complaints.push(`${url}: ${error.message}`));
  page.on('request', (request) => {
    const to = new URL(request.url());
    const home = ['file:', 'data:', 'blob:'].includes(to.protocol) || ['127.0.0.1', 'localhost'].includes(to.hostname);
    if (!home) strangers.push(`${url} asks ${request.url()}`);
  });
  await page.goto(url);
  if (options.javaScriptEnabled !== false) await drawn(page);
  return page;
}

// The runs in sight and a little below are drawn by themselves, the others when a reader comes near.
const drawn = (page) => page.waitForFunction(() => [...document.querySelectorAll('trace-player')].every((one) => ['yes', 'list'].includes(one.dataset.ready) || !one.checkVisibility() || one.getBoundingClientRect().top > innerHeight + 1400));

export const done = (page) => page.context().close();

export async function printedPages(page, format) {
  const pdf = await page.pdf({ format, margin: { top: '12mm', bottom: '12mm', left: '12mm', right: '12mm' } });
  return pdf.toString('latin1').match(/\/Type \/Page\b/g).length;
}

// Reports what axe finds against WCAG 2.2 A and AA: all of it in the first theme, what depends on colours in the others.
// `within` is a selector for the part of the page to check.
export async function accessible(page, themes, within = 'html') {
  // A page's policy may forbid a style element.
  await page.evaluate(async () => document.adoptedStyleSheets.push(await new CSSStyleSheet().replace('*, *::before { transition: none !important; animation: none !important }')));
  await page.evaluate(axe);
  for (const theme of themes) {
    const found = await page.evaluate(async ([wanted, all, part, runOnly]) => {
      document.documentElement.classList.remove(...all);
      document.documentElement.classList.add(wanted);
      // As mdBook does when the theme is chosen.
      const sheet = (name, on) => document.querySelectorAll(`#mdbook-${name}-css`).forEach((link) => { link.disabled = !on; });
      sheet('ayu-highlight', wanted === 'ayu');
      sheet('tomorrow-night', wanted === 'coal' || wanted === 'navy');
      sheet('highlight', wanted === 'light' || wanted === 'rust');
      const report = await axe.run(part, { runOnly, resultTypes: ['violations'], preload: false });
      return report.violations.flatMap((rule) => rule.nodes.map((node) => `${rule.id}: ${node.html.slice(0, 110)} ${JSON.stringify(node.any[0]?.data ?? '').slice(0, 160)}`));
    }, [theme, THEMES, within, theme === themes[0] ? { type: 'tag', values: WCAG } : { type: 'rule', values: OF_COLOURS }]);
    must(!found.length, `${theme}:\n${found.join('\n')}`);
  }
}

// The two checks that every page takes part in, and the exit code.
export async function finish() {
  await check('no page asks another host', async () => must(!strangers.length, strangers.join('\n')));
  await check('no page complains on the console', async () => must(!complaints.length, complaints.join('\n')));
  await browser.close();
  fs.rmSync(profile, { recursive: true, force: true });
  console.log(`${passed} passed, ${failed} failed`);
  process.exit(failed ? 1 : 0);
}
