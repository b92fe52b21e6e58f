// The page of `cargo lab shop`, on real processes.   node shop.mjs --program PATH [--pictures FOLDER]
// PATH is the program `real`, built with the reference shop and with the skeleton.
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import os from 'node:os';
import path from 'node:path';
import { check, done, finish, must, open } from './harness.mjs';
import { press, state } from './panel.mjs';
import { request, statusOf, until } from './programs.mjs';
import { buy, options, order, saleEnds, start, startSale } from './shop-driver.mjs';

const axe = fs.readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const NAME = '<img src=x onerror=alert(1)> Zoë & "Al"';

const processOf = async (shop, name) => (await state(shop)).processes.find((one) => one.name === name);

async function accessible(page) {
  await page.evaluate(axe);
  const found = await page.evaluate('axe.run({ preload: false }).then((report) => report.violations.flatMap((rule) => rule.nodes.map((node) => rule.id + ": " + node.html)))');
  must(!found.length, found.join('\n'));
  must(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), 'the page scrolls sideways');
}

// Ends the shop by a signal to its group, with one process paused.
async function leavesNothing(shop, signal) {
  await request(`${shop.url}api/act`, { method: 'POST', body: { name: 'cache', action: 'pause' } });
  const pids = (await state(shop)).processes.map((one) => one.pid).filter(Boolean);
  must(pids.length >= 10 && fs.readdirSync(shop.folder).length > 0, `only ${pids.length} processes run, or they have no folder`);
  process.kill(-shop.child.pid, signal);
  const [code] = await shop.ended;
  await until('the processes and their data are gone', () => !pids.some(statusOf) && !fs.readdirSync(shop.folder).length);
  fs.rmdirSync(shop.folder);
  return code;
}

const shop = await start('--solution');
const page = await open(shop.url, { viewport: { width: 1366, height: 768 } });

await check('the page shows 13 running processes and 120 free seats', async () => {
  await until('all are drawn', async () => (await page.locator('[data-state="running"]').count()) === 13 && (await page.locator('input[data-seat="free"]').count()) === 120);
});

await check('a seat is sold once, a rejection says who has it, and the name of its buyer stays text', async () => {
  await page.getByLabel('Your name').fill(NAME);
  const said = await buy(shop, page);
  must(said.endsWith(`to ${NAME}.`), said);
  const label = await page.locator('input:checked[data-seat="yours"]').getAttribute('aria-label');
  must(label.endsWith(`sold to ${NAME}`), label);
  must(!(await page.locator('img').count()), 'the name has become an element');
  await page.locator('#buy[aria-disabled="true"]', { hasText: 'is yours' }).waitFor();
  await page.getByLabel('Your name').fill('Bob');
  let again = '';
  await until('the second order has an outcome with a reason', async () => !/not known|didn't say|nothing was ordered/.test(again = await order(shop, page)));
  must(again.includes("rejected Bob's order") && again.endsWith(`The seat is sold to ${NAME}.`), again);
  await page.getByLabel('Your name').fill('Ada');
});

await check('the arrow keys move through the seats', async () => {
  await page.locator('#seats input').first().click();
  for (const key of ['ArrowDown', 'ArrowDown', 'ArrowRight', 'ArrowUp']) await page.keyboard.press(key);
  const text = await page.locator('#buy').textContent();
  must(text === 'Buy B2 (30 coins)', text);
});

await check('while one shop is killed, the other one sells; a restart brings it back', async () => {
  const before = await processOf(shop, 'shop-1');
  await press(page, 'Kill', 'shop-1', 'killed');
  must(!statusOf(before.pid), 'the process still runs');
  must((await buy(shop, page)).startsWith('shop-2'), 'the killed shop has answered');
  await press(page, 'Restart', 'shop-1', 'running');
  await press(page, 'Kill', 'shop-2', 'killed');
  must((await buy(shop, page)).startsWith('shop-1'), 'the killed shop has answered');
  await press(page, 'Restart', 'shop-2', 'running');
});

await check('while a majority of the store is paused, the map says that it is not current', async () => {
  const { pid } = await processOf(shop, 'store');
  await press(page, 'Pause', 'store', 'paused');
  await press(page, 'Pause', 'store-2', 'paused');
  await until('the process is stopped', () => statusOf(pid) === 'T');
  await page.locator('#seats-note.warning').waitFor();
  await page.locator('#leader', { hasText: 'no majority' }).waitFor();
  await press(page, 'Resume', 'store', 'running');
  await press(page, 'Resume', 'store-2', 'running');
  await page.locator('#seats-note:not(.warning)').waitFor();
});

await check('the shop sells again after a restart of all other processes, and keeps its sales', async () => {
  const sold = await page.locator('input[data-seat="yours"]').count();
  for (const { name, pid } of (await state(shop)).processes.filter((one) => !one.name.startsWith('shop'))) {
    await press(page, 'Restart', name, 'running');
    await until(`${name} is a new process`, async () => (await processOf(shop, name)).pid !== pid);
  }
  await buy(shop, page);
  await until('all sales are on the map', async () => (await page.locator('input[data-seat="yours"]').count()) > sold);
});

await check('after the leader is killed in a flash sale, another member leads, and the shop sells again', async () => {
  await page.getByLabel('Carmen').check();
  await startSale(page);
  await page.locator('input[data-seat="sold"]').first().waitFor();
  const before = await state(shop);
  await page.getByRole('button', { name: 'Kill the leader' }).click();
  const killed = await page.locator('[data-state="killed"]').getAttribute('data-name');
  must(killed === before.leader.name, `${before.leader.name} was the leader, but ${killed} was killed`);
  must(!statusOf(before.processes.find((one) => one.name === killed).pid), 'the process still runs');
  const said = await page.locator('#leader', { hasText: new RegExp(`new leader.*Restart ${killed},`) }).textContent();
  const [, name, term] = /is (\S+), in term (\d+)/.exec(said);
  must(name !== killed && term > before.leader.term && !said.includes('Your'), said);
  const { done: sold } = (await state(shop)).tally;
  await until('the sale goes on', async () => (await state(shop)).tally.done > sold);
  await saleEnds(shop);
  await press(page, 'Restart', killed, 'running');
  await page.getByLabel('Hamlet').check();
  await page.locator('#sale[aria-disabled="false"]').waitFor();
});

// It also judges the sale before it.
await check('a flash sale with a killed shop keeps every promise', async () => {
  const orders = async () => state(shop).then(({ tally }) => tally.done + tally.failed + tally.open);
  const before = await orders();
  await startSale(page);
  await page.locator('#sale[aria-disabled="true"]').waitFor();
  await press(page, 'Kill', 'shop-2', 'killed');
  await saleEnds(shop);
  must((await orders()) > before, 'no buyer has ordered');
  await press(page, 'Restart', 'shop-2', 'running');
  await until('the shop is at rest, and nothing is overdue', async () => {
    const { settled, promises } = (await state(shop)).findings;
    const broken = promises.filter((one) => one.verdict === 'broken');
    must(!broken.length, JSON.stringify(broken));
    return settled && promises.every((one) => one.verdict === 'kept');
  });
  const note = (await page.locator('#tally-note').innerText()).toLowerCase();
  for (const counter of await page.locator('#tally dt').allInnerTexts()) must(note.includes(counter), `nothing explains the counter ${counter}`);
  await until('the page shows the eight promises as kept', async () => (await page.locator('[data-verdict="kept"]').count()) === 8);
});

for (const [width, height] of [[1366, 768], [390, 844]]) {
  for (const colorScheme of ['light', 'dark']) {
    await check(`axe finds nothing at ${width} pixels in the ${colorScheme} theme`, async () => {
      const other = await open(shop.url, { viewport: { width, height }, colorScheme, reducedMotion: 'reduce' });
      await press(other, 'Pause', 'locks', 'paused');
      await other.locator('input[data-seat="yours"]').first().waitFor();
      if (options.pictures) await other.screenshot({ path: path.join(options.pictures, `shop-${width}-${colorScheme}.png`), fullPage: true });
      await other.locator('summary').click();
      await other.locator('pre', { hasText: "warning: cannot get the report's lock" }).waitFor();
      await accessible(other);
      await press(other, 'Resume', 'locks', 'running');
      await done(other);
    });
  }
}
await done(page);

await check('the page and the shop refuse a foreign Host or Origin', async () => {
  const kill = { method: 'POST', body: { name: 'store', action: 'kill' } };
  const direct = `http://127.0.0.1:${(await processOf(shop, 'shop-1')).port}/shop/hamlet`;
  const list = { method: 'PUT', body: { List: { show: 'hamlet' } } };
  for (const headers of [{ Host: 'shop.example' }, { Host: 'localhost.example:80' }, { Origin: 'http://shop.example' }, { Origin: 'http://127.0.0.1:1' }, { Origin: 'null' }]) {
    for (const [url, rest] of [[shop.url, {}], [`${shop.url}api/act`, kill], [direct, list]]) {
      const { status } = await request(url, { ...rest, headers });
      must(status === 403, `${url} with ${JSON.stringify(headers)}: ${status}`);
    }
  }
  must((await request(direct, list)).status === 200, 'the shop refuses a plain request');
  must((await request(shop.url, { headers: { Host: 'localhost:8000' } })).status === 200, 'the page refuses a forwarded port');
  must((await processOf(shop, 'store')).state === 'running', 'a refused request has killed the store');
});

await check('Ctrl-C leaves no process and no file', async () => {
  const code = await leavesNothing(shop, 'SIGINT');
  must(code === 130, `the exit code is ${code}`);
});

const skeleton = await start('--stages', '0');

await check('an unfinished shop names its todo!(), and its processes keep running', async () => {
  const other = await open(skeleton.url);
  await other.locator('#alerts p', { hasText: /labs\/capstone\/src\/\w+\.rs:\d+: not yet implemented/ }).first().waitFor();
  must((await other.locator('[data-state="running"]').count()) === 13, 'a process has ended');
  await accessible(other);
  await done(other);
});

await check('a closed terminal leaves no process and no file', () => leavesNothing(skeleton, 'SIGHUP'));

await check('a failed start names the process, and leaves no process and no file', async () => {
  // This cargo reports the servers that are built, but a program that fails as the registry, which starts last.
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'shop-check-'));
  const cargo = path.join(folder, 'programs/cargo');
  fs.mkdirSync(path.dirname(cargo));
  fs.writeFileSync(path.join(folder, 'programs/ring-server'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
  const script = ['#!/bin/sh', 'while [ $# -gt 1 ]; do', '[ "$2" = ring-server ] && place=${0%/*} || place=$BUILT', '[ "$1" != --bin ] || printf \'{"executable":"%s"}\\n\' "$place/$2"', 'shift', 'done'];
  fs.writeFileSync(cargo, script.join('\n'), { mode: 0o755 });
  const env = { ...process.env, CARGO: cargo, BUILT: path.dirname(options.program), TMPDIR: folder };
  const { status, stdout } = spawnSync(options.program, ['shop', '--solution', '--port', '0'], { env, encoding: 'utf8' });
  must(status === 1 && stdout.includes('registry exited during startup'), `exit code ${status}: ${stdout}`);
  must(!execFileSync('ps', ['-A', '-ww', '-o', 'args='], { encoding: 'utf8' }).includes(folder), 'a server still runs');
  must(fs.readdirSync(folder).length === 1, 'the data is still there');
  fs.rmSync(folder, { recursive: true });
});

await finish();
