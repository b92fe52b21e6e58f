// The page "Twelve weeks". Each bold value in an answer is computed here from a recorded run, which `cargo lab check` compares with
// the simulator, or by a search. `history.test.mjs` checks the answers about histories.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import test from 'node:test';

const read = (name) => fs.readFileSync(new URL(`../../../${name}`, import.meta.url), 'utf8').replaceAll('\r\n', '\n');
const term = read('book/src/term.md');
const all = (text, pattern) => [...text.matchAll(pattern)].map((found) => found[1]);
const sum = (numbers) => numbers.reduce((total, one) => total + Number(one), 0);

// A recorded run, whose functions take the name of a node.
function recorded(name) {
  const { nodes, events } = JSON.parse(read(`book/src/assets/traces/${name}.json`));
  const at = (node) => events.filter((event) => event.n === nodes.find((one) => one.name === node).id);
  return {
    events,
    at,
    last: (node, kind) => at(node).findLast((event) => event.k === kind),
    sent: (node) => at(node).filter((event) => event.k === 'send').map((event) => event.m).join('\n'),
    finalView: (node) => Object.assign({}, ...at(node).map((event) => event.s)),
  };
}

// The logical clocks at each send of `yes`, for the nodes 1 to 3.
function clocksOfVotes({ events }) {
  const zero = { lamport: 0, vector: [0, 0, 0] }, ofNode = {}, ofMessage = {};
  for (const { k: kind, n: node, id } of events.filter((event) => ['send', 'recv'].includes(event.k))) {
    const own = ofNode[node] ?? zero, received = kind === 'recv' ? ofMessage[id] : zero;
    const vector = own.vector.map((count, i) => Math.max(count, received.vector[i]) + Number(i + 1 === node));
    ofNode[node] = { lamport: Math.max(own.lamport, received.lamport) + 1, vector };
    if (kind === 'send') ofMessage[id] = ofNode[node];
  }
  return events.filter((event) => event.k === 'send' && event.m.startsWith('yes')).map((event) => ofMessage[event.id]);
}

const BANKS = ['bank A', 'bank B'];
const money = (run) => sum(BANKS.flatMap((bank) => run.finalView(bank).Participant.accounts.map((one) => one.balance)));
const total = (run) => run.last('client', 'ret').m.match(/\d+/)[0];

// For each problem: how its values follow from its runs, and the names of these runs.
const COMPUTED = {
  '1.2': [(run) => [total(run), run.finalView('server').counter], 'rpc/a8-bug'],
  '2.3': [(run) => [['client A', 'client B'].flatMap((client) => run.finalView(client).held).length], 'lock/failover'],
  '5.3': [(run) => [run.finalView('S3').role.toLowerCase(), run.finalView('S2').log[0].match(/^t(\d+)/)[1]], 'raft/g1-bug'],
  '8.1': [(run) => [...new Set([1, 2, 3].map((n) => run.at(`broker ${n}`).find((event) => event.s?.high_watermark).t / 1000))], 'message-log/commit'],
  '8.2': [(run) => [all(run.finalView('partition 0').log.join(), /order (\d+)/g).join(', ')], 'message-log/e16-bug'],
  '9.1': [(run) => clocksOfVotes(run).map((clocks) => clocks.lamport), 'two-phase-commit/transfer'],
  '9.2': [(run) => {
    const [a, b] = clocksOfVotes(run).map((clocks) => clocks.vector), before = (x, y) => x.every((count, i) => count <= y[i]);
    return [a.join(', '), b.join(', '), before(a, b) || before(b, a) ? 'ordered' : 'concurrent'];
  }, 'two-phase-commit/transfer'],
  // The audit is transaction 1.2.
  '10.2': [(run) => [sum(BANKS.flatMap((bank) => all(run.sent(bank), /has (\d+) · 1\.2/g))), money(run)], 'two-phase-commit/f11a-bug'],
};

// Every way to choose one item from each list.
const product = (...lists) => lists.reduce((ways, list) => ways.flatMap((way) => list.map((item) => [...way, item])), [[]]);

// The logs of up to three entries that three Raft servers can have after three terms, such as `113,122,1`.
function raftLogs() {
  const states = new Set([',,']), rank = (log) => 10 * (log.at(-1) ?? 0) + log.length;
  for (const now of '123') {
    for (const [state, leader, appended] of product([...states], [0, 1, 2], [0, 1, 2, 3])) {
      const logs = state.split(','), led = (logs[leader] + now.repeat(appended)).slice(0, 3);
      if (logs.filter((log) => rank(log) <= rank(logs[leader])).length < 2) continue;
      const after = (log) => [0, 1, 2, 3].map((sent) => (log.startsWith(led.slice(0, sent)) ? log : led.slice(0, sent)));
      for (const next of product(...logs.map(after).with(leader, [led]))) states.add(next.join());
    }
  }
  return [...states];
}

// For each problem that no chapter plays: its values, from all cases.
const SEARCHED = {
  '1.1': () => {
    const runs = product(...[0, 100, 200, 300].map((sent) => [10, 20, 30, 40, 50, 60, 70, 80].map((delay) => sent + delay)));
    const executions = (arrivals) => arrivals.reduce((done, at) => (done.some((earlier) => at - earlier <= 150) ? done : [...done, at]), []);
    return [Math.max(...runs.map((run) => executions(run).length)), Math.max(...runs.map((run) => run[3] - run[0]))];
  },
  '1.3': () => {
    const runs = product(...Array(4).fill([0, 1, 10])).filter((run) => [1, 10].every((add) => run.filter((one) => one === add).length <= 2));
    const replied = runs.filter((run) => run.some((add, i) => add === 10 && sum(run.slice(0, i + 1)) === 11));
    return [[...new Set(replied.map(sum))].sort().join(', ')];
  },
  '3.3': () => {
    const rows = product([0, 1], [0, 1], [0, 1]), squares = product(rows, rows, rows), failures = (square) => sum(square.flat());
    const writes = (square) => square.some((row) => sum(row) === 0), reads = (square) => [0, 1, 2].some((i) => square.every((row) => !row[i]));
    return [Math.min(...squares.filter((square) => !writes(square)).map(failures)), Math.max(...squares.filter(writes).filter(reads).map(failures))];
  },
  '5.2': () => {
    const states = raftLogs(), pairs = { a: '113,123,', b: '113,122,', c: '112,12,' };
    return Object.keys(pairs).filter((name) => states.some((state) => state.startsWith(pairs[name])));
  },
  '9.3': () => {
    const cuts = product([[1, 0, 0], [3, 2, 0], [5, 4, 2]], [[1, 1, 0], [1, 4, 2]], [[0, 0, 1]]);
    const consistent = cuts.filter((cut) => cut.every((vector) => vector.every((count, node) => count <= cut[node][node])));
    return consistent.flatMap(([a, b]) => [a.join(', '), b.join(', ')]);
  },
};

test('the bold values of the answers are those of the recorded runs and the searches', () => {
  const answers = [...term.matchAll(/<summary>Answer ([\d.]+)<(.*?)<\/details>/gs)];
  const stated = answers.map(([, problem, text]) => [problem, all(text, /\*\*(.*?)\*\*/gs)]).filter(([, values]) => values.length);
  const computed = Object.entries(COMPUTED).map(([problem, [values, ...runs]]) => [problem, values(...runs.map(recorded)).map(String)]);
  const searched = Object.entries(SEARCHED).map(([problem, values]) => [problem, values().map(String)]);
  assert.deepEqual(Object.fromEntries(stated), Object.fromEntries([...computed, ...searched]));
});

test('each week has pages, a paper with two questions, and three problems with answers', () => {
  const weeks = term.split('\n## Week ').slice(1);
  assert.equal(weeks.length, 12);
  for (const [i, week] of weeks.entries()) {
    assert.match(week, /Pages:.*\.md.*Assignment:.*Paper:.*\(https:.*\n {2}1\. .*\n {2}2\. /s);
    for (const pattern of [/^\*\*(\d+\.\d) /gm, /<summary>Answer ([\d.]+)/g]) assert.deepEqual(all(week, pattern), [1, 2, 3].map((n) => `${i + 1}.${n}`));
  }
});

test('the weeks assign all Foundations, in the order of the contents', () => {
  const pagesIn = (text) => all(text, /\]\(([^)#]+)/g);
  const foundations = pagesIn(read('book/src/SUMMARY.md').split('\n# ').find((part) => part.startsWith('Foundations')));
  const assigned = new Set(all(term, /Pages:(.*?)Assignment:/gs).flatMap(pagesIn));
  assert.deepEqual([...assigned].filter((page) => foundations.includes(page)), foundations);
});

test('no week uses an idea before the week that assigns its page', () => {
  const ideas = [
    [/Lamport clock|vector clock|happened before|concurrent/i, 'foundations/order.md'],
    [/FLP|suspect/, 'foundations/failure-detectors.md'],
    [/quorum/i, 'foundations/quorums.md'],
    [/linearizab/i, 'consistency.md'],
    [/sequential|causal|serializab/i, '(consistency.md)'],
  ];
  const weeks = term.split('\n## Week ').slice(1);
  for (const [idea, page] of ideas) {
    const taught = weeks.findIndex((week) => week.split('Assignment:')[0].includes(page));
    assert.notEqual(taught, -1, page);
    for (const week of weeks.slice(0, taught)) assert.doesNotMatch(week, idea);
  }
});

test('the instructor’s plan has the same assignments, with the points of their stages', () => {
  const plan = read('book/src/teaching.md');
  const rows = all(plan, /#week-\d+\) \| (.*) \|$/gm).map((row) => row.split(' | '));
  assert.deepEqual(rows.map(([assignment]) => assignment), all(term, /Assignment:\*\* (.*)/g));
  for (const [assignment, , points] of rows) {
    const [, lab, from, to = from] = assignment.match(/`(.*)` (\d+)(?:-(\d+))?/);
    const field = (stage, name) => Number(stage.match(new RegExp(`^${name} = (\\d+)`, 'm'))[1]);
    const stages = read(`tests/graded/${lab}/lab.toml`).split('\n[[stage]]').slice(1);
    const assigned = stages.filter((stage) => field(stage, 'number') >= from && field(stage, 'number') <= to);
    assert.equal(Number(points), sum(assigned.map((stage) => field(stage, 'points'))), assignment);
  }
  assert.ok(plan.includes([1, 2].map((column) => `**${sum(rows.map((row) => row[column]))}**`).join(' | ')), 'the sums');
});

test('each week has three or four pictures with a question, and one page lists all pictures to try', () => {
  for (const week of term.split('\n## Week ').slice(1)) assert.ok([3, 4].includes(all(week, /^ {2}- \[(.*)\?$/gm).length), week.slice(0, 30));
  const pictures = all(read('book/src/SUMMARY.md'), /\]\((.*)\)/g).flatMap((page) =>
    all(read(`book/src/${page}`), /^(<(?:live-run|lab-schedule|lab-history goals).*)/gm).map((tag) => `${page}#${all(tag, / id="(.*?)"/g)}`));
  assert.deepEqual(all(read('book/src/pictures.md'), /\((\S+#\S+)\)/g).sort(), pictures.sort());
});
