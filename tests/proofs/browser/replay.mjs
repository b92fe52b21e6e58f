// The replay page on a learner's wrong Trip Desk, with the real runner: `explore.sh` starts this.
//
//   node replay.mjs --url ADDRESS --copy WORKBOOK
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { THEMES, accessible, check, done, finish, must, open } from './harness.mjs';
import { option } from './learner.mjs';

const url = option('--url'), copy = option('--copy');
const TEST = 'trip_desk_works_with_a_lossy_network', MARKUP = '<img src=x onerror=alert(1)>';
const lab = (...words) => spawnSync(process.env.LAB_RUNNER, words, { cwd: copy, encoding: 'utf8' });
const file = path.join(copy, 'labs/challenges/src/trip_desk.rs');
const save = (text) => fs.writeFileSync(file, text);
const right = fs.readFileSync(path.join(copy, 'tests/proofs/labs/challenges/foreign/trip_desk.rs'), 'utf8');
const onUnknown = (code) => right.replace('Status::Unknown => cx.send(from, Msg::Hold(order)),', code);
const says = (ran, code, ...texts) => must(ran.status === code && texts.every((it) => ran.stdout.includes(it)), `${ran.status}: ${ran.stdout.slice(-900)}${ran.stderr}`);

await check('an endless loop names its node, its handler and its event', () => {
  for (const body of ['println!("asking the others");', 'cx.send(from, Msg::Hold(order));']) {
    save(onUnknown(`Status::Unknown => loop { ${body} },`));
    const ran = lab('test', 'challenges', '5', TEST);
    says(ran, 1, 'RESOURCE', '`on_message` of desk, with Reply(');
    must(ran.stdout.split('\n').length < 24, ran.stdout);
  }
});

// `Unknown` counts as cancelled.
save(onUnknown(`Status::Unknown if { println!("${MARKUP}"); false } => {}`));
let text = '';
await check('the report has no fault code, and only the failing run has printed', () => {
  const ran = lab('test', 'challenges', '5', TEST);
  says(ran, 1, 'AllOrNothing', 'Look at', MARKUP);
  must(!/--keep|skip:/.test(ran.stdout) && ran.stdout.split(MARKUP).length <= 4, ran.stdout);
  text = lab('replay').stdout;
});

const page = await open(new URL('replay.html', url).href, { viewport: { width: 1366, height: 768 } });
const shows = (part, words) => page.locator(`.rp-${part}`).getByText(words).first().waitFor();
const press = (name) => page.getByRole('button', { name }).first().click();
const rows = page.locator('.rp-row[data-step]');
await page.locator('lab-replay[data-ready]').waitFor();

await check('the page has the steps of the terminal, and printed text stays text', async () => {
  const numbers = await rows.evaluateAll((all) => all.map((it) => it.dataset.step));
  must(numbers.join() === [...text.matchAll(/^ {2}#(\d+)/gm)].map((it) => it[1]).join(), numbers.join());
  await shows('steps', MARKUP);
  must(!(await page.locator('lab-replay img').count()), 'the text has become an element');
});
await check('the page opens with the steps to look at, and each leads to its row', async () => {
  const buttons = page.locator('.rp-look button');
  const numbers = await buttons.evaluateAll((all) => all.map((it) => it.dataset.step));
  must(numbers.join() === [...text.matchAll(/^ {4}#(\d+) {2}/gm)].map((it) => it[1]).join(), numbers.join());
  await buttons.last().click();
  await page.locator(`.rp-row[data-step="${numbers.at(-1)}"][aria-current=true]`).waitFor();
});
await check('a step shows its changes, its line and its past, and a key leads to its sender', async () => {
  const row = rows.filter({ hasText: 'answers Refused' }).last();
  await row.click();
  await shows('state', 'Cancelling');
  // "Look at" cites this step for the field that it sets, so that line comes up first.
  await shows('here', 'self.trips.insert(');
  await page.locator('.rp-step li', { hasText: 'answers Refused' }).getByRole('button').click();
  await shows('here', 'cx.ret(');
  const past = await page.locator('.rp-past').count();
  must(past > 2 && past < (await rows.count()), `${past} steps before it`);
  // The arrow keys only work in the list of steps, and the button took the focus from there.
  await row.click();
  await page.keyboard.press('ArrowLeft');
  await shows('step', /sends Reply.*SoldOut/);
  await accessible(page, THEMES, 'lab-replay');
});
await check('the filter keeps the steps that name a value', async () => {
  await page.getByRole('searchbox', { name: 'Only' }).fill('Unknown');
  await page.waitForFunction(() => document.querySelectorAll('.rp-row[data-step]').length === 2);
  await page.getByRole('searchbox', { name: 'Only' }).fill('');
});
await check('without its fault the run passes, and the page marks where the two part', async () => {
  await press('Switch off fault 1');
  await shows('holds', 'This run passes');
  await shows('title', "without the original run's fault 1");
  await shows('parting', 'The two runs diverge here');
  must(await page.getByLabel('Name of the test').isHidden(), 'a run that passes can be kept');
  await press('Back to the failure');
  await shows('broken', 'AllOrNothing');
});
await check('after a save, the page says that the fault is no longer switched off', async () => {
  const wrong = fs.readFileSync(file, 'utf8');
  await press('Switch off fault 1');
  await shows('title', "without the original run's fault 1");
  save(`${wrong}// A comment.\n`);
  await shows('status', 'With your new code and no fault switched off, the test fails.');
  await shows('broken', 'AllOrNothing');
  await page.locator('lab-replay:not([aria-busy])').waitFor();
});
await check('a reader takes over, loses a message, and takes that back', async () => {
  await rows.filter({ hasText: 'asks desk' }).last().click();
  await press('Take over here');
  await page.locator('.rp-offers').getByRole('button', { name: 'lose' }).first().click();
  await shows('steps', '(lost)');
  must(!(await page.locator('.rp-top').textContent()).includes('rest of the run'), 'a fault is said to last for a run that goes on');
  await accessible(page, THEMES, 'lab-replay');
  await press('Undo');
  await page.getByRole('button', { name: 'Undo' }).waitFor({ state: 'detached' });
  await press('Back to the failure');
  await shows('broken', 'AllOrNothing');
});
await check('a kept run is a test that fails in the same way', async () => {
  await page.getByLabel('Name of the test').fill('Late booking');
  await press('Keep as a test');
  await shows('status', 'late_booking');
  says(lab('test', 'challenges', '--mine'), 1, 'late_booking', text.match(/AllOrNothing: .*(\n {4}.*)*/)[0].replace(/\n +/g, ' '));
});
await check("a name that's taken is rejected, without a flag that the learner never typed", async () => {
  const mine = () => fs.readFileSync(path.join(copy, 'labs/challenges/tests/mine.rs'), 'utf8'), before = mine();
  for (const name of ['allow_chance', 'late_booking']) {
    await page.getByLabel('Name of the test').fill(name);
    await press('Keep as a test');
    await shows('status', `Not saved: the tests already use the name \`${name}\``);
  }
  must(mine() === before, 'the file has changed');
});
await check('the terminal does not keep a run that passes without its fault either', async () => {
  const ran = lab('replay', '--without', '1', '--save', 'without_fault');
  must(ran.status === 2 && ran.stderr.includes("wouldn't catch the bug"), `${ran.status}: ${ran.stderr}`);
  await press('Back to the failure');
  await shows('broken', 'AllOrNothing');
});
await check('after a save, the page tells of the compiler, then of the run and the stage', async () => {
  save(`${right}\nfn broken() -> u8 { "" }\n`);
  await shows('status', 'mismatched types');
  save(right);
  await shows('status', 'This run passes now, and so does stage');
  await shows('parting', 'The two runs diverge here');
  must(await page.getByLabel('Name of the test').isHidden(), 'a run that passes can be kept');
  says(lab('test', 'challenges', '--mine'), 0, 'late_booking');
});
await check('another site cannot start a replay', async () => {
  const answer = await fetch(new URL('.lab/replay', url), { method: 'POST', headers: { Origin: 'http://book.example' }, body: '{}' });
  must(answer.status === 403, String(answer.status));
});
await done(page);
await finish();
