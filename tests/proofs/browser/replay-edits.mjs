// The replay page only says what's true of the run that it shows, while the learner edits their lock. `explore.sh` starts this.
//
//   node replay-edits.mjs --url ADDRESS --copy WORKBOOK
import { check, done, finish, must, open } from './harness.mjs';
import { COUNTS_FROM_THE_REPLY, FREES_ANY_LEASE, LATE_UNLOCK, SLOW_REPLY, option, replayLock, replayPage, saveLock, testLock } from './learner.mjs';

const beforeTheModule = (text) => ['session.rs', 'mod given;', `${text}\nmod given;`];

// Opens the replay of `test` on code with these edits. The test fails if there are any.
const checkReplay = (name, test, edits, work) => check(name, async () => {
  saveLock(...edits);
  replayLock(test, edits.length ? 1 : 0);
  const page = await open(new URL('replay.html', option('--url')).href);
  try {
    await work(await replayPage(page));
  } finally {
    await done(page);
  }
});

await checkReplay('a step opens at the line that changed a field', SLOW_REPLY, [], async ({ select, shows }) => {
  await select('client A receives');
  await shows('here', /lock\.\w+ = /);
});

await checkReplay('a filter without matches says so, and shows no step', SLOW_REPLY, [], async ({ page, part, shows, lacks }) => {
  for (const filter of ['zebra', 'giraffe']) {
    await page.getByPlaceholder('Filter the steps').fill(filter);
    await part('no-match').waitFor();
    await lacks('side', /./);
    await page.getByPlaceholder('Filter the steps').fill('');
    await shows('step', /Step \d/);
    must(await part('no-match').isHidden(), 'the notice stays');
  }
});

await checkReplay('a pass is not reported under a later failure', LATE_UNLOCK, [FREES_ANY_LEASE, COUNTS_FROM_THE_REPLY], async ({ shows, lacks }) => {
  saveLock(COUNTS_FROM_THE_REPLY);
  await shows('status', 'This run passes now, and so does stage');
  replayLock(SLOW_REPLY, 1);
  await shows('broken', 'ConservativeClient');
  await lacks('status', /./);

  saveLock();
  await shows('status', 'This run passes now, and so does stage');
  saveLock(COUNTS_FROM_THE_REPLY);
  await shows('broken', 'ConservativeClient');
  await lacks('status', /passes/);
  await shows('status', 'the test fails.');
});

// Only unit tests notice this, and they don't record a run.
const RENEWS_FOR_TOO_LONG = ['table.rs', 'lease.until = Some(now + ttl);', 'lease.until = Some(now + ttl + ttl);'];

await checkReplay("a reload keeps the stage's result next to a run that passes", LATE_UNLOCK, [FREES_ANY_LEASE], async ({ page, shows, lacks }) => {
  saveLock(RENEWS_FOR_TOO_LONG);
  await shows('status', "This run passes now, but stage 1 doesn't");
  await page.reload();
  await shows('status', "This run passes now, but stage 1 doesn't");
  await shows('status', 'Show the latest failure');

  replayLock(SLOW_REPLY, 0);
  await page.reload();
  await shows('title', SLOW_REPLY);
  await lacks('status', /./);
});

await checkReplay('a failure without a run leaves the page its run, which follows the next save', LATE_UNLOCK, [FREES_ANY_LEASE], async ({ press, shows, lacks }) => {
  saveLock(RENEWS_FOR_TOO_LONG);
  await shows('status', "This run passes now, but stage 1 doesn't");
  await press('Show the latest failure');
  await shows('status', /still the earlier one[^]*FAILED/);
  await shows('title', LATE_UNLOCK);

  saveLock();
  await shows('status', 'This run passes now, and so does stage 1');
  await lacks('status', /FAILED/);
});

await checkReplay('a stage with an unfinished task does not turn green through its latest failure', LATE_UNLOCK, [FREES_ANY_LEASE], async ({ press, shows }) => {
  testLock('1', 1);
  saveLock(['table.rs', 'lease.until = Some(now + ttl);', 'todo!();']);
  await shows('status', "This run passes now, but stage 1 doesn't");
  await press('Show the latest failure');
  await shows('status', 'what else is left to do');
});

await checkReplay('an edit that only changes a field is a difference, and a comment is not', SLOW_REPLY, [COUNTS_FROM_THE_REPLY], async ({ shows }) => {
  const shorter = ['session.rs', 'deadline(cx.now(), lock.ttl,', 'deadline(cx.now(), lock.ttl - Duration::from_millis(5),'];
  saveLock(COUNTS_FROM_THE_REPLY, shorter);
  await shows('status', 'the test still fails.');
  await shows('parting', 'valid_until');

  saveLock(COUNTS_FROM_THE_REPLY, shorter, beforeTheModule('// A comment.'));
  await shows('status', 'the test still fails, and no step differs.');

  saveLock();
  await shows('status', 'and so does stage 2');
  await shows('parting', 'valid_until');
  await shows('here', 'lock.valid_until = ');
});

await checkReplay('code that does not compile leaves the lines that ran', SLOW_REPLY, [COUNTS_FROM_THE_REPLY], async ({ page, part, clickStep, shows, lacks }) => {
  const highlighted = async () => {
    const lines = [];
    for (const button of await part('look').getByRole('button').all()) {
      await clickStep(button);
      lines.push(...(await part('here').allTextContents()));
    }
    return lines.join('\n');
  };
  const before = await highlighted();
  must(before, 'no line is highlighted');

  saveLock(COUNTS_FROM_THE_REPLY, beforeTheModule('\n\n\n\n\n\nfn broken() -> u8 { "" }'));
  await shows('status', 'mismatched types');
  await lacks('status', /println/);
  must((await highlighted()) === before, 'other lines are highlighted');

  await page.reload();
  await shows('status', 'This run is from before your last edit');
  await shows('source', 'as it was before your last edit');
  must((await highlighted()) === before, 'other lines are highlighted after a reload');

  saveLock(COUNTS_FROM_THE_REPLY);
  await shows('status', 'no step differs');
  await lacks('status', /last edit|mismatched/);
});

await checkReplay('a takeover survives each save, and names a choice that has changed', SLOW_REPLY, [COUNTS_FROM_THE_REPLY], async ({ part, select, press, shows }) => {
  await select('lock server receives');
  await press('Take over here');
  await press('deliver');
  saveLock(COUNTS_FROM_THE_REPLY, beforeTheModule('// A comment.'));
  await shows('status', 'your choices are kept');
  await shows('offers', 'Undo “deliver”');

  await press('fire', part('offers').locator('li', { hasText: /timer .*renew/i }));
  await shows('offers', 'Undo “fire”');
  saveLock(COUNTS_FROM_THE_REPLY, ['session.rs', 'lock.asked_at + lock.ttl / 3', 'lock.asked_at + lock.ttl / 2']);
  await shows('status', /choice 2, .* has become/);

  await press('Undo “fire”');
  await shows('offers', 'Undo “deliver”');
  await press('Back to the failure');
  await shows('broken', 'ConservativeClient');
});

await checkReplay("a takeover tells messages apart, and ends the test's delays", SLOW_REPLY, [], async ({ page, part, select, press }) => {
  await select('asks client A');
  await press('Take over here');
  await press('deliver a copy');
  await press('deliver');
  const messages = await part('offers').locator('li', { hasText: 'lose' }).allTextContents();
  must(messages.length === 2 && messages.every((text) => text.includes(', sent at ')), messages.join('\n'));

  await press('1 s');
  const { rows, diagram } = await page.evaluate(async () => (await fetch('/.lab/replay', { method: 'POST', body: '{"for": "story", "whole": true}' })).json());
  const delays = diagram.arrows.filter((arrow) => arrow.received).map((arrow) => rows[arrow.received - 1].t - rows[arrow.sent - 1].t);
  must(delays.length > 4 && delays.every((micros) => micros < 100_000), delays.join());
});

saveLock();
await finish();
