// Follows the page "Raft from a library" in the crate that is the current folder. `raft-library.sh` starts this.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import readline from 'node:readline';
import { check, done, finish, must, open } from './harness.mjs';
import { buildDocumentation, cargo, threeServers, until } from './programs.mjs';

const chapter = fs.readFileSync(new URL('../../../book/src/raft-library.md', import.meta.url), 'utf8');
// Each is a diff of the finished version. Its line `caught by:` has a test, and a part of that test's report.
const MISTAKES = new URL('../raft-library/', import.meta.url);
const FINISHED = ['--features', 'finished'];
// The file of each step, and what its test says before the reader has written it.
const STEPS = [
  ['ready.rs', 'not yet implemented: step 1'],
  ['recovery.rs', 'not yet implemented: step 2'],
  ['invoices.rs', 'Linearizable'],
  ['reads.rs', 'not yet implemented: step 4'],
];
const reports = [];
const test = (...words) => cargo('test', '--test', 'steps', ...words);

// Types an operation until the server knows a leader, and returns the answer.
async function ask({ child }, operation) {
  const lines = readline.createInterface(child.stdout)[Symbol.asyncIterator]();
  let answer;
  await until(`${operation} is answered`, async () => {
    child.stdin.write(`${operation}\n`);
    answer = (await lines.next()).value;
    return !/^(TryAgain|No answer)/.test(answer);
  });
  return answer;
}

await check('the skeleton fails its four steps, and says where to begin', async () => {
  const said = await cargo('test').ends(101, '0 passed; 4 failed', 'at crates/invoices/src/ready.rs');
  must(!/warning|panicked/.test(said), said);
});
await check('the skeleton and the finished version pass rustfmt and clippy', async () => {
  await cargo('fmt', '--check').ends(0);
  for (const options of [[], FINISHED]) await cargo('clippy', '--all-targets', '--no-deps', ...options, '--', '-D', 'warnings').ends(0);
});
await check('the documentation builds as the README says', () => buildDocumentation(fs.readFileSync('README.md', 'utf8')));
await check('the finished version passes, and the library alone has the stale read', async () => {
  await cargo('test', ...FINISHED).ends(0, '4 passed; 0 failed; 1 ignored');
  await cargo('test', '--test', 'library_alone', ...FINISHED).ends(0, '1 passed');
});
await check('the kept run opens in the debugger, with the line that answers', async () => {
  reports.push(await cargo('replay', 'stale_read', ...FINISHED, '--text').ends(1, 'answers Read with Number(1)'));
  const server = cargo('replay', 'stale_read', ...FINISHED, '--no-open'), page = await open(await server.says(/http:\S+/));
  await page.locator('.rp-row', { hasText: 'Number(1)' }).last().click();
  await page.locator('.rp-at', { hasText: 'reads.rs' }).click();
  await page.locator('.rp-here').getByText('cx.ret(read.client').waitFor();
  await done(page);
  server.child.kill();
});
await check('three real servers keep their numbers when one is killed, and when all restart', async () => {
  let servers = await threeServers(...FINISHED);
  const answers = [await ask(servers[0], '{"Issue": 70}')];
  servers[0].child.kill('SIGKILL');
  answers.push(await ask(servers[1], '{"Issue": 71}'));
  for (const server of servers) server.child.kill('SIGKILL');
  for (const server of servers) await server.ends(null);
  servers = await threeServers(...FINISHED);
  answers.push(await ask(servers[0], 'FollowerRead'), await ask(servers[2], '{"Issue": 70}'));
  for (const server of servers) await (server.child.kill('SIGINT') && server.ends(0));
  must(answers.join() === 'Number(1),Number(2),Number(2),Number(1)', answers.join());
});
for (const [index, [file, before]] of STEPS.entries()) {
  const step = `step_${index + 1}`;
  await check(`${file} turns ${step} green`, async () => {
    reports.push(await test(step).ends(101, before));
    fs.writeFileSync(`src/${file}`, fs.readFileSync(`src/finished/${file}`));
    await test(step).ends(0, '1 passed');
  });
}
await check('every step fails without clients', async () => {
  const judge = fs.readFileSync('tests/steps/judge.rs', 'utf8');
  fs.writeFileSync('tests/steps/judge.rs', judge.replace('["Ann", "Bob", "Cem", "Dee"]', '[""; 0]'));
  await test().ends(101, '0 passed; 4 failed', 'the scenario has no clients').finally(() => fs.writeFileSync('tests/steps/judge.rs', judge));
});
for (const name of fs.readdirSync(MISTAKES)) {
  const diff = fs.readFileSync(new URL(name, MISTAKES), 'utf8'), [, step, report] = /^caught by: (\w+), (.+)/m.exec(diff);
  execFileSync('git', ['apply'], { input: diff });
  await check(`${step} catches ${name}`, async () => reports.push(await test(step).ends(101, '1 failed', report)));
  execFileSync('git', ['apply', '--reverse'], { input: diff });
}
await check("the page's reports are real", () => {
  const lines = [...chapter.matchAll(/```text\n([^`]*)\n```/g)].flatMap(([, block]) => block.split('\n'));
  const missing = lines.filter((line) => !reports.some((report) => report.includes(line.trim())));
  must(lines.length > 0 && missing.length === 0, `no report has:\n${missing.join('\n')}`);
});
await finish();
