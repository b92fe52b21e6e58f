// What a link contains, and what the sender's and the recipient's pages say about it.
import assert from 'node:assert/strict';
import { check } from '../harness.mjs';
import { Reader } from './reader.mjs';

// With reduced motion, a diagram waits at its start.
const STILL = { reducedMotion: 'reduce' };

const notes = (reader) => reader.find('.lv-note').textContent();
const crashes = (reader) => reader.find('.cl-node.cl-down').count();
const follow = (reader, link) => reader.page.evaluate((to) => location.assign(to), link);

async function share(reader) {
  await reader.press('Share');
  return reader.find('.lv-note input').inputValue();
}

export async function sharing(url, run) {
  const sender = await Reader.at(url, run, STILL);
  await sender.seek(329_000);
  await sender.make('crash 2');
  await sender.seek(309_000);
  const beforeCrash = await share(sender);
  const recipient = await Reader.at(beforeCrash, run, STILL);
  const sharedNote = recipient.root.getByText('This is a shared run');

  await check('share: a link from before a move still has that move', async () => {
    await sharedNote.waitFor();
    assert.deepEqual([await recipient.now(), await crashes(recipient), await recipient.find('.lv-marks i').count()], [309_000, 0, 1]);

    for (const reader of [sender, recipient]) await reader.seek(700_000);
    assert.equal(await crashes(recipient), 1);
    assert.equal(await recipient.seen(), await sender.seen());
  });
  await check('share: a note only shows at its own moment, and a second link is for the new one', async () => {
    assert.deepEqual([await notes(sender), await notes(recipient)], ['', '']);

    await follow(recipient, await share(sender));
    await sharedNote.waitFor();
    assert.deepEqual([await recipient.now(), await crashes(recipient)], [700_000, 1]);

    for (const reader of [sender, recipient]) await reader.press('Start over');
    assert.deepEqual([await notes(sender), await notes(recipient)], ['', '']);
  });
  await check('share: a link from a playing diagram is for the moment at which it stops', async () => {
    await sender.page.emulateMedia({ reducedMotion: 'no-preference' });
    await sender.press('Play');
    await sender.passes(0);
    const link = await share(sender);
    assert.equal(parseInt(link.split('~').at(-2), 36), await sender.now());
  });
  await check('share: Back from a heading keeps the moves made since, but following the link again doesn’t', async () => {
    const { page } = sender;
    const link = page.url(), sharedAt = await sender.now();
    const toHeading = () => page.locator('main h2 > a.header').first().click();
    await sender.seek(sharedAt + 1000);
    await sender.make('crash 1');

    await toHeading();
    await page.evaluate(() => new Promise((resolve) => {
      addEventListener('hashchange', () => resolve());
      history.back();
    }));
    assert.equal(page.url(), link);
    // The engine responds in order, so if Back had opened the link, it would be on the screen by now.
    await sender.seek(sharedAt + 2000);
    assert.deepEqual([await sender.now(), await crashes(sender)], [sharedAt + 2000, 1]);

    await toHeading();
    await follow(sender, link);
    await sender.root.getByText('This is a shared run').waitFor();
    assert.deepEqual([await sender.now(), await crashes(sender)], [sharedAt, 0]);
  });
  await check('share: the time diagram follows Back and Forward between two links', async () => {
    const events = recipient.find('trace-player[data-ready=yes] .trace-events');
    await recipient.press('Time diagram');
    await events.waitFor({ state: 'attached' });

    for (const [turn, time, hasCrash] of [['goBack', 309_000, false], ['goForward', 700_000, true], ['goBack', 309_000, false]]) {
      await recipient.page[turn]();
      await recipient.has(`[data-now="${time}"][data-busy=false]`);
      assert.equal(/crashes/.test(await events.textContent()), hasCrash);
    }
  });
  await check('share: a link from an earlier release opens at its moment', async () => {
    await follow(recipient, `${url}#run/raft/1~raft~five~1~~~6m94~139nfrp`);
    await recipient.has('[data-busy=false]:not(:has(.lv-marks i))');
    assert.equal(await recipient.now(), parseInt('6m94', 36));
    assert.match(await notes(recipient), /This is a shared run|The lab has changed since/);
  });
  await sender.close();
  await recipient.close();
}
