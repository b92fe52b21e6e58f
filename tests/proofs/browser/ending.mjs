// The end of the short course: `cargo lab shop` runs the learner's servers, and says truthfully which of their functions it calls.
// It changes the labs of the current folder, so `scripts/ending.sh` starts it in a clone.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { check, done, finish, must, open } from './harness.mjs';
import { cargo, until } from './programs.mjs';

const LABS = ['lock', 'raft', 'hash-ring', 'cache', 'message-log', 'two-phase-commit'];
const calls = fs.mkdtempSync(path.join(os.tmpdir(), 'ending-check-'));
const programs = fs.mkdtempSync(path.join(os.tmpdir(), 'ending-check-'));
process.on('exit', () => [calls, programs].forEach((dir) => fs.rmSync(dir, { recursive: true })));
const read = (file) => fs.readFileSync(file, 'utf8');

// Solves the learner's tasks so that each creates a file in `calls` when it runs, and one in
// `programs` that's named after its executable. Returns the names of the files in `calls`.
async function solve(lab) {
  // The short course is on the guided route, so the whole route's files aren't compiled.
  const isGuided = (name) => name.endsWith('.rs') && !name.startsWith('whole');
  const files = fs.readdirSync(`labs/${lab}/src`, { recursive: true }).filter(isGuided).map((name) => `labs/${lab}/src/${name}`);
  const tasks = files.flatMap((file) => [...read(file).matchAll(/(fn (\w+)[^{]*\{)\s*todo!\("task/g)].map(([, head, name]) => ({ file, head, name })));
  await cargo('lab', 'solution', lab, '--write', '--yes').ends(0);
  for (const { file, head, name } of tasks) {
    const parts = read(file).split(head);
    must(parts.length === 2, `${file} does not have exactly one ${head}`);
    // Only once, because a write in each call would slow the sale down.
    const trace = `static TRACE: std::sync::Once = std::sync::Once::new(); TRACE.call_once(|| {
      std::fs::write("${calls}/${lab} ${name}", "").unwrap();
      std::fs::write(std::path::Path::new("${programs}").join(std::env::current_exe().unwrap().file_name().unwrap()), "").unwrap();
    });`;
    fs.writeFileSync(file, parts.join(head + trace));
  }
  return tasks.map(({ name }) => `${lab} ${name}`);
}

// Records all tests of these labs as passed. `cargo lab check short` proves that they do pass.
function pass(labs) {
  const stagesOf = (lab) => {
    const names = read(`tests/graded/${lab}/lab.toml`).match(/(?<=name = ")[^"]+/g);
    // The steps' extra tests, or the shop would run them first, and their calls would count as its own.
    names.push(...read('tests/graded/short-course.toml').match(/\w+_\w+/g));
    const tests = Object.fromEntries(names.map((name) => [name, true]));
    return Object.fromEntries([1, 2, 3, 4, 5, 6, 10].map((stage) => [stage, { tests }]));
  };
  const reached = Object.fromEntries(labs.map((lab) => [lab, stagesOf(lab)]));
  fs.writeFileSync('.lab/progress.json', JSON.stringify({ version: 1, labs: reached, short: reached }));
}

// Kills the leader in a sale, lets `then` go on, and stops the shop. Returns what the terminal and the page have said.
async function visit(then) {
  const shop = cargo('lab', 'shop', '--no-open', '--port', '0');
  // The first start compiles for longer than `says` waits. Advice about open steps comes before that build.
  await new Promise((resume) => {
    shop.child.on('close', resume).stdout.on('data', (text) => { if (text.includes('http:')) resume(); });
  });
  const page = await open(await shop.says(/http:\S+(?=[^]*Ctrl-C)/));
  await page.locator('#sale').click();
  await page.locator('input[data-seat="sold"]').first().waitFor();
  await page.getByRole('button', { name: 'Kill the leader' }).click();
  const leader = await page.locator('#leader', { hasText: /new leader.*Restart/ }).textContent();
  await then?.(page);
  const items = await page.locator('#functions li').evaluateAll((all) => all.map((item) => item.innerHTML));
  const lines = items.map((html) => html.replace(/<\/?code>/g, '`'));
  const heading = await page.locator('#about').textContent();
  const cards = await page.locator('.process .job').allTextContents();
  await done(page);
  shop.child.kill('SIGINT');
  return { leader, lines, heading, cards, terminal: await shop.ends(130, 'kill the leader', 'cargo lab short --leave') };
}

// A coordinator that stops in a sale leaves the banks in doubt, and a restart runs each server's recovery.
async function otherFaults(page) {
  await page.getByRole('button', { name: 'Pause ledger' }).click();
  await page.locator('#sale[aria-disabled="false"]').waitFor();
  for (const card of await page.locator('.process').all()) {
    const answer = page.waitForResponse('**/api/act');
    await card.getByRole('button', { name: 'Restart' }).click();
    await answer;
  }
  await until('all promises are kept', async () => (await page.locator('[data-verdict="kept"]').count()) === 8);
}

await cargo('lab', 'short', '--yes').ends(0);
const functions = [];
for (const lab of LABS) functions.push(...(await solve(lab)));

await check('while a step of Raft is open, our Raft runs, and the learner gets no credit for the election', async () => {
  pass(['rpc', 'lock']);
  const { leader, terminal } = await visit();
  must(['`cargo lab test raft`', 'raft: Using our server', 'lock: Your `release`', "haven't finished"].every((text) => terminal.includes(text)), terminal);
  must(!leader.includes('Your'), leader);
  must(!terminal.includes('unused dependency'), terminal);
  must(fs.readdirSync(calls).every((name) => name.startsWith('lock ')), `these have run: ${fs.readdirSync(calls)}`);
});

await check('at the end, the shop calls exactly the functions that it says it calls', async () => {
  pass(['rpc', 'challenges', ...LABS]);
  const { leader, lines, heading, cards, terminal } = await visit(otherFaults);
  must(leader.includes('Your own voting code') && terminal.includes("You've finished"), `${leader}\n${terminal}`);
  const said = lines.flatMap((line) => {
    const [, lab, text] = /^(\S+): (.*)/.exec(line);
    must(terminal.includes(text), `the terminal does not say: ${text}`);
    const [used, unused = ''] = text.split("doesn't call");
    const namesIn = (part, isCalled) => [...part.matchAll(/`(\w+)`/g)].map(([, name]) => `${lab} ${name}: ${isCalled}`);
    return [...namesIn(used, true), ...namesIn(unused, false)];
  });
  const seen = functions.map((name) => `${name}: ${fs.existsSync(path.join(calls, name))}`);
  const only = (these, others) => these.filter((one) => !others.includes(one)).join(', ');
  must(!only(said, seen) && !only(seen, said), `only said: ${only(said, seen)}\nonly seen: ${only(seen, said)}`);

  const labsThatRan = new Set(fs.readdirSync(calls).map((name) => name.split(' ')[0]));
  assert.deepEqual(new Set(/with your code for: (.*)\.$/.exec(heading)[1].split(', ')), labsThatRan);
  const credited = cards.flatMap((text) => /^your (\S+)/.exec(text)?.[1] ?? []);
  // The balancer's card calls it a proxy.
  const executables = credited.map((name) => `${name === 'proxy' ? 'balance' : name}-lab`);
  assert.deepEqual(new Set(executables), new Set(fs.readdirSync(programs)));
});

await finish();
