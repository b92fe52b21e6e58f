// The pages "Practice" and "Print an exam". The answers come from the solvers, which read the page.
import assert from 'node:assert/strict';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { THEMES, accessible, check, done, must, open, printedPages } from './harness.mjs';
import { KINDS, rightAnswers, solve } from './practice-solvers.mjs';

const SECRET = '<b>sésame</b> & 42';
const press = (page, name) => page.getByRole('button', { name, exact: true }).click();
const solved = async (kind, problem) => solve(kind, await problem.innerText(), await problem.locator('figure').innerHTML()).map(rightAnswers);

async function answer(page, question, text) {
  const form = page.locator('lab-practice form').nth(question);
  await form.getByRole('textbox').fill(text);
  await page.keyboard.press('Enter');
  return form.getByRole('status').textContent();
}

async function problems(url) {
  const page = await open(url, { viewport: { width: 320, height: 740 } }), problem = page.locator('lab-practice');
  const heading = (seed) => page.getByRole('heading', { name: new RegExp(`problem ${seed}$`) });
  const visit = async (kind, seed) => {
    await page.goto(`${url}#${kind}/${seed}`);
    await heading(seed).waitFor();
  };
  for (const [i, kind] of KINDS.entries()) {
    await check(`practice: ${kind} fits a phone, and accepts the right answers`, async () => {
      await visit(kind, 10 + i);
      for (const [question, [right]] of (await solved(kind, problem)).entries())
        must((await answer(page, question, right.toLowerCase())).includes('Right'), `${right} is refused`);
      must(await problem.locator('figure').evaluate((figure) => figure.scrollWidth <= figure.clientWidth), 'the figure is too wide');
      await accessible(page, [THEMES[i % 2], THEMES[2 + (i % 3)]], 'lab-practice');
    });
  }
  await check('practice: a wrong answer is explained, and markup stays text', async () => {
    await visit('clocks', 7);
    must((await answer(page, 0, '9 9 9')).includes('because'), 'no explanation');
    must((await answer(page, 0, '&lt')).includes(`"&lt" isn't a number`), 'the answer was read as HTML');
  });
  await check('practice: the problem and a draft survive a link to a heading, Back, a reload and a chapter', async () => {
    const field = problem.getByRole('textbox').first();
    const toChapters = async () => {
      await page.getByRole('link', { name: 'the matching chapter' }).click();
      await page.waitForFunction(() => location.hash === '#ring/42');
    };
    const trips = [
      [toChapters, () => page.evaluate(() => new Promise((resolve) => { addEventListener('popstate', () => resolve()); history.back(); }))],
      [toChapters, () => page.reload()],
      [() => page.getByRole('link', { name: 'Hash ring, stage 1' }).click(), () => page.waitForURL(/1-ring/), () => page.goBack()],
    ];
    await visit('ring', 42);
    for (const [i, steps] of trips.entries()) {
      await field.fill(`draft ${i}`);
      for (const step of steps) await step();
      await heading(42).waitFor();
      assert.equal(await field.inputValue(), `draft ${i}`);
    }

    await visit('ring', 43);
    assert.equal(await field.inputValue(), '');
  });
  await check('practice: a new problem has an address, and a wrong address is reported', async () => {
    await page.getByLabel('Kind of problem').selectOption('ring');
    await press(page, 'New problem');
    const seed = await page.evaluate(() => location.hash.match(/^#ring\/(\d+)$/)[1]);
    await heading(seed).waitFor();
    const before = await problem.innerText();
    await page.reload();
    await heading(seed).waitFor();
    must((await problem.innerText()) === before, 'the address gives another problem');
    await page.goto(`${url}#ring/%`);
    await page.getByText('This URL should end in').waitFor();
  });
  await done(page);
}

async function exam(url) {
  const page = await open(url, { colorScheme: 'dark' });
  const show = async (secret, variants, button) => {
    await page.getByLabel('Secret').fill(secret);
    await page.keyboard.press('Enter');
    await page.getByLabel('Variants').fill(variants);
    await press(page, button);
    return page.locator('lab-exam [role=alert]').textContent();
  };
  await check('exam: the key solves the sheets, also on a later visit', async () => {
    await show(SECRET, '2', 'Show the sheets');
    const sheet = page.locator('.lp-sheet').nth(1), name = await sheet.locator('small').first().textContent(), answers = [];
    for (const [i, kind] of KINDS.entries()) answers.push(...(await solved(kind, sheet.locator('section').nth(i))));
    await page.reload();
    await show(` ${SECRET.normalize('NFD')} `, '3', 'Show the key');
    const key = await page.locator('.lp-key', { hasText: name }).locator('span').allTextContents();
    must(key.map((text) => text.slice(3).trim()).join(';') === answers.map((all) => all.join(' or ')).join(';'), `the key says ${key}`);
    await accessible(page, ['light', 'navy'], 'lab-exam');
  });
  await check('exam: only the sheets are printed, in black, and nothing holds the secret', async () => {
    await show(SECRET, '1', 'Show the sheets');
    await page.emulateMedia({ media: 'print' });
    const sheet = page.locator('.lp-sheet');
    must((await page.locator('body').innerText()).trim() === (await sheet.innerText()).trim(), 'more than the sheet is printed');
    must(!(await page.getByLabel('Secret').isVisible()), 'the secret is printed');
    must((await sheet.evaluate((one) => getComputedStyle(one).color)) === 'rgb(0, 0, 0)', 'the dark theme is printed');
    const stored = await page.evaluate(() => JSON.stringify([localStorage, sessionStorage]));
    must(page.url() === url && !(stored + (await page.content())).includes('sésame'), 'the secret has left its field');
  });
  await page.emulateMedia({ media: null });
  await check('exam: sheets and key have the same points and rule, and each printed page has a name line', async () => {
    for (const button of ['Show the key', 'Show the sheets']) {
      await show(SECRET, '2', button);
      must(/42 points.*A right answer earns 2 points. A list earns 1 point/s.test(await page.locator('.lp-paper').innerText()), button);
    }
    // Without the first kinds, the tallest problems share the page that has the instructions.
    for (const dropped of [[], ['Vector clocks', 'Order a history', 'Keys on a ring'], ['Fenced writes']]) {
      for (const kind of dropped) await page.getByRole('checkbox', { name: kind }).uncheck();
      for (const isLarge of [false, true]) {
        await page.getByLabel('Large print').setChecked(isLarge);
        await press(page, 'Show the sheets');
        const names = await page.getByText('Name:').count();
        for (const format of ['A4', 'Letter']) must((await printedPages(page, format)) === names, `a page has no name: ${format}, large ${isLarge}, without ${dropped}`);
      }
    }
  });
  await check('exam: a wrong setting is named, and leaves nothing to print', async () => {
    must((await show('exam', '2', 'Show the key')).includes('12 characters'), 'a short secret passes');
    for (const count of ['', '0', '101', '2.5', 'two']) must((await show(SECRET, count, 'Show the key')).includes('1 to 100'), `"${count}" passes`);
    for (const box of await page.locator('lab-exam').getByRole('checkbox').all()) await box.uncheck();
    must((await show(SECRET, '2', 'Show the key')).includes('at least one kind'), 'an empty exam passes');
    must((await page.locator('.lp-paper > *').count()) === 0, 'an earlier exam is still shown');
  });
  await done(page);
}

export async function practice(book) {
  const pageOf = (name) => pathToFileURL(path.resolve(book, name)).href;
  await problems(pageOf('practice.html'));
  await exam(pageOf('exam.html'));
  await check('exam: it works on a site without HTTPS, whose other pages do not load it', async () => {
    const blank = await open('about:blank', { offline: true }), page = await blank.context().newPage(), asked = [];
    // Each request is answered from the book's folder, and none reaches the network.
    await page.route('**', (route) => {
      asked.push(new URL(route.request().url()).pathname.replace('/course/', ''));
      return route.fulfill({ path: path.join(book, asked.at(-1)) });
    });
    await page.goto('http://book.invalid/course/glossary.html');
    must(!asked.some((name) => name.startsWith('assets/practice')), 'the glossary loads the problems');
    await page.goto('http://book.invalid/course/exam.html');
    must(!(await page.evaluate(() => isSecureContext)), 'the context is secure');
    await press(page, 'Generate one');
    await press(page, 'Show the sheets');
    must((await page.locator('.lp-sheet').count()) === 4, 'no sheets');
    await done(page);
  });
}
