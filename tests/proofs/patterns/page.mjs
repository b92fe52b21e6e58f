// A program's rendered page, and the crate that a reader makes from it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import { folder, Terminal } from './terminal.mjs';

const ENTITIES = { lt: '<', gt: '>', amp: '&', quot: '"', '#39': "'", '#x27': "'" };
const textOf = (html) => html.replace(/<[^>]*>/g, '').replace(/&(#?\w+);/g, (_, name) => ENTITIES[name]);
export const read = (file) => fs.readFileSync(file, 'utf8');

export const name = process.argv[2];
const html = read(`${process.env.BOOK}/patterns/${name}.html`);
export const blocks = (language, page = html) =>
  [...page.matchAll(`<code class="language-${language}\\b[^>]*>([^]*?)</code>`)].map((match) => textOf(match[1]));
export const block = (language) => blocks(language)[0];
const [shortListing, program] = blocks('rust');

/** Each password of the tests contains this text. No program may print it. */
export const PASSWORD = 'Open5esame';

/** The code in the connection settings that begins with this text. */
export const listed = (start) => textOf(read(`${process.env.BOOK}/six-patterns.html`).match(`<code>(${start}.*?)</code>`)[1]);

/** The listing on the lab's first page, in the section that links to the program. */
export function excerpt(lab, language) {
  const sections = read(`${process.env.BOOK}/${lab}/index.html`).split('</main>')[0].split('<h2').slice(1);
  const linking = sections.filter((section) => section.includes(`patterns/${name}.html`));
  return blocks(language, linking.join(''))[0] ?? assert.fail(`the first page of ${lab} shows no lines beside a link to ${name}`);
}

/** The excerpt's lines are in the program, in the same order. Its comments are its own. */
export function checkExcerpt(lab) {
  const code = (text) => text.split('\n').map((line) => line.trim()).filter((line) => line && !line.startsWith('//'));
  let next = 0;
  for (const line of code(excerpt(lab, 'rust'))) {
    next = code(program).indexOf(line, next) + 1;
    assert(next > 0, `the first page of ${lab} shows a line that the program lacks there: ${line}`);
  }
}

// Each port of the pages is replaced by a free one. Until `freePorts`, it accepts connections and never answers.
const PORTS = [2379, 2380, 22379, 22380, 32379, 32380, 5544, 5545, 6379, 6380, 6381, 8300, 8301, 8500, 9092, 9093, 9094, 11211, 11212];
const silent = new Map();
for (const port of PORTS) {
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
    assert(program.includes(textOf(quote)), `the program lacks ${quote}`);
  }
}

/** The line that the page tells the reader to remove. */
export const guard = textOf(html.match(/Without\s+the\s+line[^<]*<code>(.*?)<\/code>/)[1]);

/** Builds the program, without the one line that contains `removed`. */
export function build(removed) {
  const lines = moved(program).split('\n');
  const kept = lines.filter((line) => !removed || !line.includes(removed));
  assert.equal(lines.length - kept.length, removed ? 1 : 0, `lines with ${removed}`);
  return compile(kept.join('\n'));
}

/** Builds the listing at the top of the page. */
export const buildShortListing = () => compile(moved(shortListing));

/** That listing prints what the page says, also when a reader runs it a second time. */
export async function checkShortListing(run) {
  const output = textOf(html.match(/It\s+prints\s+<code>(.*?)<\/code>/)[1]);
  assert.equal(await run().ends(), output);
  assert.equal(await run().ends(), output);
}

/** The program also compiles as a spawned task. Clippy's `future_not_send` does not see what a generic function needs for that. */
export function checkSpawn() {
  const task = program.replace('#[tokio::main]\nasync fn main', 'async fn task');
  compile(`${task}\nfn main() { tokio::spawn(task()); }`);
}

/** Builds a new crate, and returns a function that runs it. */
export function compile(source, dependencies = block('toml')) {
  const crate = fs.mkdtempSync(`${folder}/crate-`);
  execFileSync('cargo', ['init', '--quiet', '--vcs', 'none', '--name', 'pattern'], { cwd: crate });
  fs.writeFileSync(`${crate}/Cargo.toml`, read(`${crate}/Cargo.toml`).replace('[dependencies]', dependencies));
  fs.writeFileSync(`${crate}/src/main.rs`, source);
  execFileSync('cargo', ['build', '--quiet'], { cwd: crate, stdio: 'pipe', encoding: 'utf8' });
  fs.copyFileSync(`${process.env.CARGO_TARGET_DIR}/debug/pattern`, `${crate}/pattern`);
  // A variable of the developer's must not lead the program to another server.
  return (words = '', env = {}) => {
    const terminal = new Terminal(`exec '${crate}/pattern' ${words}`, { env: { PATH: process.env.PATH, ...env } });
    terminal.child.stdout.on('data', () => assert(!terminal.unread.includes(PASSWORD), `a password in: ${terminal.unread}`));
    return terminal;
  };
}
