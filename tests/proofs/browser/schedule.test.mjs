// Every schedule of every design in `book/theme/schedule-models.js` has an outcome that its page describes.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import test from 'node:test';
import vm from 'node:vm';

const source = fs.readFileSync(new URL('../../../book/theme/schedule-models.js', import.meta.url), 'utf8');
const { models, play, schedules } = vm.runInThisContext(`${source}; ScheduleModels`);

// For each design, the numbers in all of its outcomes that count as broken.
const BROKEN = {
  invoice: [['2'], []],
  account: [['210 220', '220 210'], []],
  likes: [['2 1 1'], []],
  audit: [['170', '230'], ['170', '230'], []],
};

for (const [name, { designs }] of Object.entries(models)) {
  for (const [i, [title, design]] of Object.entries(designs).entries()) {
    test(`${name}, ${title}`, () => {
      const outcomes = schedules(design).map((schedule) => play(design, schedule).outcome);
      assert.ok(outcomes.every(Boolean), 'a schedule gets stuck');
      assert.ok(outcomes.some(({ isBroken }) => !isBroken), 'every order solves the puzzle');
      const broken = outcomes.filter(({ isBroken }) => isBroken).map(({ text }) => text.match(/\d+/g).join(' '));
      assert.deepEqual([...new Set(broken)].sort(), BROKEN[name][i]);
    });
  }
}

test('the search finds all 4! orders of four free steps, and all 35 ways to interleave four steps with three', () => {
  assert.equal(schedules(models.account.designs['Apply on arrival']).length, 24);
  assert.equal(schedules(models.audit.designs['Read at a timestamp']).length, 35);
});
