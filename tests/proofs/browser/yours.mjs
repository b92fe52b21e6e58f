// A learner saves right and wrong code, and watches the book's pictures. `yours.sh` prepares the workbook and its server.
// `--part figures --only NAME` checks the verdicts of one figure, and `--part whole` the whole route. It overwrites the learner's code in `--copy`.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { accessible, check, finish, open } from './harness.mjs';
import { Reader } from './live/reader.mjs';
import { liveRuns } from './live/site.mjs';

const options = Object.fromEntries(['url', 'copy', 'site', 'builds', 'part', 'only'].map((name) => [name, { type: 'string' }]));
const given = parseArgs({ options }).values;
const runs = liveRuns(given.site);
const RING = 'hash-ring/src/ring.rs', INSERT = 'self.points.insert(self.point(&member, replica));';
const SIEVE = 'cache/src/eviction/sieve.rs', HAND = 'self.hand = Some(here);';
const ELECTION = 'raft/src/election.rs', VOTE = 'self.votes.insert(from);';

const reference = (file) => new URL(`../../../solutions/${file}`, import.meta.url);
const solve = (file) => fs.cpSync(reference(file), path.join(given.copy, 'labs', file), { recursive: true });

// For each lab, a right solution that differs from the reference where the pictures use it.
const VARIANTS = {
  cache: 'numbered.md', 'hash-ring': 'sorted.md', lock: 'eager.md', 'message-log': 'distrustful.md',
  raft: 'eager.md', rpc: 'journal', 'two-phase-commit': 'careful.md',
};

// A figure, a file of the reference, a text in it, a wrong replacement, and what the figure must say, even in a handout.
const MISTAKES = [
  ['ring', RING, 'first_at(self.space.position(key))', 'first_at(0)', /misses the next point clockwise/],
  ['ring', RING, 'first_at(self.space.position(key))', 'first_at(key.saturating_add(1))', /exactly on a point/],
  ['ring', RING, 'if self.members.contains_key(&member)', 'if false', /smaller example.*weight of fox changes/],
  ['ring', RING, 'first_at(self.space.position(key))', 'first_at(key)', /smaller example.*task 1\.3/],
  ['ring', RING, 'self.points.find(fresh)', 'self.points.next().filter(fresh)', /smaller example.*task 1\.4.*gives nothing/],
  ['ring', RING, 'points.remove(&self.point(member, replica))', 'points.remove(&self.point(member, 0))', /smaller example.*owl leave/],
  ['maps', RING, 'points.remove(&self.point(member, replica))', 'points.remove(&self.point(member, 0))', /Ring: .*server that left/],
  ['maps', 'hash-ring/src/rendezvous.rs', '(member, key)', '(member, key % members.len() as u64)', /Rendezvous: .*their server stays/],
  ['maps', 'hash-ring/src/maglev.rs', 'members.sort();', '', /Maglev: listing the same servers in a different order/],
  ['bounds', 'hash-ring/src/bounded.rs', 'wanted.div_ceil(', 'wanted / (', /the cap is 15, but it should be 16/],
  ['bounds', 'hash-ring/src/bounded.rs', 'self.load(member) < cap', 'self.load(member) <= cap', /on a server that’s already full/],
  ['bounds', 'hash-ring/src/bounded.rs', 'once(key)', 'once(hash_attempt(key, 0))', /their owner has room/],
  ['scan', SIEVE, HAND, '', /SIEVE: it evicted 6 of the popular items/],
  ['scan', 'cache/src/eviction/s3_fifo.rs', '(true, 0..=1)', '(true, 0)', /S3-FIFO: it evicted 6/],
  ['deadline', 'lock/src/session.rs', '/ (million + drift)', '/ million', /990 ms after the request\. It should be 980.198 ms/],
  ['deadline', 'lock/src/session.rs', 'Held && now < lock.valid_until', 'Held && now <= lock.valid_until', /thinking it’s still the holder/],
  ['segment', 'message-log/src/batch.rs', '&& crc32c::crc32c(&bytes[CHECKED..]) == checksum', '', /keeps 456 bytes, but it should keep 304/],
  ['segment', 'message-log/src/segment.rs', 'scan.damaged = another_behind(bytes, at);', '', /must report damage/],
  ['storm', 'rpc/src/client.rs', 'backoff..backoff * 2', 'backoff..backoff + backoff / 1000', /no jitter/],
  ['storm', 'rpc/src/client.rs', 'spent.saturating_sub(1)', 'spent.saturating_sub(5)', /retries here, but their budgets allow only 30/],
  ['storm', 'rpc/src/client.rs', '2u32.saturating_pow(attempts - 1)', 'attempts', /After attempt 3, a client waits for 3\d\d/],
  ['majorities', 'raft/src/membership.rs', 'latest_index() > self.commit_index {', 'latest_index() >= self.commit_index {', /remove S3, but doesn’t/],
  ['majorities', 'raft/src/membership.rs', '!self.has_committed_in_term()', 'false', /S3 must reject/],
  ['majorities', 'raft/src/membership.rs', 'if self.history.latest_index() > self.commit_index', 'if false', /first change isn’t committed/],
];

const variantsOf = (lab) => new URL(`../labs/${lab}/variants/`, import.meta.url);

function solveDifferently(lab, name = VARIANTS[lab]) {
  const variant = new URL(name, variantsOf(lab));
  solve(`${lab}/src`);
  if (fs.statSync(variant).isDirectory()) fs.cpSync(variant, path.join(given.copy, 'labs', lab, 'src'), { recursive: true });
  else execFileSync('git', ['apply', '-p2', '--directory=labs'], { cwd: given.copy, input: fs.readFileSync(variant) });
}

// Puts the skeleton back, and returns the lab's `src`.
function restoreSkeleton(lab) {
  const sources = path.join(given.copy, 'labs', lab, 'src');
  fs.rmSync(sources, { recursive: true });
  fs.cpSync(new URL(`../../../labs/${lab}/src`, import.meta.url), sources, { recursive: true });
  return sources;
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
    return (await this.host.locator('[data-state=failed] > p, .fg-problem, .fg-missing, .lv-verdict').allInnerTexts()).join('');
  }

  async verdict() {
    await this.idle();
    return [await this.root.getAttribute('data-verdict'), (await this.find('.fg-review').innerText()).replace(/\s+/g, ' ')];
  }

  // Shows the figure with the code that `change` saves. While "Ours" is chosen, no half-saved code is compiled.
  async runs(change) {
    await this.switchTo('Ours');
    change();
    await this.switchTo('Yours');
    return this.verdict();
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
  const ownsAll = learner.find('.fg-drawing').getByText(/^100%$/);
  await check('nothing is compiled before the switch, and then the open task is named', async () => {
    assert.ok(!fs.existsSync(`${given.builds}/lab-copies`));
    await learner.switchTo('Yours');
    assert.match(await learner.problem(), /haven't written yet, in \S+ \(task 1\.\d\), at labs\/hash-ring\/src\/\w+\.rs:\d+/);
    assert.ok(fs.existsSync(`${given.builds}/lab-copies`));
  });
  await check('a wrong ring is drawn wrong, and right after a save, in two tabs', async () => {
    await learner.follows(() => solve('hash-ring/src/slot.rs'));
    await learner.follows(saveUnhashed);
    assert.deepEqual([await learner.problem(), await ownsAll.count()], ['', 1]);
    assert.match((await learner.verdict())[1], /our solution picks a different server/);
    const other = await Learner.at(run);
    await other.switchTo('Yours');
    await other.root.getByRole('slider').fill('3');
    await other.follows(() => learner.follows(() => solve(RING)));
    assert.equal(await arcs.count(), 15);
    assert.match((await learner.verdict())[1], /The same as ours/);
    assert.deepEqual([await learner.drawing(), await other.drawing()], [ours, ours]);
    await other.close();
  });
  const inTask = 'Ring::insert \\(task 1.2\\), at';
  for (const [name, code, wanted] of [
    ['a compile error', 'no_such_function();', "doesn't compile: .*no_such_function.*LINE"],
    ['a panic', 'debug_assert!(replica > 9, "<too few>");', `panicked in ${inTask} LINE: <too few>`],
    ['a panic in a library', 'let _ = std::time::Duration::MAX * 2;', `panicked in ${inTask} labs/.*overflow`],
    ['an endless loop', `loop { ${INSERT} }`, `never returns from ${inTask} labs/`],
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
    assert.match(await learner.problem(), /haven't written yet, in Raft::reset_election_timer \(task 1.2\)/);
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
    assert.match(await learner.problem(), /never returns from Raft::on_vote \(task 1.6\)/);
    const line = await learner.follows(() => save(ELECTION, VOTE, 'self.leader_id.unwrap();'));
    assert.match(await learner.problem(), new RegExp(`panicked in Raft::on_vote .* at ${line}: .*None`));
  });
  await check('the run plays on after the fix, and after a save that does not compile at first', async () => {
    await learner.page.emulateMedia({ reducedMotion: 'no-preference' });
    await learner.follows(() => solve(ELECTION));
    await learner.passes(await learner.now());
    await learner.follows(() => save(ELECTION, VOTE, 'if {'));
    assert.match(await learner.problem(), /doesn't compile: .*labs\/raft\/src\/election.rs:\d+/);
    await learner.follows(() => solve(ELECTION));
    await learner.passes(await learner.now());
    assert.equal(await learner.problem(), '');
  });
  await learner.close();
}

async function skippedMoves() {
  const learner = await Learner.at(runs.find(({ scene }) => scene === 'elections'));
  const saveSlowTimer = () => save(ELECTION, 'cx.set_timer_within(Timer::Election, cx.cfg().election_timeout.clone());', 'cx.set_timer(Timer::Election, cx.cfg().election_timeout.end * 9);');
  const warning = learner.find('.lv-warning');
  const counts = () => Promise.all(['.lv-warning', '.lv-marks .lv-skipped', '.lv-marks i'].map((selector) => learner.find(selector).count()));

  await check('a move that a save makes impossible is named, also after a rewind', async () => {
    solve(ELECTION);
    await learner.switchTo('Yours');
    const message = await learner.stepTo('.cl-message[data-offers*="[drop"]');
    await learner.make((await message.getAttribute('data-offers')).match(/drop[^\]]*/)[0]);
    const time = await learner.now();
    assert.deepEqual(await counts(), [0, 0, 1]);

    await learner.follows(saveSlowTimer);
    assert.match(await warning.innerText(), /One move was no longer possible.* Skipped: Drop a message from \S+ to \S+ at \d+ ms\./s);
    assert.match(await learner.find('.lv-note').innerText(), /check that they still hit the right messages/);
    assert.deepEqual(await counts(), [1, 1, 1]);

    await learner.seek(0);
    assert.deepEqual(await counts(), [0, 0, 1]);
    await learner.seek(time);
    assert.deepEqual(await counts(), [1, 1, 1]);
  });
  await check('a skipped move happens again once a save makes it possible, and "Start over" leaves no note', async () => {
    await learner.follows(() => solve(ELECTION));
    assert.deepEqual([...(await counts()), await learner.find('.cl-lost[data-message]').count()], [0, 0, 1, 1]);

    await learner.follows(saveSlowTimer);
    assert.deepEqual(await counts(), [1, 1, 1]);
    await learner.press('Start over');
    assert.equal(await learner.find('.lv-note').textContent(), '');
  });
  await learner.close();
}

async function wholeRoute() {
  const solutions = { raft: 'foreign-pipelined', 'two-phase-commit': 'foreign-one-log' };
  for (const run of runs.filter(({ lab, puzzle }) => lab in solutions && !puzzle)) {
    await check(`whole route, ${run.page}: names an unwritten function of that route, and runs a foreign solution`, async () => {
      const sources = restoreSkeleton(run.lab);
      execFileSync('cargo', ['--quiet', 'lab', 'route', run.lab, 'whole'], { cwd: given.copy, stdio: 'pipe' });
      const learner = await Learner.at(run);
      await learner.switchTo('Yours');
      if (!run.figure && !(await learner.problem())) await learner.key('End');
      assert.match(await learner.problem(), /haven't written yet, in \w+::boot, at labs\/[\w-]+\/src\/whole/);

      await learner.switchTo('Ours');
      fs.cpSync(new URL(`../labs/${run.lab}/${solutions[run.lab]}`, import.meta.url), sources, { recursive: true });
      await learner.switchTo('Yours');
      if (!run.figure) await learner.key('End');
      assert.equal(await learner.problem(), '');
      if (run.figure) assert.equal((await learner.verdict())[0], 'right');
      assert.ok(await learner.find('.fg-drawing > *, .cl-disc').first().isVisible());
      await learner.close();
    });
  }
}

async function handout() {
  const switchable = runs.filter((run) => run.lab !== 'toys' && !run.puzzle && (run.lab !== 'rpc' || run.figure));
  await check('the handout has the figures, the first pictures and the elections', () => assert.ok(switchable.length >= 15));
  for (const run of switchable) {
    await check(`handout, ${run.page}: names an open task, and runs another right solution than ours`, async () => {
      restoreSkeleton(run.lab);
      const learner = await Learner.at(run);
      await learner.switchTo('Yours');
      if (!run.figure && !(await learner.problem())) await learner.key('End');
      assert.match(await learner.problem(), /haven't written yet, in .* at labs\//);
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

async function verdicts(run) {
  const learner = await Learner.at(run);
  const variants = fs.readdirSync(variantsOf(run.lab)).filter((name) => !name.startsWith('after-stage'));
  await check(`${run.figure}: none of ${variants.length} right solutions is marked as wrong`, async () => {
    for (const name of variants) {
      const [verdict, text] = await learner.runs(() => solveDifferently(run.lab, name));
      assert.deepEqual([verdict, await learner.find('.fg-wrong').count()], ['right', 0], `${name}: ${text}`);
    }
  });
  for (const [, file, old, changed, wanted] of MISTAKES.filter(([figure]) => figure === run.figure)) {
    await check(`${run.figure}: a mistake in ${file} is named and marked`, async () => {
      const [verdict] = await learner.runs(() => [solve(`${run.lab}/src`), save(file, old, changed)]);
      if (verdict === 'elsewhere') await learner.root.getByRole('button', { name: 'Show me' }).press('Enter');
      assert.match((await learner.verdict())[1], wanted);
      // A probe's example is not drawn, so nothing in the drawing may be marked for it.
      assert.equal((await learner.find('.fg-wrong').count()) === 0, wanted.source.startsWith('smaller example'));
      await accessible(learner.page, ['navy', 'light'], run.selector);
    });
  }
  if (run.figure === 'scan') {
    await check('scan: an open task blanks only its own policy', async () => {
      await learner.root.getByRole('slider').fill('8');
      const open = () => [solve('cache/src'), save(SIEVE, HAND, 'todo!("task 3.5");')];
      assert.equal((await learner.runs(open))[0], 'open');
      assert.match(await learner.problem(), /^SIEVE: to do\s.*Sieve::evict \(task 3.5\)[^\n]*$/);
      assert.equal(await learner.find('.fg-panel').count(), 2);
    });
  }
  await learner.close();
}

async function figures() {
  for (const run of runs.filter(({ figure }) => figure && figure === (given.only ?? figure))) await verdicts(run);
}

const PARTS = { clone: [ring, raft, skippedMoves, wholeRoute], handout: [handout, figures], figures: [figures], whole: [wholeRoute] };
for (const checks of PARTS[given.part]) await checks();
await finish();
