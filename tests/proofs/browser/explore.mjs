// What a browser sees of the page of `cargo lab explore`. Builds nothing: ./explore.sh builds and serves, then calls this.
//
//   node explore.mjs --url URL --copy FOLDER
//
// --url: the book of a workbook whose learner has finished the labs lock and raft, served; --copy: that workbook's folder.
import fs from 'node:fs';
import path from 'node:path';
import { THEMES, accessible, check, done, finish, must, open as visit } from './harness.mjs';
import { ASKS_FOR_MORE, FREES_ANY_LEASE, replayLock, replayPage, saveLock } from './learner.mjs';

// A click may wait for a build on a busy machine.
const PATIENCE = { timeout: 300_000 };
const given = {};
for (let i = 2; i < process.argv.length; i += 2) given[process.argv[i].replace(/^--/, '')] = process.argv[i + 1];

async function open(fragment = '', options = {}, lab = 'lock') {
  const page = await visit(new URL(`explore-${lab}.html${fragment}`, given.url).href, options);
  await page.locator('lab-explore[data-steps]').waitFor(PATIENCE);
  return page;
}

const at = (page) => page.locator('lab-explore').evaluate((one) => [one.dataset.hash, +one.dataset.steps]);
const steps = (page, n) => page.waitForFunction((n) => document.querySelector('lab-explore').dataset.steps === String(n) && !document.querySelector('lab-explore').hasAttribute('aria-busy'), n, PATIENCE);

// Without a pointer: Tab until the name, a text or a pattern, is reached; then Enter.
async function press(page, name) {
  const label = () => page.evaluate(() => document.activeElement.getAttribute('aria-label') || document.activeElement.textContent);
  for (let i = 0; i < 250; i++) {
    const here = await label();
    if (typeof name === 'string' ? here === name : name.test(here)) return page.keyboard.press('Enter');
    await page.keyboard.press('Tab');
  }
  throw new Error(`no Tab leads to “${name}”`);
}

// Opens the menu of something in the picture, and chooses from it: by keyboard, and by pointer.
async function choose(page, what, action) {
  await press(page, what);
  await press(page, action);
}

async function click(page, what, action, how = 'click') {
  await page.locator('.cl').getByRole('button', { name: what }).first()[how]();
  await page.getByRole('dialog').getByRole('button', { name: action, exact: true })[how]();
}

const stateOf = (page, name) => page.locator('.le-card', { has: page.locator('h2', { hasText: name }) }).textContent();
// The player below has cards too, for the event that it shows.
const drawingOf = (page, name) => page.locator('.cl-card:not(trace-player *)', { has: page.locator('.cl-head b', { hasText: name }) }).textContent();

async function byKeyboard() {
  const page = await open();
  let granted, link;
  await check('a lock is granted by keyboard alone, and what changed is said', async () => {
    await choose(page, /^client A/, 'lock job');
    await steps(page, 1);
    await choose(page, /from client A to lock server$/, 'Deliver');
    await steps(page, 2);
    const server = await stateOf(page, 'lock server');
    must(/changed, was none/.test(server), `the server's card: ${server}`);
    await choose(page, 'granted from lock server to client A', 'Deliver');
    await steps(page, 3);
    const client = await stateOf(page, 'client A');
    must((await drawingOf(page, 'client A')).includes('holds the lock'), 'the drawing of the lab does not show the holder');
    must(client.includes('changed, was none'), `A's card: ${client}`);
    must((await page.locator('.le-says').textContent()).includes('client A receives “granted” from lock server'), 'the step is not announced');
    must((await page.locator('.le-run .tp-said').textContent()).includes('locked'), 'the player does not show the answer');
    granted = await at(page);
  });
  await check('a message is dropped, and a step back leads to where it was', async () => {
    await choose(page, /^client B/, 'lock job');
    await steps(page, 4);
    const asked = await at(page);
    await choose(page, /from client B to lock server$/, 'Drop');
    await steps(page, 5);
    must((await page.locator('.le-path li').last().textContent()).startsWith('the network loses “set B1 for 1000 ms”'), 'the path has no words for it');
    must((await at(page))[0] !== asked[0], 'nothing has changed');
    await page.keyboard.press('u');
    await steps(page, 4);
    must((await at(page))[0] === asked[0], 'back is elsewhere');
    await press(page, 'Back to here: after step 3');
    await steps(page, 3);
    must((await at(page))[0] === granted[0], 'back to step 3 is elsewhere');
  });
  await check('the focus stays on its button after a step', async () => {
    await press(page, 'Let 100 ms pass');
    await steps(page, 4);
    must((await page.evaluate(() => document.activeElement.textContent)) === 'Let 100 ms pass', 'the focus is lost');
    await page.keyboard.press('Enter');
    await steps(page, 5);
    must((await page.locator('.le-says').textContent()).startsWith('200 ms, 5 steps'), 'time does not pass');
  });
  await check('a handler is cut, a node is down, and starts again', async () => {
    await page.locator('.le-fate').focus();
    await page.keyboard.type('crashes before');
    await choose(page, /^client B/, 'lock job');
    await steps(page, 6);
    await choose(page, 'client B, crashed', 'Restart');
    await steps(page, 7);
    await choose(page, /^client A/, 'Cut off');
    await steps(page, 8);
    await choose(page, /^client A/, 'unlock job');
    await steps(page, 9);
    must((await page.locator('.cl-cut').count()) > 0, 'no link is drawn as cut');
    must((await page.locator('.cl-message').count()) === 0, 'a cut link carries a message');
  });
  await check('the path is saved as a regression', async () => {
    await press(page, 'Save as a regression');
    await page.getByText('Saved as path-1', { exact: false }).first().waitFor(PATIENCE);
    const kept = JSON.parse(fs.readFileSync(path.join(given.copy, '.lab/regressions/lock.json'), 'utf8')).entries;
    must(kept.length === 1 && kept[0].scene === 'plain' && kept[0].steps.length === 9, JSON.stringify(kept));
    link = new URL(page.url()).hash;
  });
  await check('axe: picture, path and player in five themes, and a menu', async () => {
    await accessible(page, THEMES);
    await press(page, /^client A/);
    await accessible(page, ['light', 'coal']);
    await page.keyboard.press('Escape');
  });
  await check('a crash of the server takes the tick from the one invariant that is no longer checked', async () => {
    const unchecked = (shown) => shown.locator('.le-invariants .le-unchecked').allTextContents();
    const again = await open(link);
    must((await unchecked(again)).length === 0, 'the crash of a client has stopped a check');
    await choose(again, /^lock server/, 'Crash');
    await steps(again, 10);
    const stopped = (await unchecked(again)).join();
    must(stopped === 'ServiceMutex: not checked after a crash', stopped);
    await done(again);
  });
  await check('the link leads to the same state; the browser’s Back is a step back', async () => {
    const before = await at(page), again = await open(link);
    must((await at(again)).join() === before.join(), 'the link leads elsewhere');
    await again.keyboard.press('Tab');
    await press(again, 'Let 100 ms pass');
    await steps(again, 10);
    await again.goBack();
    await steps(again, 9);
    must((await at(again))[0] === before[0], 'Back leads elsewhere');
    await done(again);
  });
  await done(page);
}

async function starts() {
  await check('a run of the book is taken up, and a violation is shown by name', async () => {
    const page = await open('#from=lock/failover');
    await page.getByText('ServiceMutex is broken:').waitFor(PATIENCE);
    must((await page.locator('.le-fails').textContent()).includes('ServiceMutex'), 'the invariant is not marked');
    await press(page, /^client A/);
    must((await page.getByRole('dialog').getByRole('button').count()) === 0, 'a step is offered after the violation');
    await page.keyboard.press('Escape');
    must((await page.locator('.le-run .tp-broken').textContent()).includes('ServiceMutex'), 'the player does not show it');
    await accessible(page, ['light', 'coal']);
    const [, taken] = await at(page);
    await press(page, 'Step back');
    await steps(page, taken - 1);
    must(!(await page.locator('.le-alert').textContent()), 'the violation stays');
    await done(page);
  });
  await check('a bug page leads here from its run', async () => {
    const page = await open();
    await page.goto(new URL('lock/bugs.html', given.url).href, PATIENCE);
    await page.locator('trace-player a', { hasText: 'Explore this run by hand' }).first().click(PATIENCE);
    await page.locator('lab-explore[data-steps]').waitFor(PATIENCE);
    must((await at(page))[1] > 5, 'the run is not taken up');
    await done(page);
  });
  await check('a step that cannot be taken is said, and what comes before it stands', async () => {
    const page = await open('#scene=plain&step=ask+0%401+Lock&step=fire+1+Nothing');
    must((await at(page))[1] === 1, 'the first step is lost');
    must((await page.locator('.le-notes').textContent()).includes("isn't possible"), 'no word of it');
    await done(page);
  });
  await check('narrow: a finger takes steps, and nothing sticks out at 360 pixels', async () => {
    const page = await open('#scene=fenced', { viewport: { width: 360, height: 740 }, hasTouch: true });
    await click(page, /^client A/, 'lock job', 'tap');
    await steps(page, 1);
    await click(page, /from client A to lock server$/, 'Deliver', 'tap');
    await steps(page, 2);
    const out = await page.evaluate(() => [...document.querySelectorAll('lab-explore *')].filter((one) => !one.closest('.le-run') && one.getBoundingClientRect().right > 361).map((one) => one.outerHTML.slice(0, 90)));
    must(!out.length, out.join('\n'));
    await done(page);
  });
}

// The runner's answers are real. Only the views in them are replaced, as if the learner had written another `View`.
async function otherViews() {
  const views = { 'other fields': { mine: 'abc' }, 'other types': { leases: 'abc' }, 'other parts': { leases: [{ name: 'abc' }] }, 'no fields': 'abc', markup: { mine: '<i>abc</i>' } };
  await check('a view that does not fit the lab’s drawing is shown as its fields', async () => {
    const page = await open();
    for (const [i, [kind, view]] of Object.entries(views).entries()) {
      await page.route('**/.lab/explore/lock', async (route) => {
        const answer = await (await route.fetch(PATIENCE)).json();
        answer.frame.nodes.find((node) => node.name === 'lock server').view = view;
        await route.fulfill({ json: answer });
      }, { times: 1 });
      await page.getByRole('button', { name: 'Let 100 ms pass' }).click();
      await steps(page, i + 1);
      const drawn = await drawingOf(page, 'lock server');
      must(drawn.includes(kind === 'markup' ? view.mine : 'abc') && !drawn.includes('undefined'), `${kind}: ${drawn}`);
      must((await drawingOf(page, 'client A')).includes('no lease'), `${kind}: the other nodes lose their drawing`);
    }
    await done(page);
  });
}

async function raft() {
  await check('raft: clicks on timers, messages and nodes elect a leader and crash it', async () => {
    const page = await open('', {}, 'raft');
    await click(page, 'Timer of S1: election timeout', 'Fire');
    await steps(page, 1);
    must((await drawingOf(page, 'S1')).includes('candidate'), 'S1 is no candidate');
    await click(page, /from S1 to S2$/, 'Deliver');
    await steps(page, 2);
    await click(page, /from S2 to S1$/, 'Deliver');
    await steps(page, 3);
    await click(page, /^S1, .*leader$/, 'Crash');
    await steps(page, 4);
    await choose(page, 'Timer of S3: election timeout', 'Fire');
    await steps(page, 5);
    must((await stateOf(page, 'S3')).includes('Candidate'), 'S3 is no candidate');
    await page.keyboard.press('u');
    await steps(page, 4);
    must((await stateOf(page, 'S3')).includes('Follower'), 'back is elsewhere');
    await accessible(page, ['light', 'coal']);
    const invariants = await page.locator('.le-invariants li').allTextContents();
    must(invariants.length && invariants.every((text) => text.includes('not checked after a crash')), invariants.join());
    await done(page);
  });
  await check('raft: one link is cut and repaired', async () => {
    const page = await open('', {}, 'raft');
    await page.locator('.cl-link[data-link="2 3"] .cl-reach').click({ force: true });
    await page.getByRole('button', { name: 'Cut the link', exact: true }).click();
    await steps(page, 2);
    await click(page, 'Timer of S2: election timeout', 'Fire');
    await steps(page, 3);
    const sent = await page.locator('.cl-message').evaluateAll((all) => all.map((one) => one.ariaLabel));
    must(sent.length === 1 && sent[0].endsWith('from S2 to S1'), sent.join());
    await choose(page, /^S3,/, 'Repair the link to S2');
    await steps(page, 5);
    must((await page.locator('.cl-cut').count()) === 0, 'the link stays cut');
    await done(page);
  });
  await check('raft: a bug page leads here from its run', async () => {
    const page = await open('', {}, 'raft');
    await page.goto(new URL('raft/bugs.html', given.url).href, PATIENCE);
    await page.locator('h2[id^="g1-"] ~ trace-player a', { hasText: 'Explore this run by hand' }).first().click(PATIENCE);
    await page.locator('lab-explore[data-steps]').waitFor(PATIENCE);
    must((await at(page))[1] > 3, 'the run is not taken up');
    await done(page);
  });
}

async function wrongCode() {
  const file = path.join(given.copy, 'labs/lock/src/table.rs');
  const good = fs.readFileSync(file, 'utf8'), { atime, mtime } = fs.statSync(file);
  await check('code that does not compile is said, and the way back is another save', async () => {
    const page = await open();
    fs.writeFileSync(file, `${good}\nfn broken( {`);
    await choose(page, /^client A/, 'lock job');
    await page.getByText("Your code doesn't compile.").waitFor(PATIENCE);
    must((await page.locator('.le-alert').textContent()).includes('table.rs'), 'no place');
    await page.getByRole('button', { name: 'Save as a regression' }).click();
    await page.getByText('Not saved:').waitFor();
    fs.writeFileSync(file, good);
    fs.utimesSync(file, atime, mtime);
    await page.locator('[data-do=again]').focus();
    await page.keyboard.press('Enter');
    await page.getByText('1 step. Now: a client asks client A').waitFor(PATIENCE);
    await done(page);
  });
}

// A's release arrives after its lease has expired and B has taken the lock. Returns the number of steps.
async function releaseLate(page) {
  const deliver = (route) => () => click(page, new RegExp(`from ${route}$`), 'Deliver');
  const wait = () => page.getByRole('button', { name: 'Let 100 ms pass' }).click();
  const moves = [
    () => click(page, /^client A/, 'lock job'), deliver('client A to lock server'), deliver('lock server to client A'),
    () => click(page, /^client A/, 'unlock job'), ...Array(11).fill(wait),
    () => click(page, /^client B/, 'lock job'), deliver('client B to lock server'), deliver('client A to lock server'),
  ];
  for (const [i, move] of moves.entries()) {
    await move();
    await steps(page, i + 1);
  }
  return moves.length;
}

async function changedCode() {
  saveLock(FREES_ANY_LEASE);
  const page = await open('#scene=plain');
  const button = (name) => page.getByRole('button', { name }).click();
  await check('the menu for the next handler is wide enough for its choices', async () => {
    const [width, needed] = await page.locator('.le-fate').evaluate((menu) => {
      const shown = menu.offsetWidth;
      menu.style.width = 'max-content';
      return [shown, menu.offsetWidth];
    });
    must(width >= needed, `${width} of ${needed} pixels`);
  });
  await check('steps that new code cannot take are kept, and run again once they fit', async () => {
    const length = await releaseLate(page), link = page.url();
    for (const again of [() => button('Run again'), () => page.reload()]) {
      saveLock(FREES_ANY_LEASE, ASKS_FOR_MORE);
      await again();
      await steps(page, 1);
      must(page.url() === link && (await page.locator('.le-untaken').count()) === length - 1, 'the steps are lost');
      await button('Save as a regression');
      await page.getByText("Not saved: some of these steps aren't possible").waitFor();

      await button('Let 100 ms pass');
      await steps(page, 2);
      await page.goBack();
      await steps(page, 1);

      saveLock(FREES_ANY_LEASE);
      await button('Run again');
      await steps(page, length);
      await page.getByText('Ownership is broken:').waitFor();
    }
  });
  await check('after each save, the page says that its run is outdated, and hides the ticks', async () => {
    const notice = page.getByText('This run is from before your last edit');
    for (const edits of [[], [FREES_ANY_LEASE]]) {
      const notesTop = () => page.locator('.le-notes').evaluate((notes) => notes.offsetTop);
      const before = await notesTop();
      saveLock(...edits);
      await notice.waitFor();
      must((await notesTop()) === before, 'the notice moves the buttons');
      must(await page.locator('.le-invariants').isHidden(), 'the ticks stay');
      await button('Run again');
      await notice.waitFor({ state: 'detached' });
      must((await page.locator('.le-invariants .le-fails').count()) === edits.length, 'the verdict is for the old code');
      const ticks = await page.locator('.le-invariants [data-key="check"]').count();
      must(edits.length ? ticks === 0 : ticks > 0, `${ticks} invariants have a tick`);
    }
  });
  await check('the replay of a saved path has lines and a takeover, and follows each save', async () => {
    await button('Save as a regression');
    replayLock(await page.locator('.le-notes b').textContent(), 1);
    await page.goto(new URL('replay.html', given.url).href);
    const { select, shows, lacks, press: pressButton } = await replayPage(page);
    await shows('look', /table\.rs:\d+|release/);
    await select('answers locked');
    await shows('source', /\.rs:\d+/);
    await pressButton('Take over here');
    await shows('offers', 'Choose what happens next');
    await pressButton('10 ms');
    await shows('offers', 'Undo “10 ms”');
    await pressButton('Back to the failure');
    await shows('broken', 'Ownership');

    saveLock(FREES_ANY_LEASE, ASKS_FOR_MORE);
    await shows('stuck', "can't follow this path");
    await lacks('status', /passes/);
    saveLock(FREES_ANY_LEASE);
    await shows('broken', 'Ownership');
    saveLock();
    await shows('holds', 'This run passes');
    await shows('parting', 'The two runs diverge here');
  });
  await done(page);
  saveLock();
}

await byKeyboard();
await starts();
await otherViews();
await raft();
await wrongCode();
await changedCode();
await check('a page of another site is refused', async () => {
  const answer = await fetch(new URL('.lab/explore/lock', given.url), { method: 'POST', headers: { Origin: 'http://book.example' }, body: '{}' });
  must(answer.status === 403, `${answer.status}`);
});
await finish();
