// The checkers of `book/theme/history-models.js`, and the verdict of every history in the book.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import test from 'node:test';
import vm from 'node:vm';

const book = new URL('../../../book/', import.meta.url);
const read = (name) => fs.readFileSync(new URL(name, book), 'utf8').replaceAll('\r\n', '\n');
const { parse, holds, culprits, readFromFuture, witness, models } = vm.runInThisContext(`${read('theme/history-models.js')}; HistoryModels`);

test('each history in the book has the verdicts that its page states', () => {
  let histories = 0;
  for (const page of fs.readdirSync(new URL('src', book), { recursive: true }).filter((name) => name.endsWith('.md'))) {
    const text = read(`src/${page}`);
    assert.doesNotMatch(text.replace(/<lab-history.*?<\/lab-history>/gs, ''), /^\w+ +\[[- ]*(read|write) \w+ \d/m, `${page}: put each history into a <lab-history>`);
    // The testing lab's proofs check the histories with `labels`.
    for (const part of text.split(/<lab-history(?! labels)[ >]/).slice(1)) {
      const listing = part.match(/```text\n(.*?)```/s)[1], claims = [...part.matchAll(/<!-- checked: (.*?) -->/g)].flatMap((found) => found[1].split(', '));
      assert.ok(claims.length, `${page}: no <!-- checked: … --> follows\n${listing}`);
      for (const claim of claims) assert.ok(holds(parse(listing), claim), `${page}: "${claim}" is false for\n${listing}`);
      histories += 1;
    }
  }
  assert.ok(histories > 0);
});

test('with labels, a bar can hold any text', () => {
  const ops = parse('Ann [-- add 1: timeout --]\nBob  [ list: none ]', true);
  assert.deepEqual(ops.map((op) => [op.client, op.label, op.from]), [['Ann', 'add 1: timeout', 4], ['Bob', 'list: none', 5]]);
});

test('known histories have their known verdicts', () => {
  const known = [
    ['A [write x 1]\nB           [read x 0]', 'linearizable'],
    ['A [write x 1]\nB            [read x 0]', 'sequential, not linearizable, serializable, not strictly serializable'],
    ['A [write x 1][read y 0]\nB [write y 1][read x 0]', 'causal, not sequential'],
    ['A [write x 1][read x 2]\nB [write x 2][read x 1]', 'causal, not sequential'],
    // Each session guarantee alone has an explanation, but they need opposite orders of the two writes.
    ['A [write x 1]\nB [write x 2][read x 1][read x 2]', 'not causal, read your writes, monotonic reads'],
    ['A [write x 1][write y 1]\nB [read y 1][read x 0]', 'not causal, read your writes, monotonic reads'],
    ['A [write x 1][write x 2]\nB [read x 2][read x 1]', 'read your writes, not monotonic reads'],
    ['A [write x 1][write x 2][read x 1]', 'not read your writes, monotonic reads'],
    ['A [read x 1][write y 1]\nB [read y 1][write x 1]', 'not causal, read your writes, monotonic reads'],
    ['A [read x 1][write x 1]', 'not causal, read your writes, monotonic reads'],
    ['A [read x 1][write x 1][read x 0]', 'not read your writes, not monotonic reads'],
    // Only "writes follow reads" orders these two writes.
    ['A [write x 1]\nB [read x 1][write x 2]\nC [read x 2][read x 1]', 'not causal, monotonic reads'],
    ['A [read x 7]', 'not read your writes, not monotonic reads, not read committed'],
    ['A [read x 0, write x 1]\nB [read x 0, write x 2]', 'not snapshot, read committed'],
    ['A [read y 0, write x 1]\nB [read x 0, write y 1]', 'snapshot, not serializable'],
    ['A [write x 1]\nB [write y 1]\nC [read x 1, read y 0]\nD [read y 1, read x 0]', 'not snapshot, read committed'],
    ['A [write x 1, write x 2]\nB [read x 1]', 'not read committed'],
    ['A [write x 1, read y 1]\nB [write y 1, read x 1]', 'not read committed'],
  ];
  for (const [text, claims] of known) assert.ok(holds(parse(text), claims), `${claims}\n${text}`);
});

test('a read from its own future is found, also through another client', () => {
  const reader = (text) => readFromFuture(parse(text))?.client;
  assert.equal(reader('A [read x 1]\nB [read x 1][write x 1]'), 'B');
  assert.equal(reader('A [read x 1][write y 1]\nB [read y 1][write x 1]'), 'A');
  assert.equal(reader('A [read x 1]\nB            [write x 1]'), undefined);
});

test('a mistake in a history or a claim is an error', () => {
  assert.throws(() => parse('A [write x 1'), /operations in brackets/);
  assert.throws(() => parse('A [wrote x 1]'), /must look like/);
  assert.throws(() => parse('A [write x 0]'), /needs a different value/);
  assert.throws(() => parse('A [write x 1]\nB [write x 1]'), /needs a different value/);
  assert.throws(() => parse('A [write x 1]\nA [read x 1]'), /must not overlap/);
  assert.throws(() => holds(parse('A [read x 0]'), 'not casual'), /isn’t a model/);
  assert.throws(() => holds(parse('A [read x 0, read y 0]'), 'causal'), /isn’t a model/);
});

// The same 2,000 random histories in each run, with `count` bars of `size` accesses.
function samples(count, size) {
  let seed = 1;
  const below = (n) => (seed = (seed * 48271) % 2147483647) % n;
  return Array.from({ length: 2000 }, () => {
    const written = { x: 0, y: 0 }, lines = ['A', 'B', 'C'].slice(below(2));
    const bars = Array.from({ length: count }, () => Array.from({ length: size }, () => ({ write: below(2), key: 'xy'[below(2)] })));
    for (const one of bars.flat()) if (one.write) one.text = `write ${one.key} ${++written[one.key]}`;
    for (const one of bars.flat()) one.text ??= `read ${one.key} ${below(written[one.key] + 1)}`;
    for (const bar of bars) lines[below(lines.length)] += `${' '.repeat(below(20))}[${bar.map((one) => one.text)}]`;
    return lines.filter((line) => line.length > 1).join('\n');
  });
}

// The definitions, tried on every permutation.
const permutations = (all) => (all.length ? all.flatMap((one, i) => permutations(all.toSpliced(i, 1)).map((rest) => [one, ...rest])) : [[]]);
const flat = (ops) => ops.flatMap((op) => op.accesses);
const latest = (accesses, key) => accesses.findLast((one) => one.write && one.key === key)?.value ?? 0;
const legal = (ops) => flat(ops).every((one, i, all) => one.write || one.value === latest(all.slice(0, i), one.key));
const respects = (ops, before) => ops.every((a, i) => ops.slice(i + 1).every((b) => !before(b, a)));
const realTime = (a, b) => a.to < b.from;
const session = (a, b) => a.client === b.client && a.from < b.from;
const source = ({ accesses: [a] }, { accesses: [b] }) => a.write && !b.write && a.key === b.key && a.value === b.value;
const oneOrder = (before) => (ops) => permutations(ops).some((order) => respects(order, before) && legal(order));
const prefixes = (ops) => [[], ...ops.map((_, i) => ops.slice(0, i + 1))];
const sees = (op, i, past) => op.accesses[i].write || op.accesses[i].value === latest([...flat(past), ...op.accesses.slice(0, i)], op.accesses[i].key);
const eachCommit = (fits) => (ops) => permutations(ops).some((order) => order.every((op, i) => fits(op, order.slice(0, i))));
const BRUTE_FORCE = {
  linearizable: oneOrder(realTime),
  sequential: oneOrder(session),
  causal: (ops) => {
    const orders = permutations(ops).filter((order) => respects(order, (a, b) => session(a, b) || source(a, b)));
    return ops.every(({ client }) => orders.some((order) => legal(order.filter((op) => op.client === client || op.accesses[0].write))));
  },
  'strictly serializable': oneOrder(realTime),
  serializable: oneOrder(() => false),
  snapshot: eachCommit((op, earlier) => prefixes(earlier).some((past) =>
    op.accesses.every((one, i) => sees(op, i, past) && !(one.write && latest(flat(earlier.slice(past.length)), one.key))))),
  'read committed': eachCommit((op, earlier) => op.accesses.every((_, i) => prefixes(earlier).some((past) => sees(op, i, past)))),
};
const SINGLE = samples(5, 1), TRANSACTIONS = samples(3, 2);
const samplesFor = (model) => (models.includes(model) ? SINGLE : TRANSACTIONS);

for (const [model, allows] of Object.entries(BRUTE_FORCE)) {
  test(`${model} agrees with brute force`, () => {
    for (const text of samplesFor(model)) assert.equal(holds(parse(text), model), allows(parse(text)), text);
  });
}

for (const [strong, weak] of [
  ['linearizable', 'sequential'], ['sequential', 'causal'], ['causal', 'read your writes'], ['causal', 'monotonic reads'],
  ['strictly serializable', 'serializable'], ['serializable', 'snapshot'], ['snapshot', 'read committed'],
]) {
  test(`${strong} implies ${weak}, but not the other way round`, () => {
    const example = (claims) => samplesFor(strong).find((text) => holds(parse(text), claims));
    assert.equal(example(`${strong}, not ${weak}`), undefined);
    for (const claims of [strong, `${weak}, not ${strong}`, `not ${weak}`]) assert.ok(example(claims), `no sample is ${claims}`);
  });
}

test('only a read after a write breaks read your writes, and only a second read breaks monotonic reads', () => {
  for (const text of SINGLE) {
    if (!/write.*read/.test(text)) assert.ok(holds(parse(text), 'read your writes'), text);
    if (!/read.*read/.test(text)) assert.ok(holds(parse(text), 'monotonic reads'), text);
  }
});

test('FIFO consistency implies both session guarantees', () => {
  for (const text of SINGLE) {
    const ops = parse(text), seenBy = (client) => ops.filter((op) => op.client === client || op.accesses[0].write);
    if (ops.every(({ client }) => oneOrder(session)(seenBy(client)))) assert.ok(holds(ops, 'read your writes, monotonic reads'), text);
  }
});

test('the order that the puzzle shows is legal, and it blames only reads that are needed', () => {
  for (const text of SINGLE) {
    const ops = parse(text), order = witness(ops), writes = ops.filter((op) => op.accesses[0].write);
    assert.equal(order?.length, holds(ops, 'sequential') ? ops.length : undefined, text);
    if (order) assert.ok(legal(order) && respects(order, holds(ops, 'linearizable') ? realTime : session), text);
    for (const model of models.filter((one) => !holds(ops, one))) {
      const reads = culprits(ops, model);
      assert.ok(!holds([...writes, ...reads], model) && reads.every((_, i) => holds([...writes, ...reads.toSpliced(i, 1)], model)), `${model}\n${text}`);
    }
  }
});
