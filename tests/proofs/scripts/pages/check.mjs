// check.mjs RUNNER PLACE [NAME…]: finds the commands and paths of the pages in PLACE/clone/workbook, and in handouts that it writes beside it.
// A NAME is `clone` or a lab. `reader.sh` judges the commands.
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

/** @typedef {{ line: number, text: string }} Piece A command, a block of commands or a path, with its line in the page. */
/** @typedef {{ name: string, root: string, files: string[], absent: string[] }} Workbook */

/** Code blocks in these languages hold no commands. Every other block is run. */
// `console` is a session outside the workbook, which `new-system.sh` or `raft-library.sh` plays.
const LANGUAGES = /^(text|console|rust|toml|json|lua|sql|diff)\b/;
/** Inline code is a command if it begins like this. */
const COMMAND = /^([A-Z_]+=\S+ )*(cargo |lab$|lab |bash |sh |mdbook |mkdir |\.\/)/;
/** Inline code that only names a command which needs more words. Its help is asked for. */
const NAME_ONLY = /^(lab new|cargo lab (diff|solution|reset|real|site|update|course( [a-z]+)?))$/;
/** @type {[RegExp, string][]} */
const PLACEHOLDERS = [
  [/\[?\bLAB\b\]?|<lab>/g, 'lock'],
  [/\bTEST\b/g, 'writes_stay_safe_in_random_runs_with_pauses'],
  [/\bFILE\b/g, 'schedule.json'],
  [/(?<=cargo lab )…/g, 'list'],
];

/** A word of a command or of inline code is a path if it has this form. */
const PATH = /^[\w.*-]+(\/[\w.*-]*)+$|^[\w.-]*\w\.(rs|md|toml|lock|sh|json|ya?ml|py|txt|csv|js|mjs|html|xml)$/;
/** A path that begins like this is whole. Any other may be the end of a path. */
const WHOLE = /^(book|labs|solutions|tests|src|\.cargo|\.ci)\//;
/** What has the form of a path, but is in no workbook: by the page's name, and by the word. @type {[RegExp, RegExp][]} */
const ELSEWHERE = [
  [/./, /^(\.\.|\.lab|target)(\/|$)/], // beside the workbook, or written by a later command
  [/grading-a-class/, /^(results|students|private|sources|backup)\b|\.csv$|^results?\.json$|^course\.json$|^submission_/], // a class
  [/grading-a-class/, /vouchers(_final\.rs|\.txt)$|^Price_Tag\.rs$|\/my_tests\.rs$|^code\//], // what a student hands in
  [/own-system|raft-library/, /^(src|tests|tests\/steps)\/\w+\.rs$|^src\/finished$/], // the reader's new crate
  [/patterns\/|testing\/at-work/, /^(main|tests\/simulation)\.rs$/], // the same
  [/servers\/two-phase-commit/, /^log\/(epoch|decisions)$/], // in the server's data directory
  [/servers\/hash-ring/, /^text\/event-stream$/], // a media type
  [/grading-a-class/, /\/hidden$|^tests\.(rs|toml)$/], // the instructor writes them
  [/writing-a-lab/, /restart|variants\/simple|r1-bug|whole-1-replica/], // the same
  [/raft\/whole/, /^src\/whole\/$/], // for the modules that a learner adds
  [/clocks|when-not|kafka/, /^(badboy|doc|specifications)\/|^kafka-topics/], // files of other projects
  [/term\.md|4-publish|six-patterns/, /^(pay\/ann\/7|point\/|six-patterns\/limit)$/], // keys
  [/simulator/, /^tests\/mine\.rs$/], // of the labs that the page names, which a handout may lack
];

const [runner, place, ...chosen] = process.argv.slice(2);
const reader = fileURLToPath(new URL('reader.sh', import.meta.url));
/** @type {string[]} */
const failures = [];
const counts = { pages: 0, commands: 0, paths: 0 };
/** The texts of the general pages whose commands have run in a handout. @type {Set<string>} */
const seen = new Set();

/** @param {string} root @returns {string[]} */
const filesOf = root => fs.readdirSync(root, { recursive: true, encoding: 'utf8' }).filter(file => !file.startsWith('.git/'));

/** @param {string} text */
const filled = text => PLACEHOLDERS.reduce((all, [placeholder, value]) => all.replace(placeholder, value), text);

/** The commands of a page in their order, its inline code, and the targets of its links. @param {string} page */
function piecesOf(page) {
  /** @type {Record<'commands' | 'spans' | 'links', Piece[]>} */
  const found = { commands: [], spans: [], links: [] };
  const pattern = /^ *```(?<language>.*)\n(?<block>[^]*?)^ *```|(?<ticks>`+)(?<span>[^]+?)\k<ticks>|<code>(?<code>[^<]+)<|\]\((?<link>[^)#:]+)[#)]/gm;
  for (const match of page.matchAll(pattern)) {
    const { language, block, span, code, link } = match.groups ?? {};
    const line = page.slice(0, match.index).split('\n').length;
    if (link) {
      found.links.push({ line, text: link });
    } else if (block === undefined) {
      const text = filled((span ?? code).replace(/\s+/g, ' '));
      found.spans.push({ line, text });
      if (COMMAND.test(text)) found.commands.push({ line, text: NAME_ONLY.test(text) ? `${text} --help` : text });
    } else if (!LANGUAGES.test(language)) {
      const text = filled(block);
      found.commands.push({ line, text });
      found.spans.push({ line, text });
    } else if (language === 'text') {
      // The screens in the book print commands too.
      for (const [text] of block.matchAll(/cargo lab [^`\n]*/g)) found.commands.push({ line, text });
    }
  }
  return found;
}

/** Runs the commands of a page in one shell. @param {Workbook} workbook @param {string} name @param {Piece[]} commands @param {string[]} absent */
function run({ root }, name, commands, absent) {
  const scratch = path.join(place, 'scratch');
  fs.mkdirSync(scratch, { recursive: true });
  fs.writeFileSync(`${scratch}/failures`, '');
  // A lab's README speaks of its own folder.
  const folder = path.join(root, /^labs\/[^/]+(?=\/README)/.exec(name)?.[0] ?? '');
  const once = commands.filter(({ text }, index) => commands.findIndex(other => other.text === text) === index);
  const steps = once.map(({ line, text }) => `at=${line}; cd '${folder}'\n${text.replaceAll('/tmp/', `${scratch}/`)}`);
  const script = [`. '${reader}'`, ...steps, 'wait; echo ended'].join('\n');
  const env = { ...process.env, RUNNER: runner, WORKBOOK: root, SCRATCH: scratch, ABSENT: absent.join(' ') };
  const { stdout, stderr } = spawnSync('bash', ['-c', script], { env, encoding: 'utf8' });
  counts.commands += once.length;
  const failed = fs.readFileSync(`${scratch}/failures`, 'utf8').split(/^(?=\d+: )/m).filter(Boolean);
  if (!stdout.endsWith('ended\n') || stderr.includes('bash: ')) failed.push(`1: the shell says: ${stderr}`);
  // Each page may use the same names beside the workbook.
  const beside = fs.readdirSync(path.dirname(root)).filter(other => other !== 'workbook');
  for (const other of beside) fs.rmSync(path.join(root, '..', other), { recursive: true });
  return failed;
}

/** Whether a page's word names a file or folder. A lab's page speaks of that lab. @param {Workbook} workbook @param {string} name @param {string} word */
function exists({ root, files }, name, word) {
  const lab = name === 'book/src/writing-a-lab.md' ? 'register' : /^(?:book\/src|labs(?:\/servers)?)\/([^/]+)\//.exec(name)?.[1];
  const folders = ['', path.dirname(name), `labs/${lab ?? files.find(file => /^tests\/graded\/[^/]+\/lab.toml$/.test(file))?.split('/')[2]}`];
  if (folders.some(folder => fs.existsSync(path.join(root, folder, word)))) return true;
  // General pages say `tests/mine.rs` of any lab that has one.
  if (WHOLE.test(word) && lab) return false;
  return files.some(file => `/${file}`.endsWith(`/${word.replace(/\/$/, '')}`) && (!lab || file.includes(`/${lab}/`) || !word.endsWith('.rs')));
}

/** @param {Workbook} workbook @param {string} name */
function checkPage(workbook, name) {
  const page = fs.readFileSync(path.join(workbook.root, name), 'utf8');
  const { commands, spans, links } = piecesOf(page);
  const absent = page.includes('Use one of your labs instead') ? workbook.absent : [];
  const isGeneral = workbook.absent.length > 0 && path.dirname(name) === 'book/src';
  const failed = commands.length === 0 || (isGeneral && seen.has(page)) ? [] : run(workbook, name, commands, absent);
  if (isGeneral) seen.add(page);
  if (name.endsWith('writing-a-lab.md')) workbook.files = filesOf(workbook.root);
  for (const { line, text } of spans) {
    const words = text.split(/\s+/);
    for (const word of words.filter(one => PATH.test(one) && (words.length === 1 || WHOLE.test(one)))) {
      const isElsewhere = ELSEWHERE.some(([pages, paths]) => pages.test(name) && paths.test(word));
      if (isElsewhere || word.split('/').some(part => absent.includes(part))) continue;
      counts.paths += 1;
      if (!exists(workbook, name, word)) failed.push(`${line}: there is no \`${word}\``);
    }
  }
  for (const { line, text } of links) {
    if (!fs.existsSync(path.join(workbook.root, path.dirname(name), text))) failed.push(`${line}: a link leads to ${text}, which is not there`);
  }
  counts.pages += 1;
  failures.push(...failed.map(failure => `FAILED  ${workbook.name}, ${name}:${failure.trimEnd()}`));
}

/** @param {string} name @param {string} root @param {string[]} absent */
function checkWorkbook(name, root, absent) {
  const workbook = { name, root, absent, files: filesOf(root) };
  const isPage = (/** @type {string} */ file) => /^(README|labs\/.*README|book\/src\/(?!assets\/).*)\.md$/.test(file);
  for (const page of workbook.files.filter(isPage).sort()) checkPage(workbook, page);
}

const clone = path.join(place, 'clone/workbook');
const labs = fs.readdirSync(`${clone}/tests/graded`).filter(lab => fs.existsSync(`${clone}/tests/graded/${lab}/lab.toml`));
const isChosen = (/** @type {string} */ name) => chosen.length === 0 || chosen.includes(name);
for (const lab of labs.filter(isChosen)) {
  const root = path.join(place, lab, 'workbook');
  execFileSync(runner, ['course', 'handout', root, lab, '--yes', '--hints', '1'], { cwd: clone });
  const links = spawnSync(runner, ['check', 'links'], { cwd: root, encoding: 'utf8' });
  if (links.status !== 0) failures.push(`FAILED  handout of ${lab}:\n${links.stdout}${links.stderr}`);
  checkWorkbook(`handout of ${lab}`, root, labs.filter(other => other !== lab));
}
if (isChosen('clone')) checkWorkbook('clone', clone, []);
if (counts.pages === 0) failures.push(`FAILED  no page was found for ${chosen}`);
for (const failure of failures) console.log(failure);
const verdict = failures.length === 0 ? 'ok      ' : `FAILED  ${failures.length} of `;
console.log(`${verdict}${counts.commands} commands or blocks and ${counts.paths} paths on ${counts.pages} pages`);
process.exitCode = Math.min(failures.length, 1);
