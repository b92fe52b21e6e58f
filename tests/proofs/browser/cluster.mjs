// `cargo lab real challenges`, in the workbook that is the current folder. `cluster.sh` starts this.
import fs from 'node:fs';
import { accessible, check, done, finish, must, open } from './harness.mjs';
import { cargo, request, statusOf, until } from './programs.mjs';

const MARKUP = '<img src=x onerror=alert(1)> Zoë?';
const real = (...words) => cargo('lab', 'real', 'challenges', ...words.map(String));
const pidsAt = async (url) => JSON.parse((await request(`${url}api/state`)).text).processes.map((it) => it.pid);

function plant(name, right, wrong) {
  const code = fs.readFileSync(`tests/proofs/labs/challenges/foreign/${name}.rs`, 'utf8');
  must(right.test(code), `${name} has no ${right}`);
  fs.writeFileSync(`labs/challenges/src/${name}.rs`, code.replace(right, wrong));
}

// Its data is in memory, so a check never kills all its processes.
const UNDERSTUDY = '9';
// The checks mostly wait, so three run side by side.
const stages = fs.readFileSync('tests/graded/challenges/lab.toml', 'utf8').match(/(?<=^number = )\d+/gm);
while (stages.length) {
  await Promise.all(stages.splice(0, 3).map((stage) => check(`the reference of challenge ${stage} passes`,
    () => real(stage, '--solution', '--check', '--seconds', 8, '--seed', 1).ends(0, 'PASSED', 'operations per second', stage === UNDERSTUDY ? 'is killed' : 'all processes are killed'))));
}
await check('no server of a lab is compiled', async () => must(!(await cargo('tree', '--package', 'cluster').ends(0, 'axum')).includes('labs/servers'), 'there is one'));

plant('price_tag', /self\.give_up\(item, version\);(?=\s+cx\.send)/, '');
plant('vouchers', /node::load\(&cx\.disk\(\), FILE\)/, 'None');
plant('first_come', /> cfg\.registrars\.len\(\) \/ 2/, '> 0');
plant('trip_desk', /_ => Msg::Cancel\(order\)/, '_ => Msg::Book(order)');
plant('group_chat', /cx\.disk\(\)\.sync\(\w+\);/g, '');
const fails = (stage, ...texts) => real(stage, '--check', '--seconds', 240).ends(1, ...texts);
await Promise.all([
  check('a skeleton names its todo!', () => fails(1, 'not yet implemented', 'moving_day.rs')),
  check('a front that ignores a recall shows an old price', () => fails(2, 'BROKEN          NoOldPrice')),
  check('an office that loses its books gives a wrong answer', () => fails(3, 'BROKEN', 'all processes are killed')),
  check('registrars without a majority disagree', () => fails(6, 'BROKEN          Linearizable')),
  check('phones without syncs pass, as the chapter warns', () => real(4, '--check', '--seconds', 8).ends(0, 'all processes are killed')),
  check('a desk that never cancels is overdue, and not called wrong', async () => {
    const said = await real(5, '--check', '--seconds', 1).ends(3, 'overdue         AllOrNothing', 'NO VERDICT');
    must(!said.includes('BROKEN'), said);
  }),
]);

const chat = real(4, '--solution', '--port', 0, '--no-open'), url = await chat.says(/http:\S+/);
const page = await open(url, { viewport: { width: 1366, height: 768 } });
const phone = (number) => page.getByRole('form', { name: `phone ${number}` });
const press = (name) => page.getByRole('button', { name, exact: true }).click();
async function post(number, text) {
  await phone(number).getByLabel('Message').fill(text);
  await page.keyboard.press('Enter');
  await phone(number).getByText(text).waitFor();
}

await check('a post reaches the other phones, and stays text', async () => {
  await post(1, MARKUP);
  await phone(3).getByText(MARKUP).waitFor();
  must(!(await page.locator('img').count()), 'the text has become an element');
});
await check('a phone that is cut off chats alone, survives a kill, and catches up', async () => {
  for (const other of [1, 2]) await press(`cut phone ${other} – phone 3`);
  await page.locator('#links [aria-pressed=true]').nth(1).waitFor();
  await post(3, 'In a tunnel');
  await post(2, 'Lunch?');
  await phone(1).getByText('Lunch?').waitFor();
  must(!(await phone(1).getByText('tunnel').count()), 'a post has crossed a cut link');
  const pids = await pidsAt(url);
  await press('Kill phone 3');
  await press('Pause phone 2');
  await until('the signals have arrived', () => statusOf(pids[2]) === '' && statusOf(pids[1]) === 'T');
  for (const colorScheme of ['light', 'dark']) await page.emulateMedia({ colorScheme }).then(() => accessible(page, ['light']));
  await press('End all faults');
  await phone(1).getByText('tunnel').waitFor();
  await phone(3).getByText('Lunch?').waitFor();
});
await check('after load and a measurement, the promises for the end are checked', async () => {
  await press('Load');
  await phone(1).getByText('news').first().waitFor();
  await press('Load');
  await press('Measure');
  await page.getByText('operations per second').waitFor();
  await page.getByText('The system is idle').waitFor();
  must((await page.locator('#promises :is([data-verdict=kept], [data-verdict=late])').count()) === 7, await page.locator('#promises').innerText());
});
await check('during a fault, the promises for the end say that their results are from an earlier rest', async () => {
  await press('Pause phone 2');
  await page.getByText('The final state is checked after').waitFor();
  const { rows } = JSON.parse((await request(`${url}api/state`)).text).findings;
  must(rows.some((row) => row.needs_rest), 'no promise is for the end');
  const kept = rows.filter((row) => row.needs_rest && row.verdict === 'kept');
  must((await page.getByText('kept when the system was last idle').count()) === kept.length, await page.locator('#promises').innerText());
  await press('End all faults');
});
await done(page);
await check('another site is refused, and so is a wrong order', async () => {
  for (const headers of [{ Host: 'chat.example' }, { Origin: 'http://chat.example' }]) {
    must((await request(`${url}api/heal`, { method: 'POST', headers, body: {} })).status === 403, JSON.stringify(headers));
  }
  must((await request(`${url}api/heal`)).text.includes('error'), 'a link can end the faults');
  for (const change of [{ client: 9 }, { node: 2 }, { fields: [] }, { fields: ['x'.repeat(81)] }]) {
    const body = { client: 0, node: 1, button: 'Post', fields: ['hi'], ...change };
    must((await request(`${url}api/order`, { method: 'POST', body })).text.includes('error'), JSON.stringify(change));
  }
});
for (const signal of ['SIGINT', 'SIGHUP']) {
  await check(`${signal} leaves no process and no data, although a process is paused`, async () => {
    const run = signal === 'SIGINT' ? chat : real(4, '--solution', '--port', 0, '--no-open'), address = await run.says(/http:\S+/);
    const pids = await pidsAt(address);
    await request(`${address}api/act`, { method: 'POST', body: { name: 'phone 1', action: 'pause' } });
    run.child.kill(signal);
    await run.ends(130);
    must(!pids.some(statusOf) && !fs.readdirSync('.lab/cluster').length, 'something is left');
  });
}
await finish();
