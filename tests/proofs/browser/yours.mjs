// A learner saves right and wrong code, and watches the book's pictures. `yours.sh` prepares the workbook and its server.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { accessible, check, finish, open } from './harness.mjs';
import { Reader } from './live/reader.mjs';
import { liveRuns } from './live/site.mjs';

const options = Object.fromEntries(['url', 'copy', 'site', 'builds', 'part'].map((name) => [name, { type: 'string' }]));
const given = parseArgs({ options }).values;
const runs = liveRuns(given.site);
const RING = 'hash-ring/src/ring.rs', INSERT = 'self.points.insert(self.point(&member, replica));';
const ELECTION = 'raft/src/election.rs', VOTE = 'self.votes.insert(from);';

const reference = (file) => new URL(`../../../solutions/${file}`, import.meta.url);
const solve = (file) => fs.cpSync(reference(file), path.join(given.copy, 'labs', file), { recursive: true });

// For each lab, a right solution that differs from the reference where the pictures use it.
const VARIANTS = {
  cache: 'numbered.md', 'hash-ring': 'sorted.md', lock: 'eager.md', 'message-log': 'distrustful.md',
  raft: 'eager.md', rpc: 'journal', 'two-phase-commit': 'careful.md',
};

function solveDifferently(lab) {
  const variant = new URL(`../labs/${lab}/variants/${VARIANTS[lab]}`, import.meta.url);
  solve(`${lab}/src`);
  if (fs.statSync(variant).isDirectory()) fs.cpSync(variant, path.join(given.copy, 'labs', lab, 'src'), { recursive: true });
  else execFileSync('git', ['apply', '-p2', '--directory=labs'], { cwd: given.copy, input: fs.readFileSync(variant) });
}

// Saves the reference's file with one change, and returns the place of that change.
function save(file, old, changed) {
  const text = fs.readFileSync(reference(file), 'utf8');
  assert.ok(text.includes(old), `${file} has no ${old}`);
  fs.writeFileSync(path.join(given.copy, 'labs', file), text.replace(old, changed).replace(/\r?\n/g, '\r\n'));
  return `labs/${file}:${text.split(old)[0].split('\n').length}`;
}

class Learner extends Reader {
  static async at({ page, selector }) {
    const learner = new Learner(await open(new URL(page, given.url).href, { reducedMotion: 'reduce' }), selector);
    await learner.host.scrollIntoViewIfNeeded();
    await learner.settled();
    return learner;
  }

  settled() {
    return this.host.locator('.live-sides:not([data-state=waiting])').waitFor();
  }

  async switchTo(name) {
    await this.host.getByRole('button', { name, exact: true }).click();
    await this.settled();
  }

  // Makes a change, and waits until the page has begun to compile it.
  async notices(change) {
    const asked = this.page.waitForRequest((request) => request.postData()?.includes('"build"'));
    const result = change();
    await asked;
    return result;
  }

  async follows(change) {
    const result = await this.notices(change);
    await this.settled();
    return result;
  }

  async problem() {
    return (await this.host.locator('[data-state=failed] > p, .fg-problem, .lv-verdict').allInnerTexts()).join('');
  }

  // Its text and its lines, to a thousandth of a pixel.
  drawing() {
    return this.find('.fg-drawing').evaluate((drawing) => [
      drawing.textContent,
      ...[...drawing.querySelectorAll('path')].map((one) => one.getAttribute('d').replace(/[\d.]+/g, (number) => Number(number).toFixed(3))),
    ]);
  }
}

async function ring() {
  const run = runs.find(({ figure }) => figure === 'ring'), learner = await Learner.at(run);
  await learner.root.getByRole('slider').fill('3');
  await learner.idle();
  const ours = await learner.drawing(), arcs = learner.find('.fg-arc');
  const saveUnhashed = () => save(RING, INSERT, 'self.points.insert(Point { position: replica.into(), ..self.point(&member, replica) });');
  const ownsAll = learner.find('.fg-drawing').getByText(/^100\s%$/);
  await check('nothing is compiled before the switch, and then the open task is named', async () => {
    assert.ok(!fs.existsSync(`${given.builds}/yours`));
    await learner.switchTo('Yours');
    assert.match(await learner.problem(), /still to do, in \S+ \(task 1\.\d\), at labs\/hash-ring\/src\/\w+\.rs:\d+/);
    assert.ok(fs.existsSync(`${given.builds}/yours`));
  });
  await check('a wrong ring is drawn wrong, and right after a save, in two tabs', async () => {
    await learner.follows(() => solve('hash-ring/src/slot.rs'));
    await learner.follows(saveUnhashed);
    assert.deepEqual([await learner.problem(), await ownsAll.count()], ['', 1]);
    const other = await Learner.at(run);
    await other.switchTo('Yours');
    await other.root.getByRole('slider').fill('3');
    await other.follows(() => learner.follows(() => solve(RING)));
    assert.equal(await arcs.count(), 15);
    assert.deepEqual([await learner.drawing(), await other.drawing()], [ours, ours]);
    await other.close();
  });
  const inTask = 'Ring::insert \\(task 1.2\\), at';
  for (const [name, code, wanted] of [
    ['a compile error', 'no_such_function();', 'does not compile: .*no_such_function.*LINE'],
    ['a panic', 'debug_assert!(replica > 9, "<too few>");', `panicked in ${inTask} LINE: <too few>`],
    ['a panic in a library', 'let _ = std::time::Duration::MAX * 2;', `panicked in ${inTask} labs/.*overflow`],
    ['an endless loop', `loop { ${INSERT} }`, `does not return from ${inTask} labs/`],
    ['an endless recursion', 'self.insert(member.clone(), weight);', `${inTask} .*stack overflowed`],
  ]) {
    await check(`${name} is named with its place`, async () => {
      const line = await learner.follows(() => save(RING, INSERT, code));
      assert.match(await learner.problem(), new RegExp(wanted.replace('LINE', line)));
      await accessible(learner.page, ['navy', 'light'], run.selector);
    });
  }
  await check('prints appear below the picture, and unusual functions compile', async () => {
    const unusual = 'const fn one() -> u8 { 1 } struct Own(fn (u8)); fn two() { #![allow(unused)] }';
    const start = 'pub fn insert(&mut self, member: Member, weight: u32) {';
    await learner.follows(() => save(RING, start, `fn own() {} } ${unusual} impl Ring { ${start} print!("{{ no end"); dbg!(weight);`));
    assert.deepEqual(await learner.drawing(), ours);
    assert.match(await learner.host.locator('.live-printed').textContent(), /ring.rs:\d+:\d+\] weight = 1[^]*no end/);
  });
  await check('during a build, the tests give their verdict, "Ours" answers, and a further save is not lost', async () => {
    // Cargo waits for this lock, so the build lasts as long as the check needs.
    const lock = spawn('flock', [`${given.builds}/runner/.cargo-lock`, 'sh', '-c', 'echo; cat']);
    await once(lock.stdout, 'data');
    try {
      await learner.notices(() => solve(RING));
      execFileSync('cargo', ['--quiet', 'lab', 'test', 'hash-ring', '1'], { cwd: given.copy, stdio: 'pipe', timeout: 900_000 });
      assert.match(await learner.host.innerText(), /Compiling your change/);
      await learner.switchTo('Ours');
      assert.deepEqual(await learner.drawing(), ours);
      await learner.notices(() => learner.host.getByRole('button', { name: 'Yours' }).click());
      saveUnhashed();
    } finally {
      lock.stdin.end();
    }
    await ownsAll.waitFor();
  });
  await learner.close();
}

async function raft() {
  const learner = await Learner.at(runs.find(({ scene }) => scene === 'elections'));
  const leaders = learner.find('.cl-card').filter({ has: learner.page.getByText('leader', { exact: true }) });
  await check('Raft: the open task is named; "Yours" has no links and no bugs, and a puzzle has no switch', async () => {
    await learner.switchTo('Yours');
    assert.match(await learner.problem(), /still to do, in Raft::reset_election_timer \(task 1.2\)/);
    assert.equal(await learner.find('.lv-share:visible, .lv-help select:visible').count(), 0);
    await new Reader(learner.page, 'live-run[puzzle]').arrive();
    assert.equal(await learner.page.locator('.live-sides').count(), 1);
  });
  await check('a Raft that counts refusals elects two leaders, and one after a save', async () => {
    await learner.follows(() => save(ELECTION, 'ours && vote.vote_granted', 'ours'));
    await learner.make('fire 1');
    await learner.make('fire 2');
    await learner.seek(200_000);
    assert.match(await learner.problem(), /ElectionSafety is broken/);
    assert.equal(await leaders.count(), 2);
    await learner.follows(() => solve(ELECTION));
    await learner.seek(200_000);
    assert.deepEqual([await learner.problem(), await leaders.count(), await learner.find('.lv-marks i').count()], ['', 1, 2]);
  });
  await check('with stage 1 alone, a crashed leader is replaced, as in our code', async () => {
    await learner.make(`crash ${await leaders.getAttribute('data-card')}`);
    await learner.key('End');
    assert.deepEqual([await learner.problem(), await leaders.count()], ['', 1]);
    const yours = await learner.find('.cl-cards').innerText();
    await learner.switchTo('Ours');
    assert.equal(await learner.find('.cl-cards').innerText(), yours);
    await learner.switchTo('Yours');
  });
  await check('an endless loop and a panic in a handler are named', async () => {
    await learner.follows(() => save(ELECTION, VOTE, `while !self.has_quorum() { ${VOTE} }`));
    assert.match(await learner.problem(), /does not return from Raft::on_vote \(task 1.6\)/);
    const line = await learner.follows(() => save(ELECTION, VOTE, 'self.leader_id.unwrap();'));
    assert.match(await learner.problem(), new RegExp(`panicked in Raft::on_vote .* at ${line}: .*None`));
  });
  await check('the run plays on after the fix, and after a save that does not compile at first', async () => {
    await learner.page.emulateMedia({ reducedMotion: 'no-preference' });
    await learner.follows(() => solve(ELECTION));
    await learner.passes(await learner.now());
    await learner.follows(() => save(ELECTION, VOTE, 'if {'));
    assert.match(await learner.problem(), /does not compile: .*labs\/raft\/src\/election.rs:\d+/);
    await learner.follows(() => solve(ELECTION));
    await learner.passes(await learner.now());
    assert.equal(await learner.problem(), '');
  });
  await learner.close();
}

async function handout() {
  const switchable = runs.filter((run) => run.lab !== 'toys' && !run.puzzle && (run.lab !== 'rpc' || run.figure));
  await check('the handout has the figures, the first pictures and the elections', () => assert.ok(switchable.length >= 15));
  for (const run of switchable) {
    await check(`handout, ${run.page}: names an open task, and runs another right solution than ours`, async () => {
      const sources = path.join(given.copy, 'labs', run.lab, 'src');
      fs.rmSync(sources, { recursive: true });
      fs.cpSync(new URL(`../../../labs/${run.lab}/src`, import.meta.url), sources, { recursive: true });
      const learner = await Learner.at(run);
      await learner.switchTo('Yours');
      if (!run.figure && !(await learner.problem())) await learner.key('End');
      assert.match(await learner.problem(), /still to do, in .* at labs\//);
      await learner.switchTo('Ours');
      // The handout keeps these two references, because other labs are compiled with them.
      const hasOurs = ['hash-ring', 'raft'].includes(run.lab);
      assert.deepEqual([await learner.root.isVisible(), await learner.host.locator('.live-says').isVisible()], [hasOurs, !hasOurs]);
      solveDifferently(run.lab);
      await learner.switchTo('Yours');
      if (!run.figure) await learner.key('End');
      assert.equal(await learner.problem(), '');
      assert.ok(await learner.find('.fg-drawing > *, .cl-disc').first().isVisible());
      await learner.close();
    });
  }
  await check('no picture has locked or used the folder in which the tests are built', () => {
    const all = path.join(given.copy, 'target/lab');
    assert.deepEqual(fs.readdirSync(all).map((key) => fs.readdirSync(path.join(all, key)).sort()), [['book', 'workbook']]);
  });
}

for (const checks of given.part === 'handout' ? [handout] : [ring, raft]) await checks();
await finish();
