// Each puzzle of the book is solved by clicking on its picture.
import { THEMES, accessible, check, must } from '../harness.mjs';
import { Reader } from './reader.mjs';

// The solution, the ending and a toy's cure are the only things that the test does not take from the picture.
const puzzleOf = (page, { lab, puzzle }) => page.evaluate(async ([name, id]) => {
  const folder = new URL(document.querySelector('link[href$="live/picture.css"]').href);
  const engines = await (await fetch(new URL('engines.json', folder))).json(), { engineOf } = await import(new URL('engine.js', folder).href);
  const { about } = await engineOf(name, engines[name]).ask({ ask: 'about' });
  const { solution, cure, ending } = about.puzzles.find((one) => one.id === id);
  return { solution, ending, cure: about.scenes.find((one) => one.name === cure) };
}, [lab, puzzle]);

export async function expect(reader, state) {
  const now = await reader.root.getAttribute('data-puzzle');
  must(now === state, `“${now}”, not “${state}”: ${await reader.find('.lv-verdict').innerText()} ${await reader.find('.lv-outcome').innerText()}`);
}

// Makes the moves at their times, and goes to the end of the run.
export async function play(reader, moves) {
  for (const move of moves) {
    const time = Math.round(parseFloat(move) * 1000);
    if (time !== (await reader.now())) await reader.seek(time);
    await reader.make(move.slice(move.indexOf(' ') + 1));
  }
  await reader.key('End');
}

// All puzzles use one `page`, because a new one costs more than a puzzle.
export async function solve(page, url, run) {
  if (page.url() !== url) await page.goto(url);
  const reader = new Reader(page, run.selector);
  await reader.arrive();
  await expect(reader, 'open');
  const { solution, cure, ending } = await puzzleOf(page, run);
  await play(reader, solution);
  await expect(reader, 'solved');
  must((await reader.find('.lv-fails').count()) === 1, 'no invariant is red');
  must((await reader.find('.lv-holds').count()) === 0, 'an invariant is green after the checks have stopped');
  const said = await reader.find('.lv-outcome').textContent(), invariant = await reader.find('.lv-fails').textContent();
  must(said.startsWith(`Solved. ${ending}\nThis breaks the invariant ${invariant}.`), said);
  must(ending.endsWith('.') && !ending.includes(invariant), `not in plain words: ${ending}`);
  return { reader, cure };
}

export function solves(page, url, run) {
  return check(`${run.lab}, ${run.puzzle}: clicks solve the puzzle, and the same moves without the bug do not`, async () => {
    const { reader } = await solve(page, url, run);
    await reader.press('Same moves without the bug');
    await reader.key('End');
    await expect(reader, 'fixed');
  });
}

// How many moves of the solution the reader makes before getting stuck, and what the puzzle has to say then.
const STUCK = {
  'late-write': [1, 'A message is still being held.'],
  'broken-promise': [1, 'Bank A is still down.'],
  'figure-8': [2, 'Click S3, and fire its election timer.'],
};

export async function saysWhatIsLeft(url, run) {
  if (!STUCK[run.puzzle]) return;
  const [made, advice] = STUCK[run.puzzle];
  await check(`${run.lab}, ${run.puzzle}: a reader who stops short of the goal is told what's left`, async () => {
    const reader = await Reader.at(url, run), { solution } = await puzzleOf(reader.page, run);
    await play(reader, solution.slice(0, made));
    await reader.press('Play');
    await reader.find('.lv-outcome').getByText(advice).waitFor();
    await reader.close();
  });
}

// The buttons of a guided puzzle, and a part of each caption that they must lead through.
const STORIES = {
  invoice: [['Pause machine A', 'Resume machine A'], ['holds the lock', 'is frozen', 'has expired', 'still due', 'B sent invoice 4711', 'still acts as the holder']],
  'figure-8': [['Crash S1', 'Restart S3 and start an election'], ['Is e2 safe', 'rival entry', 'S3 is back', 'nobody votes for S3', 'retries in term 5']],
};

export async function tellsItsStory(url, run) {
  if (!STORIES[run.puzzle]) return;
  const [buttons, captions] = STORIES[run.puzzle];
  await check(`${run.lab}, ${run.puzzle}: Enter alone leads through the story, and each moment has a caption`, async () => {
    const reader = await Reader.at(url, run), { page } = reader;
    await reader.find('.lv-above').evaluate((above) => {
      const note = () => above.closest('[data-puzzle=open]') && window.told.add(above.querySelector('.lv-caption')?.textContent ?? 'silence');
      window.told = new Set();
      new MutationObserver(note).observe(above, { subtree: true, childList: true, characterData: true });
      note();
    });
    await reader.find('.lv-outcome .lv-main').focus();
    for (const name of buttons) {
      await reader.root.getByRole('button', { name, exact: true }).and(page.locator(':focus')).waitFor();
      await page.keyboard.press('Enter');
    }
    await reader.has('[data-puzzle=solved]');
    const told = await page.evaluate(() => [...window.told].join('\n'));
    must(!told.includes('silence') && new RegExp(captions.join('.*'), 's').test(told), told);
    await accessible(page, [THEMES[3], THEMES[0]], run.selector);
    await reader.close();
  });
}

export function helps(url, run) {
  return check(`${run.lab}, ${run.puzzle}: the hint, “Show me” and “Start over”, with axe in five themes`, async () => {
    const reader = await Reader.at(url, run), start = await reader.seen();
    must(!(await reader.find('.lv-hint').innerText()), 'the hint is not hidden');
    await reader.press('Hint');
    must(await reader.find('.lv-hint').innerText(), 'no hint');
    await reader.root.getByRole('combobox', { name: 'Speed' }).selectOption('4');
    await reader.press('Show me');
    await reader.has('[data-puzzle=shown]');
    await reader.find('.lv-moves p').first().waitFor({ state: 'detached' });
    await accessible(reader.page, THEMES, 'live-run');
    await reader.key('ArrowLeft');
    must(!(await reader.find('.lv-fails').count()), 'the invariant is red before the event that breaks it');
    await reader.key('ArrowRight');
    await reader.press('Same moves without the bug');
    await reader.has('[data-puzzle=fixed]');
    await reader.find('.lv-outcome').getByRole('button', { name: 'Start over' }).click();
    await reader.has('[data-puzzle=open][data-busy=false]');
    await reader.key('ArrowLeft');
    must((await reader.seen()) === start, 'not at the start, or before it');
    await reader.close();
  });
}
