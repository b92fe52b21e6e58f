// Starts programs, and asks them and the operating system how they are.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { must } from './harness.mjs';

const children = [];
process.on('exit', () => children.forEach((child) => child.kill('SIGKILL')));

export async function until(what, condition) {
  const end = Date.now() + 300_000;
  while (!(await condition())) {
    must(Date.now() < end, `waited in vain until ${what}`);
    await new Promise((resume) => { setTimeout(resume, 100); });
  }
}

export function request(url, { method = 'GET', headers = {}, body } = {}) {
  return new Promise((resolve, reject) => {
    http.request(url, { method, headers: { 'Content-Type': 'application/json', ...headers } }, async (response) => {
      resolve({ status: response.statusCode, text: (await response.toArray()).join('') });
    }).on('error', reject).end(body && JSON.stringify(body));
  });
}

// What the operating system says: `T` is paused, and nothing is gone. A zombie counts as gone.
export function statusOf(pid) {
  const all = execFileSync('ps', ['-A', '-o', 'pid=,stat='], { encoding: 'utf8' });
  return new RegExp(`^ *${pid} +([^Z ])`, 'm').exec(all)?.[1] ?? '';
}

// `says` waits for a pattern in the output, and `ends` for an exit code and some texts.
export function cargo(...words) {
  const child = spawn('cargo', ['--quiet', ...words]), closed = once(child, 'close');
  let said = '', isClosed = false;
  children.push(child.on('close', () => { isClosed = true; }));
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (text) => { said += text; });
  return {
    child,
    async says(pattern) {
      await until(`${words} says ${pattern}`, () => isClosed || pattern.test(said));
      must(pattern.test(said), said);
      return pattern.exec(said)[0];
    },
    async ends(wanted, ...texts) {
      const [code] = await closed;
      if (code !== wanted || !texts.every((it) => said.includes(it))) throw new Error(`${code}, not ${wanted} with ${texts}: ${said.slice(-2500).replaceAll('\n', ' | ')}`);
      return said;
    },
  };
}

// Runs each `cargo doc` that a text prints, without a browser. None may fail or warn.
export async function buildDocumentation(text) {
  const commands = new Set(text.match(/(?<=cargo )doc [^`\n]*(?= --open)/g));
  must(commands.size > 0, 'the text has no `cargo doc`');
  for (const command of commands) {
    const said = await cargo(...command.split(' ')).ends(0);
    must(!said.includes('warning'), said);
  }
}

// Starts the crate of `lab new-system` that is the current folder. `options` go to cargo.
export async function threeServers(...options) {
  // No other check uses this loopback address, so the ports stay free.
  const free = [1, 2, 3].map(() => net.createServer().listen(0, '127.0.0.42'));
  await Promise.all(free.map((it) => once(it, 'listening')));
  await cargo('build', ...options).ends(0);
  const peers = free.map((it) => `127.0.0.42:${it.address().port}`).join();
  await Promise.all(free.map((it) => once(it.close(), 'close')));
  const servers = ['1', '2', '3'].map((id) => cargo('run', ...options, '--', '--id', id, '--peers', peers));
  for (const server of servers) await server.says(/Listening/);
  return servers;
}
