// node faults.mjs SYSTEM: starts the system as its page says, and causes the page's fault. `right` runs the page's program, and
// `wrong` the same without its guarding line.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import fs from 'node:fs';
import { block, blocks, build, checkExcerpt, checkQuotes, checkSpawn, compile, excerpt, freePorts, guard, moved, name, read } from './page.mjs';
import { folder, shell, succeeds, Terminal, until } from './terminal.mjs';

const start = moved(block('sh').trim());
const example = (topic) => moved(read(`tests/exercises/real/examples/first_contact_${topic}.rs`));
const listens = (port) => until(() => succeeds(moved(`(: </dev/tcp/127.0.0.1/${port})`)));

/** Starts the server of ours that the page offers. Without optimization, it compiles sooner. */
async function ourServer(port) {
  const command = moved(blocks('sh')[1]).replace('--release', '--locked --quiet --config profile.dev.opt-level=0');
  execSync(command.split(' -- ')[0].replace('cargo run', 'cargo build'), { stdio: 'inherit' });
  const server = new Terminal(command, { cwd: process.cwd() });
  await listens(port);
  return server;
}

async function memcached(right, wrong) {
  const server = new Terminal(start);
  await listens(11211);
  await lateFill(server, right, wrong);
  await lateFill(await ourServer(11211), right, wrong);
}

async function lateFill(server, right, wrong) {
  for (const [run, price] of [[wrong, 10], [right, 20]]) {
    await run('set 10').ends();
    const slow = run('get');
    await slow.sees('read the database');
    assert.match(await run('get').ends(), /the price is 10$/, 'a stuck lease blocks no reader');
    await run('set 20').ends();
    assert.equal(/refused the late fill/.test(await slow.ends()), run === right);
    await run('get').ends();
    assert.equal(await run('get').ends(), `the price is ${price}`);
  }
  await server.kill();
  assert.match(await right('get').ends(), /cannot use memcached[^]*the price is 20/);
}

async function redis(right, wrong) {
  new Terminal(start);
  await listens(6379);
  const cli = (words) => shell(moved(`redis-cli -p 6379 ${words}`));
  for (const run of [right, wrong]) {
    const paused = run();
    const invoice = await paused.sees(/invoice \d+/);
    const next = run();
    await next.sees('token');
    // Without an expiry, the lock can only go by a release, and only a renewal gives it an expiry again.
    assert.equal(await cli('persist six-patterns:lock'), '1');
    const said = await paused.ends(1);
    assert.match(said, run === right ? /^Error: the counter refuses the old token 1$/ : RegExp(`issued ${invoice}`));
    assert.equal(await cli('ttl six-patterns:lock'), '-1', "the next holder's lock is untouched");
    await next.enter();
    await next.sees(`issued ${invoice}\ntoken`);
    assert.equal(await cli('persist six-patterns:lock'), '1', 'the lock was renewed');
    await next.ends();
    assert.equal(await cli('exists six-patterns:lock'), '0');
  }
}

async function postgres(right, wrong) {
  const user = process.getuid() === 0 ? { uid: 65534, gid: 65534 } : {};
  if (user.uid) fs.chownSync(folder, user.uid, user.gid);
  const server = new Terminal(start, user);
  server.lastSignal = 'SIGQUIT'; // also ends its children, and frees their shared memory
  await server.sees('ready to accept connections');
  await shell(moved(block('console').replace(/^cargo.*/gm, '')));
  const psql = moved('psql -XAt -h 127.0.0.1 -p 5544 -U bank -d bank_a');
  const sql = (text) => shell(`${psql} -c "${text}"`);
  await sql("BEGIN; PREPARE TRANSACTION 'foreign'");
  await right('setup').ends();

  const slow = right('transfer');
  await slow.sees('store the decision');
  assert.match(await right('transfer').ends(1), /cannot prepare[^]*aborted/);
  await right('recover').ends();
  assert.match(await slow.ends(1), /aborted/, 'a coordinator obeys the recovery that has overtaken it');

  for (const [run, steps, balances] of [[right, 0, '100, 100'], [right, 1, '90, 110'], [right, 2, '80, 120'], [wrong, 2, '70, 120']]) {
    const killed = run('transfer');
    const id = await killed.sees(/[\da-f-]{36}/);
    for (let step = 0; step < steps; step += 1) await killed.enter();
    await killed.sees('Enter');
    await killed.kill();
    assert.equal((await run('recover').ends()).split('\n').at(-1), `balances (${balances})`);
    assert.equal(await sql(`SELECT commit FROM six_patterns.decisions WHERE id = '${id}'`), run === right && steps > 0 ? 't' : 'f');
  }
  await right('transfer').ends();
  assert.equal(await right('setup').ends(), 'balances (60, 130)');
  await shell(`${psql} -v ON_ERROR_STOP=1 -c 'SET search_path = six_patterns' -f - <<<"${excerpt(lab, 'sql')}"`);
  assert.equal(await right('setup').ends(), 'balances (50, 130)');
  assert.equal(await sql('SELECT gid FROM pg_prepared_xacts'), 'foreign');
  await server.kill();
}

async function consul(right, wrong) {
  const ports = moved('-http-port 8500 -server-port 8300 -serf-lan-port 8301 -serf-wan-port -1 -dns-port -1 -grpc-port -1');
  const server = new Terminal(`${start} ${ports} -hcl disable_update_check=true`);
  await server.sees('Synced node info');
  const backends = ['a', 'b', 'c'].map((backend) => right(`serve ${backend}`));
  const [before, during, after] = block('text').split('\n');
  assert.match(after, RegExp(before.replaceAll('b', '[ac]')), "only b's keys move");
  const router = right('route');
  await router.sees(before);
  await backends[1].kill();
  await router.sees(after);
  assert.equal(await wrong('route').sees(/.*\n/), `${during} \n`);
  right('serve b');
  await router.sees(before);
  await server.sees(/health\/service\S*index=[1-9]/);
  // Other programs often register without an address.
  const service = moved('http://127.0.0.1:8500/v1/agent/service');
  const { ID, Service: Name, Port } = await (await fetch(`${service}/six-patterns-web-a`)).json();
  assert.ok((await fetch(`${service}/register`, { method: 'PUT', body: JSON.stringify({ ID, Name, Port }) })).ok);
  await right('route').sees(before);
  server.signal('SIGINT');
  await router.sees('keeping the last ring');
  await router.sees(before);
}

async function etcd(right, wrong) {
  const withoutFailover = build('rotate_left');
  new Terminal(`${start}\nwait`);
  const ctl = (ports) => moved(`etcdctl --endpoints ${ports.map((port) => `127.0.0.1:${port}`)}`);
  await until(() => succeeds(`${ctl([2379, 22379, 32379])} endpoint health`));
  const [watch, late, compacted] = [right('watch'), right('watch'), right('watch')];
  for (const watcher of [watch, late, compacted]) await watcher.sees('limit ""');
  late.signal('SIGSTOP');
  compacted.signal('SIGSTOP');
  const retried = right('raise');
  await retried.sees('read 0');
  await shell('kill -9 $(cat target/etcd/a.pid)');

  for (const [run, limits] of [[right, [10, 20]], [wrong, [30, 30]]]) {
    const both = [run('raise'), run('raise')];
    for (const one of both) await one.sees('Enter');
    for (const one of both) await one.ends();
    for (const limit of limits) assert.equal(await watch.sees(/limit .*\n/), `limit "${limit}"\n`);
  }
  assert.match(await retried.ends(1), /the outcome is unknown/);
  assert.match(await withoutFailover('raise').ends(1), /cannot use etcd/);
  late.signal('SIGCONT');
  await late.sees('limit "10"\nlimit "20"\nlimit "30"\nlimit "30"');
  await shell(`${ctl([22379])} compact 5`);
  compacted.signal('SIGCONT');
  assert.equal(await compacted.sees(/limit .*\n/), 'limit "30"\n');

  // A client that chooses a member by chance would pass a single run.
  const firstContact = compile(example('raft'));
  for (let run = 0; run < 20; run += 1) assert.match(await firstContact().ends(), /read Some\(Ok\("200"\)\)$/);
  await shell('kill -9 $(cat target/etcd/c.pid)');
  assert.match(await watch.ends(1), /cannot use etcd/, 'the watch does not stay with a member that has no leader');
}

const java = (words) => shell(moved(`java -cp 'target/kafka/jars/*' ${words}`));

async function kafka(right, wrong) {
  const source = example('message_log');
  const firstContact = compile(source, source.match(/```toml([^`]*)/)[1].replaceAll('//!', ''));
  assert.match(await firstContact().ends(1), /Kafka at .* has not answered/);

  fs.symlinkSync(`${process.cwd()}/tests`, `${folder}/tests`);
  process.env.JAVA_TOOL_OPTIONS = `${process.env.JAVA_TOOL_OPTIONS ?? ''} -XX:TieredStopAtLevel=1`; // saves processor time
  const server = new Terminal(start);
  await server.sees('Kafka Server started');
  await killedConsumer(right, wrong);
  const segments = '$(ls target/kafka/data/six-patterns-orders-?/*.log | paste -sd,)';
  assert.match(await java(`kafka.tools.DumpLogSegments --files ${segments}`), /lastSequence: 2 producerId: \d/, 'idempotence is on');
  await server.kill();
  await ourServer(9092);
  await killedConsumer(right, wrong);
}

async function killedConsumer(right, wrong) {
  const group = 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand --bootstrap-server 127.0.0.1:9092 --describe --all-groups';
  const commits = (offset) => until(async () => (await java(group)).match(`six-patterns-orders +\\d +${offset} `));
  await right('produce order-1 order-2 order-3').ends();
  const first = right('consume');
  await first.enter();
  await first.sees('billed order-1\nreceived order-2');
  await commits(1);
  await first.kill();
  // The right consumer has left order-2 to its successor. The wrong one loses it.
  const second = wrong('consume');
  assert.equal(await second.sees(/order-\d/), 'order-2');
  await commits(2);
  await second.kill();
  const third = right('consume');
  assert.equal(await third.sees(/order-\d/), 'order-3');
  await third.kill();
}

const [fault, command, lab] = {
  consul: [consul, 'route', 'hash-ring'],
  etcd: [etcd, 'raise', 'raft'],
  kafka: [kafka, 'consume', 'message-log'],
  memcached: [memcached, 'set 10', 'cache'],
  postgres: [postgres, 'setup', 'two-phase-commit'],
  redis: [redis, '', 'lock'],
}[name];
checkQuotes();
if (name !== 'postgres') checkExcerpt(lab); // that one is SQL, which runs above
checkSpawn();
const right = build();
const wrong = build(guard);
assert.match(await right(command).ends(1), RegExp(`cannot use ${name}`, 'i'), 'with a silent server');
freePorts();
assert.match(await right(command).ends(1), RegExp(`cannot use ${name}`, 'i'), 'without a server');
await fault(right, wrong);
console.log(`ok      ${name}: reports a missing server, survives its fault, and shows the bug without ${guard}`);
process.exit(0);
