// `cargo lab real shards`, in the workbook that is the current folder. `cluster.sh` starts this.
import fs from 'node:fs';
import { accessible, check, done, finish, must, open } from './harness.mjs';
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
const page = await open(await bank.says(/http:\S+/), { viewport: { width: 1366, height: 768 } });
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
await done(page);
bank.child.kill('SIGINT');
await bank.ends(130);
await finish();
