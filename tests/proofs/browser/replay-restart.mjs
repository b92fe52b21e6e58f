// An open replay page follows its server through restarts. `explore.sh` starts this.
//
//   node replay-restart.mjs --server LAB_BOOK --out FOLDER --copy WORKBOOK
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import path from 'node:path';
import readline from 'node:readline';
import { check, done, finish, must, open } from './harness.mjs';
import { COUNTS_FROM_THE_REPLY, FREES_ANY_LEASE, LATE_UNLOCK, SLOW_REPLY, option, replayLock, replayPage, saveLock } from './learner.mjs';

let server;
process.on('exit', () => server?.kill());

async function serve(port) {
  const words = ['serve', '--book', path.join(option('--copy'), 'book'), '--out', option('--out'), '--port', port];
  server = spawn(option('--server'), words, { stdio: ['ignore', 'pipe', 'inherit'] });
  for await (const line of readline.createInterface({ input: server.stdout })) {
    if (line.startsWith('book ')) return new URL(line.slice('book '.length));
  }
  throw new Error("the book's server has ended");
}

// Answers everything with HTML, as `cargo lab` does while it builds the book, until the page has tried to reconnect.
async function showWaitingPage(port) {
  const { promise: hasTried, resolve } = Promise.withResolvers();
  const waiting = http.createServer((request, response) => {
    response.writeHead(200, { 'Content-Type': 'text/html', Connection: 'close' });
    response.end('<p>Building the book</p>', () => request.url.startsWith('/.lab/events') && resolve());
  });
  waiting.listen(Number(port), '127.0.0.1');
  const hasTimedOut = once(AbortSignal.timeout(300_000), 'abort').then(() => true);
  const isSilent = await Promise.race([hasTried, hasTimedOut]);
  waiting.close().closeAllConnections();
  await once(waiting, 'close');
  must(!isSilent, "the page doesn't try to reconnect");
}

const BUGS = [FREES_ANY_LEASE, COUNTS_FROM_THE_REPLY];
saveLock(...BUGS);
replayLock(LATE_UNLOCK, 1);
const url = await serve('0');

// The browser logs each failed request, so this uses a second tab, whose console the harness doesn't check.
const blank = await open('data:text/html,');
const page = await blank.context().newPage();
await page.goto(new URL('replay.html', url).href);
const { shows, lacks, press } = await replayPage(page);

async function restart(meanwhile) {
  server.kill();
  await once(server, 'exit');
  await shows('status', "The server isn't responding");
  meanwhile();
  await showWaitingPage(url.port);
  must((await serve(url.port)).port === url.port, 'the port is taken');
}

await check('after a restart, the page shows the run that it missed, and the next one', async () => {
  await restart(() => replayLock(SLOW_REPLY, 1));
  await shows('broken', 'ConservativeClient');
  await lacks('status', /./);
  replayLock(LATE_UNLOCK, 1);
  await shows('broken', 'Ownership');
});
await check('after another restart, the page notices the save that it missed, and the next one', async () => {
  await restart(() => saveLock(COUNTS_FROM_THE_REPLY));
  await shows('status', 'This run is from before your last edit');
  await press('Run it again');
  await shows('status', 'This run passes now, and so does stage');
  saveLock(...BUGS);
  await shows('broken', 'Ownership');
});
await done(page);
saveLock();
await finish();
