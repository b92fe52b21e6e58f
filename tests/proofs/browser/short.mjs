// The short course in the book: its page, and the short view of its chapters.
import assert from 'node:assert/strict';
import { pageOf } from './each-page.mjs';
import { THEMES, accessible, check, done, must, open } from './harness.mjs';

// Words that are true only in the full course.
const FULL_ONLY = /\d+ points ·|own tests|✎|Checkpoint|to code\b|[Ss]tretch task|Every test stops/;

export async function shortCourse(book) {
  const page = await open(pageOf(book, 'introduction.html'));
  const visit = (name, rest = '') => page.goto(pageOf(book, name) + rest);
  const text = () => page.locator('main').innerText();
  const isInSight = (selector) => page.locator(selector).evaluate((one) => one.checkVisibility({ visibilityProperty: true }) && Math.abs(one.getBoundingClientRect().top) < 150);
  const goOn = page.locator('.short-attempt:visible a[href^="#what-happened"]').last();
  /** Follows the link at the end of each obvious version. */
  async function readToTheEnd() {
    while (!(await page.locator('.short-end').isVisible())) {
      const next = await goOn.getAttribute('href');
      await goOn.click();
      await page.locator(next).waitFor();
    }
  }
  const runnerSays = (isShort) => page.evaluate((detail) => dispatchEvent(new CustomEvent('lab-course', { detail })), isShort);

  await check('short: the address of "Ten evenings" leads to the list of steps', async () => {
    await visit('install.html');
    await page.goto(`${pageOf(book, 'introduction.html')}#ten-evenings`, { waitUntil: 'commit' });
    await page.waitForURL(/short-course\.html$/);
    const minutes = (await page.locator('.short-steps td:last-child').allTextContents()).map(Number);
    assert.equal(minutes.length, 15);
    must(Math.max(...minutes) <= 120 && minutes.reduce((sum, one) => sum + one) <= 16 * 60, `the steps take ${minutes} minutes`);
  });
  await check('short: the switch works by keyboard, says which view is on, and is remembered', async () => {
    await visit('raft/1-election.html');
    const full = await text();
    must(full.includes('Every test stops') && !full.includes('try the obvious'), 'the page does not begin with the full view');
    await page.getByRole('button', { name: 'Short course', pressed: false }).press('Enter');
    await page.reload();
    await page.getByRole('button', { name: 'Short course', pressed: true }).waitFor();
    assert.match(await text(), /Task 1\.6: try the obvious version first/);
  });
  await check('short: the page ends at each obvious version in turn, and remembers how far the reader is', async () => {
    await visit('raft/2-replication.html');
    const shows = async (...patterns) => Promise.all(patterns.map(async (pattern) => pattern.test(await text())));
    const parts = [/Task 2\.2: try the obvious/, /eager truncation/, /Task 2\.7: try the obvious/, /leader's own term|leader’s own term/];
    assert.deepEqual(await shows(...parts), [true, false, false, false]);
    assert.doesNotMatch(await page.locator('.on-this-page').innerText(), /When may the leader|store the entries/);
    const nextStep = page.locator('.mobile-nav-chapters.next');
    must(!(await nextStep.isVisible()), 'the next step is offered in the middle of this one');
    await goOn.click();
    await page.locator('#what-happened-2-2').waitFor();
    await page.reload();
    assert.deepEqual(await shows(...parts), [true, true, true, false]);
    await readToTheEnd();
    assert.match(await text(), /Task 2\.2: try[^]*just happened[^]*Task 2\.2: store[^]*Task 2\.7: try[^]*just happened[^]*Task 2\.7: commit/);
    must(await nextStep.isVisible(), 'the next step is not offered at the end');
  });
  await check('short: a step that the runner reports as done is open to its end', async () => {
    await visit('raft/2-replication.html');
    must(!(await page.locator('.short-end').isVisible()), 'the page is already open');
    await page.evaluate(() => dispatchEvent(new Event('lab-stage-done')));
    must(await page.locator('.short-end').isVisible(), 'the page still ends at the obvious version');
  });
  await check('short: the full view and paper get the order of the chapter back', async () => {
    const tasks = () => page.locator('h3[id^="task-2"]').evaluateAll((all) => all.slice(0, 3).map((one) => one.id.slice(5, 7)).join());
    assert.equal(await tasks(), '22,21,24');
    await page.evaluate(() => dispatchEvent(new Event('beforeprint')));
    assert.equal(await tasks(), '21,24,22');
    await page.evaluate(() => dispatchEvent(new Event('afterprint')));
    assert.equal(await tasks(), '22,21,24');
    await page.getByRole('button', { name: 'Full course' }).click();
    assert.equal(await tasks(), '21,24,22');
  });
  await check('short: the sidebar lists the headings in the order of the view', async () => {
    const listed = () => page.locator('.on-this-page a[href^="#"]').evaluateAll((all) => all.map((one) => one.hash.slice(1)));
    const headings = () => page.locator('main > :is(h2, h3)').evaluateAll((all) => all.map((one) => one.id));
    assert.deepEqual(await listed(), await headings());
    await page.getByRole('button', { name: 'Short course' }).click();
    assert.deepEqual(await listed(), await headings());
    assert.doesNotMatch(await page.locator('.on-this-page').innerText(), FULL_ONLY);
  });
  await check('short: a lent task opens by its button, and by a link', async () => {
    await visit('raft/1-election.html', '#what-happened-1-6');
    const type = page.locator('pre', { hasText: 'pub struct RequestVote' });
    must(!(await type.isVisible()), 'it is not folded');
    await page.locator('#task-13-start-an-election').getByRole('button', { expanded: false }).press('Enter');
    must(await type.isVisible(), 'it stays folded');
    await visit('cache/4-leases.html', '#try-herd');
    must(await isInSight('#try-herd'), 'a link from another page does not open the fold');
    await visit('cache/4-leases.html', '#task-46-load-once-for-many-tasks');
    must(await page.getByText('Four tasks call').isVisible(), 'a link in the page does not open a fold in a fold');
  });
  await check('short: a shared run opens its diagram, also if that isn’t a puzzle', async () => {
    const diagram = page.locator('#try-elections');
    const link = '#run/raft/1~raft~elections~1~~~0~0';
    await visit('raft/1-election.html');
    must(!(await diagram.isVisible()), 'the diagram is not hidden to begin with');
    await visit('raft/1-election.html', link);
    await diagram.waitFor();

    await page.reload();
    must(await diagram.isVisible(), 'a link from another page does not open the section');
  });
  await check('short: the arrow keys follow the steps, which show nothing of the full course', async () => {
    await visit('short-course.html');
    const steps = await page.locator('.short-steps a').evaluateAll((links) => links.map((link) => link.href));
    await page.goto(steps[0]);
    for (const [index, step] of steps.entries()) {
      await page.waitForURL(step);
      assert.match(await text(), new RegExp(`Step ${index + 1} of 15`));
      await readToTheEnd();
      assert.doesNotMatch(await text(), FULL_ONLY);
      assert.doesNotMatch(await page.locator('.on-this-page').innerText(), FULL_ONLY);
      assert.equal(await page.locator('.nav-chapters.previous').evaluate((link) => link.href), steps[index - 1] ?? pageOf(book, 'short-course.html'));
      await page.keyboard.press('ArrowRight');
    }
    await page.waitForURL(/short-course\.html#the-end$/);
  });
  await check("short: each step offers our code, collapsed, and only after the step's own work", async () => {
    await visit('short-course.html');
    const steps = await page.locator('.short-steps a').evaluateAll((links) => links.map((link) => link.href));
    for (const step of steps) {
      await page.goto(step);
      const offers = page.locator('main > details:has(.solution):visible');
      if (await goOn.count()) assert.equal(await offers.count(), 0, `${step} offers it before an obvious version`);
      await readToTheEnd();
      must((await offers.count()) > 0, `${step} doesn't offer it`);
      assert.equal(await page.locator('.solution:visible').count(), 0, `${step} shows it unasked`);
      const laterWork = page.locator('main > details:has(.solution) ~ :is(h3[id^="task-"]:not(.lent), .short-attempt)');
      assert.equal(await laterWork.count(), 0, `${step} offers it before a task`);
    }
  });
  await check('short: paper gets the full chapter', async () => {
    await visit('raft/1-election.html');
    await page.emulateMedia({ media: 'print' });
    const printed = await text();
    await page.emulateMedia({ media: null });
    for (const words of ['30 points', 'Every test stops', 'pub struct RequestVote']) must(printed.includes(words), `"${words}" is missing`);
    assert.doesNotMatch(printed, /Step 12 of|filled in for you|View:/);
  });
  await check('short: axe in five themes', () => accessible(page, THEMES, '.short-only, .short-switch, .lent'));
  await check('short: the runner changes the view, and the anchor stays in sight', async () => {
    await visit('raft/2-replication.html', '#task-24-answer-a-request');
    for (const isShort of [false, true]) {
      await runnerSays(isShort);
      assert.equal(await page.getByText('Step 13 of 15').isVisible(), isShort);
      must(await isInSight('#task-24-answer-a-request'), 'the anchor is lost');
    }
    must(!(await page.locator('.short-switch').isVisible()), 'the switch is still offered');
  });
  await done(page);
  await check('short: without JavaScript, the full chapter stands', async () => {
    const plain = await open(pageOf(book, 'raft/1-election.html'), { javaScriptEnabled: false });
    must(await plain.getByText('Every test stops').isVisible(), 'words of the full chapter are hidden');
    assert.equal(await plain.locator('.short-only:visible, .short-switch:visible').count(), 0);
    await done(plain);
  });
}
