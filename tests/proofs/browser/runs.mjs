// Long runs of the real book in the player, and the book's table of contents.
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { emptyPage, figuresOf, geometry, show } from './geometry.mjs';
import { THEMES, accessible, check, done, must, open } from './harness.mjs';
import { serve } from './live/site.mjs';

async function showing(book, name) {
  const page = await emptyPage(book);
  await show(page, figuresOf(book).get(name));
  return page;
}

// Runs in the page: each text that the cards of a run show at some event, and each change that its list names.
async function stateTexts([html, module]) {
  const figure = new DOMParser().parseFromString(html, 'text/html'), root = document.createElement('div');
  const trace = JSON.parse(figure.querySelector('script').textContent), cards = await (await import(module)).cardsOf(trace.lab);
  const texts = new Set([...figure.querySelectorAll('.trace-change')].map((one) => one.textContent));
  trace.events.forEach((event, i) => {
    if (!event.s) return;
    if (!cards) throw new Error(`${trace.lab} has no drawing for the state of its nodes`);
    cards(root, trace, i);
    for (const card of root.querySelectorAll('.cl-card')) texts.add(card.textContent);
  });
  return [...texts];
}

// Runs in the page: the sentences of a run as the player words them. Drawing every run would take minutes.
function sentences(html) {
  /* global TraceLabs */
  const figure = new DOMParser().parseFromString(html, 'text/html'), { lab } = JSON.parse(figure.querySelector('script').textContent);
  return [...figure.querySelectorAll('.trace-text, .trace-violation')].map((one) => TraceLabs.withoutRecords(lab, one.textContent));
}

// A field in braces, a piece of JSON, or a path into it. A set such as {S1, S2} is no record.
const RECORD = /\{ ?"?[a-z]\w*"?:|\w:[{[]|,\w+:\S|\}\}|\]\]|[a-z]\.\d+\.[a-z]/i;
// Braces, a record in brackets, an empty field, or a value that a drawing did not expect.
const DUMP = /[{}]|\([^()]* · [^()]*\)|· +·|undefined|NaN|null|\[object/;

async function cardsOfRuns(book) {
  const site = await serve(book), figures = figuresOf(book), page = await open(site.url('lock/when-not.html'));
  await check(`player: none of ${figures.size} runs shows a node's state or a message as a dump, at any event`, async () => {
    const dumps = [];
    for (const [name, html] of figures) {
      const texts = await page.evaluate(stateTexts, [html, site.url('assets/live/recorded.js')]);
      const dump = texts.find((text) => DUMP.test(text)) ?? (await page.evaluate(sentences, html)).find((text) => RECORD.test(text));
      if (dump) dumps.push(`${name}: ${dump}`);
    }
    must(!dumps.length, `${dumps.length} do:\n${dumps.join('\n')}`);
  });
  await check('player: the diagram, the list and the verdict put a record into words', async () => {
    for (const [name, words] of [['capstone/sell-corrected', 'swap order/ann-1: ann buys hamlet seat 0'], ['capstone/publish-draft', 'the ticket of order ann-1'], ['rpc/a1-bug', 'Request · id 1.1 · amount 1']]) {
      await show(page, figures.get(name));
      const texts = await page.locator('.tp-labels text, .trace-text, .tp-broken').allTextContents();
      must(texts.join().includes(words) && !texts.some((text) => RECORD.test(text)), texts.join('\n'));
    }
  });
  await check('player: so does a verdict in the whole book for printing', async () => {
    const paper = await emptyPage(book), raw = [...figures.values()].filter((html) => /trace-violation.*\{ ?\w+:/.test(html));
    await paper.evaluate(() => (document.head.id = 'whole-book'));
    await show(paper, raw.join(''));
    const texts = await paper.locator('.trace-violation').allTextContents();
    must(texts.length > 0 && !texts.some((text) => RECORD.test(text)), texts.join('\n'));
    await done(paper);
  });
  await check('player: a verdict shows a quoted name as code', async () => {
    await show(page, figures.get('lock/d4-bug'));
    const verdicts = await page.locator('.tp-broken, .trace-violation').allTextContents();
    must(!verdicts.join().includes('`'), verdicts.join('\n'));
    must((await page.locator('.tp-broken code').allTextContents()).includes('job'), 'the name is not code');
  });
  await check('player: the nodes are the cards of the live picture, and their fields show only on request', async () => {
    for (const name of ['raft/g14a-bug', 'lock/d4-bug', 'two-phase-commit/blocked']) {
      await show(page, figures.get(name));
      must((await page.locator('.cl-card:visible').count()) > 2 && !(await page.locator('.tp-nodes').isVisible()), `${name} has no cards`);
      await accessible(page, [THEMES[3], THEMES[0]], '.tp-cards');
    }
    await page.getByRole('button', { name: 'Show all fields' }).click();
    const fields = await page.locator('.tp-nodes').innerText();
    must(fields.includes('\nbalance: ') && !DUMP.test(fields), fields);
  });
  await done(page);
}

export async function longRuns(book) {
  await geometry(book);
  await cardsOfRuns(book);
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
      must(!/vote (granted|refused)/.test(text), `the ${where} has other words`);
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
