// The free pictures: each runs and reacts. One of them also shows that time, links, keys and touch work.
import { THEMES, accessible, check, must } from '../harness.mjs';
import { Reader } from './reader.mjs';

const PHONE = { viewport: { width: 360, height: 800 }, hasTouch: true };

// A picture that has played, and stands at its start again.
async function rewound(url, run, options) {
  const reader = await Reader.at(url, run, options);
  await reader.passes(0);
  await reader.press('Pause');
  await reader.press('Start over');
  must((await reader.now()) === 0, 'it does not start again');
  return reader;
}

// The number of a node that the reader can crash.
async function crashable(reader) {
  return (await reader.find('.lv-try [data-action^=crash]').getAttribute('data-action')).split(' ')[1];
}

export async function reacts(url, run, themes) {
  await check(`${run.lab}: the picture plays, and reacts to a request, a lost message, a cut and a crash`, async () => {
    const reader = await rewound(url, run);
    await reader.stepTo('.lv-try [data-action^=ask]');
    await reader.make(await reader.find('.lv-try [data-action^=ask]').getAttribute('data-action'));
    const message = await reader.stepTo('.cl-message[data-offers*="[drop"]'), id = await message.getAttribute('data-message');
    await reader.make((await message.getAttribute('data-offers')).match(/drop[^\]]*/)[0]);
    must(await reader.find(`.cl-lost[data-message="${id}"]`).count(), 'the message is not lost');
    const link = await reader.find('[data-link]').last().getAttribute('data-link');
    await reader.make(`cut ${link}`);
    must(await reader.find(`.cl-cut[data-link="${link}"]`).count(), 'the link is not cut');
    const node = await crashable(reader), disc = reader.find(`.cl-disc[data-node="${node}"]`);
    await reader.make(`crash ${node}`);
    must((await disc.getAttribute('aria-label')).endsWith('crashed'), 'the node does not crash');
    await reader.make(`restart ${node}`);
    await reader.make(`heal ${link}`);
    await reader.key('End');
    must(await reader.find('.lv-holds').count() && !(await reader.find('.lv-fails, .lv-verdict p').count()), 'the reference breaks an invariant');
    await reader.make(`crash ${await crashable(reader)}`);
    await reader.find('.lv-moves p').waitFor({ state: 'detached' });
    await accessible(reader.page, themes, 'live-run');
    await reader.page.setViewportSize(PHONE.viewport);
    await reader.find('.cl-narrow').waitFor();
    must((await reader.page.evaluate(() => document.documentElement.scrollWidth)) <= 360, 'the page scrolls sideways on a phone');
    await reader.close();
  });
}

export async function timeAndKeys(url, run) {
  const reader = await rewound(url, run), { page } = reader;
  await check('keys: the arrows step on and back, a screen reader is told the event, and the page does not turn', async () => {
    await reader.key('ArrowRight');
    const first = await reader.seen();
    await reader.key('ArrowRight');
    must((await reader.seen()) !== first && (await reader.find('.lv-events [aria-live=polite]').innerText()).includes(' ms'), 'no step');
    await reader.key('ArrowLeft');
    must((await reader.seen()) === first && page.url() === url, 'not back at the same event');
  });
  await check('keys: a menu opens, cuts a link, and returns the focus; Escape closes it', async () => {
    const disc = reader.find('.cl-disc').first(), focused = () => disc.evaluate((one) => one === document.activeElement);
    await disc.press('Enter');
    await accessible(page, THEMES, 'live-run');
    await page.keyboard.press('Escape');
    must(!(await reader.find('.cl-menu').count()) && await focused(), 'Escape does not lead back');
    for (const key of ['Enter', 'ArrowUp', 'Enter']) await page.keyboard.press(key);
    await reader.find('.cl-cut').waitFor({ state: 'attached' });
    must(await focused(), 'the focus is lost');
  });
  await check('rewind: a move is undone, happens again, and is replaced by a new move', async () => {
    await reader.seek(0);
    must(!(await reader.find('.cl-cut').count()), 'the cut is not undone');
    await reader.key(' ');
    await reader.find('.cl-cut').waitFor({ state: 'attached' });
    await reader.seek(0);
    await reader.make(`crash ${await crashable(reader)}`);
    await reader.key('End');
    must(!(await reader.find('.cl-cut').count()) && await reader.find('.cl-node.cl-down').count(), 'the old future remains');
  });
  await check('the time diagram shows the same run', async () => {
    await reader.seek(600_000);
    await reader.press('Time diagram');
    await reader.find('trace-player[data-ready=yes]').waitFor();
    must(/crashes/.test(await reader.find('.trace-events').textContent()), 'the crash is not in the diagram');
    await reader.press('Cluster');
    must((await reader.now()) === 600_000, 'the time has changed');
  });
  await check('a bug that is switched on becomes part of the run, whose moves stay', async () => {
    const [id] = await reader.root.getByRole('combobox', { name: 'Which code to run' }).selectOption({ index: 1 });
    await reader.idle();
    await reader.press('Share');
    must((await reader.find('.lv-note input').inputValue()).includes(`~${id}~`), 'the link does not name the bug');
    must(await reader.find('.cl-node.cl-down').count(), 'the crash is gone');
  });
  await reader.close();
}

export const largeTokens = (url, run) => check('a card shows every digit of a random token', async () => {
  const reader = await rewound(url, run);
  await reader.root.getByRole('combobox', { name: 'Which code to run' }).selectOption('D5a');
  await reader.idle();
  const card = await reader.stepTo(':text-matches("job → . · token [0-9]{17}")');
  const [digits] = (await card.textContent()).match(/\d{17,}/);
  must(digits !== String(Number(digits)), `${digits} is rounded`);
  await reader.close();
});

export async function links(url, run) {
  const reader = await rewound(url, run);
  await reader.seek(700_000);
  await reader.make(`crash ${await crashable(reader)}`);
  await reader.seek(1_500_000);
  await reader.press('Share');
  const link = await reader.find('.lv-note input').inputValue(), seen = await reader.seen();
  await reader.close();
  const other = await Reader.at(link, run);
  await check('link: another browser shows the same moment', async () => {
    await other.root.getByText('This is a shared run').waitFor();
    must(link.length < 300 && (await other.seen()) === seen, `another run from ${link}`);
  });
  await check('link: one from before a change of the lab plays its moves, and says so', async () => {
    await other.seek(0);
    await other.page.evaluate((to) => location.assign(to), link.replace(/~\w+$/, '~0'));
    await other.find('.lv-warning').getByText('The lab has changed').waitFor();
    must((await other.seen()) === seen, 'the moves are not played');
  });
  const broken = { version: link.replace(/\/1~/, '/99~'), damaged: link.slice(0, -12) };
  for (const [words, address] of Object.entries(broken)) {
    await check(`link: one that cannot be opened says “${words}”`, async () => {
      await other.page.evaluate((to) => location.assign(to), address);
      await other.find('.lv-warning').getByText(words).waitFor();
    });
  }
  await other.close();
}

export async function otherReaders(url, run) {
  await check('touch: a tap opens a node’s menu inside a phone’s screen', async () => {
    const reader = await rewound(url, run, PHONE), node = await crashable(reader);
    await reader.find(`.cl-disc[data-node="${node}"]`).tap();
    const box = await reader.find('.cl-menu').boundingBox();
    must(box.x >= 0 && box.x + box.width <= 360, 'the menu is cut off');
    await reader.find(`.cl-menu [data-action="crash ${node}"]`).tap();
    await reader.find('.cl-node.cl-down').waitFor();
    await reader.close();
  });
  await check('reduced motion: the picture waits for Play, and then steps from event to event', async () => {
    const reader = await Reader.at(url, run, { reducedMotion: 'reduce' });
    await reader.key('ArrowRight');
    const first = await reader.now();
    await reader.key('Home');
    await reader.root.evaluate((root) => new MutationObserver(() => (window.first ||= Number(root.dataset.now))).observe(root, { attributes: true }));
    await reader.press('Play');
    await reader.passes(0);
    must((await reader.page.evaluate(() => window.first)) === first, 'it does not stop at the first event');
    await reader.close();
  });
}
