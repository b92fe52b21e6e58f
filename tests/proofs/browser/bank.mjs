// `cargo lab real shards`, in the workbook that is the current folder. `cluster.sh` starts this.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { accessible, check, done, finish, must } from './harness.mjs';
import { assertStopped, openAcrossRestarts, press as pressOnCard, state } from './panel.mjs';
import { cargo } from './programs.mjs';

const ALL_THE_MONEY = '300 accounts, total 30000';
const real = (...words) => cargo('lab', 'real', 'shards', ...words.map(String));
const passes = (...words) =>
  real(...words, '--check', '--seconds', 10, '--seed', 1).ends(0, 'PASSED', 'the leaders are killed', ALL_THE_MONEY);

/** The learner's bank becomes the foreign solution, with one change. */
function solve(right = '', wrong = '') {
  for (const name of ['bank.rs', 'replica.rs']) {
    const code = fs.readFileSync(`tests/proofs/labs/shards/foreign/${name}`, 'utf8');
    must(name !== 'bank.rs' || code.includes(right), `${name} has no ${right}`);
    fs.writeFileSync(`labs/shards/src/${name}`, code.replace(right, wrong));
  }
}

await check('the reference finds all the money after its leaders were killed', () => passes('--solution'));
await check('a skeleton names its todo!', () => real('--check').ends(1, 'not yet implemented', 'replica.rs'));
await check('an unfinished Raft is refused', () => real('--own-raft').ends(2, 'cargo lab test raft 1'));
await check('a bank that hands over empty shards gives a wrong answer', () => {
  solve('self.shards.insert(shard, contents)', 'self.shards.insert(shard, Shard::default())');
  return real('--check', '--seconds', 240).ends(1, 'BROKEN', 'cargo lab test shards 3');
});
await check('a bank that never answers an audit gets a short report, and no credit for its audits', () => {
  solve('let home = home_of(&amounts);', 'if amounts.len() > 2 { return; } let home = home_of(&amounts);');
  return real('--check', '--seconds', 1).ends(3, 'not checked yet Conserved', '(a read of 300 accounts) was first asked');
});
await check('another right bank passes on a foreign Raft from the whole route, also under the judge', async () => {
  solve();
  fs.cpSync('solutions/raft/src', 'labs/raft/src', { recursive: true });
  await cargo('lab', 'route', 'raft', 'whole').ends(0);
  fs.cpSync('tests/proofs/labs/raft/foreign-pipelined', 'labs/raft/src', { recursive: true });
  for (const stage of [1, 2, 3, 4, 5]) await cargo('lab', 'test', 'raft', String(stage)).ends(0);
  await passes('--own-raft');
  await cargo('test', '-p', 'shards-lab', '--features', 'own-raft', '--test', 's3_replicas').ends(0, '11 passed');
});

const bank = real('--solution', '--port', 0, '--no-open');
const url = await bank.says(/http:\S+/);
const { page, errors } = await openAcrossRestarts(url, { viewport: { width: 1366, height: 768 } });
const press = (name) => page.getByRole('button', { name, exact: true }).click();

await check('the page marks the leaders, and the bank outlives them', async () => {
  const leaders = page.locator('.process:has(.leader) h3');
  await leaders.nth(2).waitFor();
  await press('Move');
  await page.getByText('shard 0 is at B').waitFor();
  for (const name of await leaders.allInnerTexts()) await press(`Kill ${name}`);
  await page.getByRole('form', { name: 'customer 1' }).getByRole('button', { name: 'Pay' }).click();
  await page.getByText('paid, balances now {0: 70, 1: 130}').waitFor();
  await press('Audit');
  await page.getByText(ALL_THE_MONEY).waitFor();
  await accessible(page, ['light']);
});

const GROUP_C = ['C1', 'C2', 'C3'];
const customer = page.getByRole('form', { name: 'customer 1' });
const operator = page.getByRole('form', { name: 'operator' });
/** @type {(name: string, verdict: string) => import('playwright-core').Locator} */
const row = (name, verdict) => page.locator(`#promises [data-verdict="${verdict}"]`, { hasText: `${name}:` });

/** @param {import('playwright-core').Locator} form @param {Record<string, string | number>} fields @param {string} button */
async function send(form, fields, button) {
  for (const [name, value] of Object.entries(fields)) await form.getByRole('textbox', { name, exact: true }).fill(String(value));
  await form.getByRole('button', { name: button }).click();
}

async function heal() {
  await Promise.all([page.waitForResponse('**/api/heal'), press('End all faults')]);
  await page.locator('[data-state="running"]').nth(8).waitFor();
}

async function killGroupC() {
  await heal();
  for (const name of GROUP_C) await pressOnCard(page, 'Kill', name, 'killed');
}

await check("the operator's card says where each shard is, and which one is moving", async () => {
  await operator.getByText('Shards: 0 at B, 1 at B, 2 at C, 3 at A').waitFor();
  for (const [from, to] of [['C', 'A'], ['A', 'C']]) {
    await killGroupC();
    await send(operator, { Shard: 2, To: to }, 'Move');
    await operator.getByText(`Shards: 0 at B, 1 at B, 2 moving from ${from} to ${to}, 3 at A`).waitFor();
    await heal();
    await operator.getByText(`Shards: 0 at B, 1 at B, 2 at ${to}, 3 at A`).waitFor();
  }
});

await check('a card counts the payments that are waiting behind its current one', async () => {
  for (const balance of [115, 130]) {
    await killGroupC();
    for (let presses = 0; presses < 3; presses += 1) await send(customer, { From: 0, To: 2, Amount: 5 }, 'Pay');
    await customer.getByText('retrying … 2 more requests are waiting their turn.').waitFor();
    await heal();
    await customer.getByText(`2: ${balance}}`).waitFor();
    assert.equal(await customer.getByRole('status', { includeHidden: true }).textContent(), '');
  }
});

await check('an overdraft says why it was refused', async () => {
  await send(customer, { From: 0, To: 2, Amount: 5000 }, 'Pay');
  await customer.getByText('refused: not enough money in the account').waitFor();
});

await check('an overdue payment becomes late when its answer comes, although a server is down', async () => {
  for (const balance of [131, 132]) {
    await heal();
    // The page doesn't know about these signals, so for its checks the group is only slow.
    const pids = (await state({ url })).processes.filter(({ name }) => GROUP_C.includes(name)).map(({ pid }) => pid);
    for (const pid of pids) process.kill(pid, 'SIGSTOP');
    try {
      await send(customer, { From: 0, To: 2, Amount: 1 }, 'Pay');
      await row('Progress', 'overdue').getByText('still has no answer').waitFor();
      await pressOnCard(page, 'Kill', 'A1', 'killed');
    } finally {
      for (const pid of pids) process.kill(pid, 'SIGCONT');
    }
    await customer.getByText(`2: ${balance}}`).waitFor();
    await row('Progress', 'late').getByText('got its answer').waitFor();
  }
});

await check('after Ctrl-C, nothing is shown as running', async () => {
  bank.child.kill('SIGINT');
  await bank.ends(130);
  await assertStopped(page, 9);
});

solve('if ends && commit {', 'if ends && commit && *account != 7 {');
const lossy = real('--port', new URL(url).port, '--no-open');

await check('a tab that stays open across a restart shows nothing from the last run', async () => {
  assert.equal(await lossy.says(/http:\S+/), url);
  await operator.getByText('Shards: 0 at A, 1 at B, 2 at C, 3 at A').waitFor();
  assert.equal(await customer.locator('li').count(), 0);
  assert.equal(await page.locator('#acted').textContent(), '');
});

await check('after a wrong answer, the checks that have stopped lose their ticks', async () => {
  await send(customer, { From: 0, To: 1, Amount: 30 }, 'Pay');
  await row('StrictlySerializable', 'kept').waitFor();
  await send(customer, { From: 0, To: 7, Amount: 30 }, 'Pay');
  await customer.getByText('7: 130}').waitFor();
  await press('Audit');
  await row('Conserved', 'broken').waitFor();
  assert.deepEqual(await page.locator('#promises span').allTextContents(), ['BROKEN', 'not checked', 'not checked', 'not checked']);
});

await check('after the second Ctrl-C, the broken promise is still there, and the page has had no errors', async () => {
  lossy.child.kill('SIGINT');
  await lossy.ends(130);
  await assertStopped(page, 9);
  assert.equal(await row('Conserved', 'broken').count(), 1);
  assert.deepEqual(errors, []);
});

await done(page);
await finish();
