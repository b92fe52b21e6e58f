// A program's rendered page, and the crate that a reader makes from it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import { folder, Terminal } from './terminal.mjs';

const ENTITIES = { lt: '<', gt: '>', amp: '&', quot: '"', '#39': "'", '#x27': "'" };
const textOf = (html) => html.replace(/<[^>]*>/g, '').replace(/&(#?\w+);/g, (_, name) => ENTITIES[name]);
const read = (file) => fs.readFileSync(file, 'utf8');

export const name = process.argv[2];
const html = read(`${process.env.BOOK}/patterns/${name}.html`);
export const block = (language) => textOf(html.match(`<code class="language-${language}\\b[^>]*>([^]*?)</code>`)[1]);

// Each port of the pages is replaced by a free one. Until `freePorts`, it accepts connections and never answers.
const silent = new Map();
for (const port of [2379, 2380, 22379, 22380, 32379, 32380, 5544, 6379, 8300, 8301, 8500, 9092, 9093, 11211]) {
  const server = net.createServer({ pauseOnConnect: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  silent.set(`${port}`, { server, port: server.address().port });
}
export const moved = (text) => text.replace(/\b\d{4,5}\b/g, (number) => silent.get(number)?.port ?? number);
export const freePorts = () => silent.forEach(({ server }) => server.close());

/** The page's dependencies are the package's, and the lines that it explains are in the program. */
export function checkQuotes() {
  const manifest = read('tests/patterns/Cargo.toml').replaceAll(', optional = true', '').replace(/\{ version = ("[^"]*") \}/g, '$1');
  for (const line of block('toml').split('\n')) assert(manifest.includes(line), `the package lacks ${line}`);
  for (const [, quote] of html.matchAll(/<li><code>(.*?)<\/code>/g)) {
    assert(block('rust').includes(textOf(quote)), `the program lacks ${quote}`);
  }
}

/** The line that the page tells the reader to remove. */
export const guard = textOf(html.match(/Without\s+the\s+line[^<]*<code>(.*?)<\/code>/)[1]);

/** Builds the program, without the one line that contains `removed`. Returns a function that runs it. */
export function build(removed) {
  const lines = moved(block('rust')).split('\n');
  const kept = lines.filter((line) => !removed || !line.includes(removed));
  assert.equal(lines.length - kept.length, removed ? 1 : 0, `lines with ${removed}`);
  const crate = fs.mkdtempSync(`${folder}/crate-`);
  execFileSync('cargo', ['init', '--quiet', '--vcs', 'none', '--name', 'pattern'], { cwd: crate });
  fs.writeFileSync(`${crate}/Cargo.toml`, read(`${crate}/Cargo.toml`).replace('[dependencies]', block('toml')));
  fs.writeFileSync(`${crate}/src/main.rs`, kept.join('\n'));
  execFileSync('cargo', ['build', '--quiet'], { cwd: crate, stdio: 'pipe' });
  fs.copyFileSync(`${process.env.CARGO_TARGET_DIR}/debug/pattern`, `${crate}/pattern`);
  // A variable of the developer's must not lead the program to another server.
  return (words = '') => new Terminal(`exec '${crate}/pattern' ${words}`, { env: { PATH: process.env.PATH } });
}
