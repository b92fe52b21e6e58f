// The toys: clicks solve each puzzle, the knobs change the outcome, and a drawing stands in where nothing runs.
import { THEMES, accessible, check, done, must, open } from '../harness.mjs';
import { expect, play, solve } from './puzzles.mjs';
import { Reader } from './reader.mjs';
import { serve } from './site.mjs';

const knob = (reader, name) => reader.root.getByRole('slider', { name, exact: true });
const position = (reader, name) => knob(reader, name).getAttribute('aria-valuetext');

// Moves a knob with the keys, until it shows `text`.
async function turn(reader, name, text) {
  for (let presses = 0; (await position(reader, name)) !== text; presses++) {
    must(presses < 20, `${name} has no position “${text}”`);
    await knob(reader, name).press(presses ? 'ArrowRight' : 'Home');
    await reader.idle();
  }
}

async function again(reader, moves, state) {
  await reader.find('.lv-controls [data-do=again]').click();
  await reader.idle();
  await play(reader, moves);
  await expect(reader, state);
}

async function says(reader, words) {
  const text = await reader.find('.lv-below').innerText();
  must(text.includes(words), `not “${words}”: ${text}`);
}

// What the pages ask of a reader besides a puzzle's solution. Each begins where the solution and the cure have left the picture.
const FURTHER = {
  async generals(reader) {
    await again(reader, ['350 drop 2 1'], 'solved');
    await reader.press('Share');
    await reader.page.reload();
    await reader.find('.lv-note').getByText('shared run').waitFor();
    await expect(reader, 'solved');
    must((await position(reader, 'Confirmations')) === '3', 'the link loses the position of the knob');
  },
  async 'last-writer'(reader) {
    await again(reader, ['0 ask 1 add-milk', '0 ask 2 add-eggs'], 'solved');
    await turn(reader, 'Clock', 'vector');
    await expect(reader, 'holds');
    must((await reader.find('.cl-cards').getByText('eggs, milk').count()) === 2, 'the lists are not merged');
  },
  async quorums(reader) {
    await reader.press('Time diagram');
    await turn(reader, 'N', '5');
    await turn(reader, 'R', '5');
    must((await reader.find('.cl-disc').count()) === 8, 'not five replicas');
    await turn(reader, 'N', '3');
    must((await position(reader, 'R')) === '3', 'R does not follow N');
  },
  async understudy(reader) {
    await again(reader, ['140 cut 1 3', '550 ask 2 add', '550 ask 1 read'], 'solved');
  },
  async clocks(reader) {
    const compare = async (a, b, words) => {
      for (const name of [a, b]) await reader.find(`[data-event=${name}]`).click();
      await says(reader, words);
    };
    await compare('C2', 'A1', 'A1 happened before C2');
    await compare('A2', 'C2', 'A2 and C2 are concurrent');
    await reader.make('ask 1 send-to-c');
    await reader.stepTo('[data-event=C3]');
    await says(reader, '5 [3,2,3]');
    await compare('A2', 'C3', 'A2 happened before C3');
  },
  async 'detector-250'(reader) {
    const scores = async () => (await reader.find('.lv-scores b').allInnerTexts()).map(parseFloat);
    const [mistakes, time] = await scores();
    await turn(reader, 'Timeout', '500 ms');
    const after = await scores();
    must(mistakes > 0 && after[0] === 0 && after[1] === time + 250, `from ${[mistakes, time]} to ${after}`);
    await play(reader, ['1000 pause 1', '2000 resume 1']);
    must((await scores())[0] === 1, 'a pause causes no false suspicion');
  },
};

export function playsToy(page, url, run) {
  return check(`toys, ${run.puzzle ?? run.scene}: clicks and knobs do what the page says`, async () => {
    const reader = new Reader(page, run.selector);
    if (run.puzzle) {
      const { cure } = await solve(page, url, run);
      for (const { label, text } of cure?.facts.knobs ?? []) await turn(reader, label, text);
      await expect(reader, cure ? 'holds' : 'solved');
      await FURTHER[run.puzzle]?.(reader);
    } else {
      await page.goto(url);
      await reader.arrive();
      await FURTHER[run.scene](reader);
      await reader.find('.lv-moves p').waitFor({ state: 'detached' });
      await accessible(page, [THEMES[3], THEMES[0]], run.selector);
    }
  });
}

export async function toyFallbacks(folder, runs) {
  const site = await serve(folder);
  await check('toys: without WebAssembly, a figure stands in each place', async () => {
    const page = await open('about:blank');
    await page.addInitScript(() => delete window.WebAssembly);
    for (const run of runs) {
      await page.goto(site.url(run.page));
      const host = page.locator(`${run.selector}[data-state=recorded]`);
      await host.waitFor();
      must(await host.locator('.drawing svg, trace-player, table').first().isVisible(), `nothing stands in for ${run.selector}`);
    }
    await done(page);
  });
}
