// Acts as the learner in the workbook that `explore.sh` has prepared: edits a lab, runs `cargo lab`, and uses the replay page.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { must } from './harness.mjs';

export const option = (name) => process.argv[process.argv.indexOf(name) + 1];
const copy = option('--copy');

// An edit is a file in a lab, a text in it, and its replacement.
export const FREES_ANY_LEASE = ['table.rs', 'let ours = self.get(now, name).is_some_and(|lease| lease.is_of(proof));', 'let ours = self.get(now, name).is_some();'];
export const COUNTS_FROM_THE_REPLY = ['session.rs', 'deadline(sent, lock.ttl,', 'deadline(cx.now(), lock.ttl,'];
export const ASKS_FOR_MORE = ['client.rs', 'ttl: Some(ttl),', 'ttl: Some(ttl + Duration::from_millis(1)),'];
// The tests that the first two fail.
export const LATE_UNLOCK = 'a_late_unlock_leaves_another_clients_lock_alone';
export const SLOW_REPLY = 'a_slow_reply_leaves_less_time_to_act';

// Makes these files of `lab` our solution with these edits. Each file that changes is one save.
export function saveFiles(lab, names, edits) {
  for (const name of names) {
    let text = fs.readFileSync(path.join(copy, 'solutions', lab, 'src', name), 'utf8');
    for (const [, before, after] of edits.filter(([file]) => file === name)) {
      must(text.includes(before), `${name} has no “${before}”`);
      text = text.replace(before, after);
    }
    const file = path.join(copy, 'labs', lab, 'src', name);
    if (fs.readFileSync(file, 'utf8') !== text) fs.writeFileSync(file, text);
  }
}

export const saveLock = (...edits) => saveFiles('lock', ['client.rs', 'session.rs', 'table.rs'], edits);

function runLab(words, code) {
  const ran = spawnSync(process.env.LAB_RUNNER, words, { cwd: copy, encoding: 'utf8' });
  must(ran.status === code, `${ran.status}: ${ran.stdout.slice(-900)}${ran.stderr.slice(-900)}`);
}

export const replayLock = (test, code) => runLab(['replay', 'lock', test], code);
export const testLock = (stage, code) => runLab(['test', 'lock', stage], code);

// Returns the helpers for a replay page, once it shows a run.
export async function replayPage(page) {
  await page.locator('lab-replay[data-ready]').waitFor();
  const part = (name) => page.locator(`.rp-${name}`);
  const idle = () => page.locator('lab-replay:not([aria-busy])').waitFor();
  const clickStep = async (button) => {
    const number = await button.getAttribute('data-step');
    await button.click();
    await part('step').getByText(`Step ${number},`).waitFor();
  };
  return {
    page,
    part,
    idle,
    clickStep,
    shows: (name, words) => part(name).getByText(words).first().waitFor(),
    async press(name, within = page) {
      await within.getByRole('button', { name, exact: true }).first().click();
      await idle();
    },
    // Selects the first of all the run's steps that has this text.
    async select(hasText) {
      await page.getByLabel('Every step').check();
      await part('fold').first().waitFor({ state: 'detached' });
      await clickStep(part('row').filter({ hasText }).first());
    },
    async lacks(name, pattern) {
      const text = await part(name).textContent();
      must(!pattern.test(text), text);
    },
  };
}
