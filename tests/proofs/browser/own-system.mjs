// Follows the page "Testing your own system" in the crate that is the current folder. `new-system.sh` starts this.
import fs from 'node:fs';
import { accessible, check, done, finish, must, open } from './harness.mjs';
import { buildDocumentation, cargo, request, threeServers } from './programs.mjs';

const chapter = fs.readFileSync(new URL('../../../book/src/own-system.md', import.meta.url), 'utf8');
const [, before, after] = chapter.match(/```diff\n-(.*)\n\+(.*)/), right = fs.readFileSync('src/lib.rs', 'utf8');

fs.writeFileSync('src/lib.rs', right.replace(before, after).replace('self.best = score;', '$& println!("a record: {score}");'));
await check("the page's bug fails with the page's report, and the replay has fields, lines and printed text", async () => {
  await cargo('test').ends(101, ...chapter.match(/```text\n([^`]*)\n```/)[1].split('\n').map((it) => it.trim()));
  await cargo('replay', '--text').ends(1, 'best: 0 → ', 'Look at', '[lib.rs:', 'prints: a record', 'BROKEN');
});
await check('the failure opens in the browser, where a reader changes the run and then the code', async () => {
  const server = cargo('replay', '--no-open'), url = await server.says(/http:\S+/), page = await open(url);
  const press = (name) => page.getByRole('button', { name }).first().click();
  await page.locator('.rp-message button').last().click();
  await page.locator('.rp-here').getByText('cx.ret(client, Ret::Best(highest))').waitFor();
  await accessible(page, ['light', 'navy']);
  await press('Switch off fault 1');
  await press('Back to the failure');
  await page.getByRole('button', { name: 'Switch off fault 1' }).waitFor();
  await page.getByLabel('Every step').check();
  await page.locator('.rp-row', { hasText: 'Submit(' }).first().click();
  await press('Take over here');
  await page.locator('.rp-offers').getByRole('button', { name: 'crash' }).first().waitFor();
  fs.writeFileSync('src/lib.rs', right);
  await page.getByText('Your takeover now runs on your new code').waitFor();
  await press('Back to the failure');
  await page.getByText('This run passes now, and so does the test suite').waitFor();
  must((await request(url, { headers: { Host: 'replay.example' } })).status === 421, 'another host is served');
  await done(page);
  server.child.kill();
});
await check('of three real servers, two still know a score when the first is killed', async () => {
  const servers = await threeServers();
  servers[0].child.stdin.write('{"Submit": 70}\r\n');
  await servers[0].says(/Submitted/);
  servers[0].child.kill('SIGKILL');
  servers[2].child.stdin.write('Read\n');
  await servers[2].says(/Best\(70\)/);
  for (const server of servers.slice(1)) await (server.child.kill('SIGINT') && server.ends(0));
});
await check('a real clock in any module fails `cargo test`, but not its name in a comment or a string', async () => {
  fs.mkdirSync('src/lease');
  // Without the `allow`, the compiler's warnings would name these lines too.
  fs.writeFileSync('src/lease/timer.rs', '#![allow(unused)] // Instant\nconst A: &str = "Instant";\nuse std::time::Instant as Clock;\n');
  // Until a `mod` line names the file, it's only a leftover.
  await cargo('test', '--test', 'clocks').ends(0, '1 passed');
  const library = fs.readFileSync('src/lib.rs', 'utf8');
  fs.writeFileSync('src/lib.rs', `${library}mod lease {\n    mod timer;\n}\n`);
  const said = await cargo('test').ends(101, 'src/lease/timer.rs:3', 'cx.now()');
  must(!/timer.rs:[12]/.test(said), said);
  fs.writeFileSync('src/lease/timer.rs', "use std::time::Instant; // not the node's clock\n");
  await cargo('test', '--test', 'clocks').ends(0, '1 passed');
  fs.writeFileSync('src/lib.rs', library);
});
await check('the documentation builds as the page and the README say', () => buildDocumentation(chapter + fs.readFileSync('README.md', 'utf8')));
await finish();
