// node faults.mjs SYSTEM: starts the system as its page says, and causes the page's fault. `right` runs the page's program, and
// `wrong` the same without its guarding line. Then come the signals, the faults of a long run, and a login. The page's
// short listing runs on the same server.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import http2 from 'node:http2';
import net from 'node:net';
import { block, blocks, build, buildShortListing, checkExcerpt, checkQuotes, checkShortListing } from './page.mjs';
import { checkSpawn, compile, excerpt, freePorts, guard, listed, moved, name, PASSWORD, read } from './page.mjs';
import { folder, shell, succeeds, Terminal, until } from './terminal.mjs';

const start = moved(block('sh').trim());
const example = (topic) => moved(read(`tests/exercises/real/examples/first_contact_${topic}.rs`));
const listens = (port) => until(() => succeeds(moved(`(: </dev/tcp/127.0.0.1/${port})`)));

/** The program fails for this reason, and does not call the outcome unknown. */
async function refused(program, reason) {
  const said = await program.ends(1);
  assert.match(said, reason);
  assert.doesNotMatch(said, /is unknown/);
}

/** Starts the server of ours that the page offers. Without optimization, it compiles sooner. */
async function ourServer(port) {
  const command = moved(blocks('sh')[1]).replace('--release', '--locked --quiet --config profile.dev.opt-level=0');
  execSync(command.split(' -- ')[0].replace('cargo run', 'cargo build'), { stdio: 'inherit' });
  const server = new Terminal(command, { cwd: process.cwd() });
  await listens(port);
  return server;
}

async function memcached(right, wrong) {
  await twoServers(right);
  const server = new Terminal(start);
  await listens(11211);
  await lateFill(server, right, wrong);
  await lateFill(await ourServer(11211), right, wrong);

  // The client cannot log in, and must say why it bypasses the cache.
  fs.writeFileSync(`${folder}/users`, `app:${PASSWORD}\n`);
  fs.chmodSync(folder, 0o755);
  for (const [option, reason] of [['-C', /without -C/], ['-Y users', /unauthenticated/]]) {
    const other = new Terminal(`${start} ${option}`);
    await listens(11211);
    assert.match(await right('get').ends(), reason);
    await other.kill();
  }
  await refused(right('get', { MEMCACHED: moved(`app:${PASSWORD}@127.0.0.1:11211`) }), /cannot log in/);
}

/** Clients agree on a key's server, whichever one is first in their list. */
async function twoServers(run) {
  const servers = [start, start.replace(moved('11211'), moved('11212'))].map((command) => new Terminal(command));
  await Promise.all([listens(11211), listens(11212)]);
  const addresses = [moved('127.0.0.1:11211'), moved('127.0.0.1:11212')];
  const [one, other] = [addresses, addresses.toReversed()].map((list) => ({ MEMCACHED: list.join(',') }));
  for (const price of [30, 40]) {
    await run(`set ${price}`, other).ends();
    assert.match(await run('get', one).ends(), RegExp(`read the database[^]*the price is ${price}$`));
    assert.equal(await run('get', other).ends(), `the price is ${price}`);
  }
  await unresolvedName(run);
  for (const server of servers) await server.kill();
}

/** A server whose name doesn't resolve only takes its own keys with it. */
async function unresolvedName(run) {
  // The key's server depends on how the addresses are spelled, so each list has an even chance of either. A name with two dots in a row
  // fails without a query to a name server.
  const lists = Array.from({ length: 40 }, (_, n) => `127.0.0.1:${'0'.repeat(n)}${moved('11211')},cache-${n}..invalid:11211`);
  const [working, broken] = [[], []];
  for (const MEMCACHED of lists) {
    const output = await run('get', { MEMCACHED }).ends();
    assert.match(output, /the price is 40$/);
    (/cannot use memcached/.test(output) ? broken : working).push({ MEMCACHED });
  }
  assert(working.length > 0, 'one name has taken down both servers');
  assert(broken.length > 0, 'the key has moved to the other server, where it can go stale');
  await run('set 50', working[0]).ends();
  assert.match(await run('get', working[0]).ends(), /^read the database[^]*the price is 50$/);
  assert.match(await run('set 60', broken[0]).ends(1), /may keep a stale value/);

  // Readers' programs only agree with each other if this choice is the same with every version of Rust and of the crates.
  const names = Array.from({ length: 40 }, (_, n) => `cache-${n}..invalid:11211`);
  assert.match(await run('get', { MEMCACHED: names.join(',') }).ends(), /cannot use memcached at cache-5\./);
}

async function lateFill(server, right, wrong) {
  await checkShortListing(listing);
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
  await right('set 20').ends();
  const stopped = right('get');
  await stopped.sees('Enter');
  await stopped.stops(1);
  assert.doesNotMatch(await right('get').ends(), /holds the lease/, 'a stopped reader gives its lease back');
  await server.kill();
  assert.match(await right('get').ends(), /cannot use memcached[^]*the price is 20/);
}

const cli = (words, port = 6379) => shell(`redis-cli -p ${moved(`${port}`)} ${words}`);

async function redis(right, wrong) {
  new Terminal(start);
  await listens(6379);
  await checkShortListing(listing);
  for (const run of [right, wrong]) {
    const paused = run();
    const invoice = await paused.sees(/invoice \d+/);
    const next = run();
    await next.sees('token');
    // Without an expiry, the lock can only go by a release, and only a renewal gives it an expiry again.
    assert.equal(await cli('persist six-patterns:lock'), '1');
    const said = await paused.ends(1);
    assert.match(said, run === right ? /before its release\nError: the counter refuses the old token 1$/ : RegExp(`issued ${invoice}`));
    assert.equal(await cli('ttl six-patterns:lock'), '-1', "the next holder's lock is untouched");
    await next.enter();
    await next.sees(`issued ${invoice}\ntoken`);
    assert.equal(await cli('persist six-patterns:lock'), '1', 'the lock was renewed');
    await next.ends();
    assert.equal(await cli('exists six-patterns:lock'), '0');
  }

  for (const signal of ['SIGTERM', 'SIGINT']) {
    const holder = right();
    await holder.sees('Enter');
    await cli('persist six-patterns:lock');
    const waiter = right();
    await waiter.sees('waiting');
    assert.match(await waiter.stops(1, signal), /stopped while waiting/);
    await cli('client kill type normal');
    assert.match(await holder.stops(1, signal), /connecting again[^]*stopped before invoice/);
    assert.equal(await cli('exists six-patterns:lock'), '0');
  }
  await cli('del six-patterns:lock:token');
  await refused(right(), /old token 1$/);
  await cli('set six-patterns:lock:token 1000000000'); // the page's repair
  await right().ends();

  await cli(`acl setuser app on '>${PASSWORD}' ${listed('~six-patterns').replace(/\S+/g, "'$&'")}`);
  await cli('script flush');
  const login = (password) => ({ REDIS: moved(`redis://app:${password}@127.0.0.1:6379`) });
  assert.doesNotMatch(await right('', login(PASSWORD)).ends(), /again/);
  await refused(right('', login(`${PASSWORD}x`)), /WRONGPASS/);
  await failover(right);
  await cli(`config set requirepass ${PASSWORD}`);
  await refused(right(), /NOAUTH/);
}

/** The address moves to a new primary, and the holder's connection stays with the old one. */
async function failover(right) {
  new Terminal(moved('redis-server --bind 127.0.0.1 --port 6380'));
  await listens(6380);
  let primary = '6379';
  const address = net.createServer((client) => client.pipe(net.connect(moved(primary), '127.0.0.1')).pipe(client));
  await once(address.listen(0, '127.0.0.1'), 'listening');
  const holder = right('', { REDIS: `redis://127.0.0.1:${address.address().port}` });
  await holder.sees('Enter');
  await cli('persist six-patterns:lock');
  await cli(`set six-patterns:lock ${await cli('get six-patterns:lock')}`, 6380);
  primary = '6380';
  await cli(moved('replicaof 127.0.0.1 6381'));
  await refused(holder, /read.?only/i);
  assert.equal(await cli('exists six-patterns:lock', 6380), '0', 'the release has reached the new primary');
}

async function postgres(right, wrong) {
  const user = process.getuid() === 0 ? { uid: 65534, gid: 65534 } : {};
  if (user.uid) fs.chownSync(folder, user.uid, user.gid);
  const server = new Terminal(start, user);
  server.lastSignal = 'SIGQUIT'; // also ends its children, and frees their shared memory
  await server.sees('ready to accept connections');
  await checkShortListing(listing);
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

  for (const [steps, status, balances] of [[0, 1, '50, 130'], [1, 0, '40, 140']]) {
    const stopped = right('transfer');
    for (let step = 0; step < steps; step += 1) await stopped.enter();
    await stopped.sees('Enter');
    await stopped.stops(status);
    assert.match(await right('recover').ends(), RegExp(`^(no prepared .*\n){2}balances .${balances}.$`));
  }

  const grants = `GRANT USAGE ON SCHEMA six_patterns TO app; GRANT ${listed('SELECT')} ON ALL TABLES IN SCHEMA six_patterns TO app`;
  await sql(`CREATE ROLE app LOGIN PASSWORD '${PASSWORD}'; ${grants}`);
  await shell(`${psql} -d bank_b -c '${grants}'; sed -i '1i host all app 127.0.0.1/32 md5' target/banks/pg_hba.conf`);
  await sql('SELECT pg_reload_conf()');
  await until(async () => !(await succeeds(`${psql} -w -U app -c 'SELECT 1'`)));
  const bank = (letter) => moved(`postgres://app@127.0.0.1:5544/bank_${letter}`);
  const login = { BANK_A: bank('a'), BANK_B: bank('b'), PGPASSWORD: PASSWORD };
  await refused(right('transfer', { ...login, PGPASSWORD: `${PASSWORD}x` }), /password authentication failed/);
  await refused(right('transfer', { BANK_A: `pg://app:${PASSWORD}@127.0.0.1/bank_a?sslmode=require` }), /invalid connection string/);

  // A transaction of another role does not stop the recovery of ours.
  await sql("BEGIN; PREPARE TRANSACTION 'six-patterns-a:00000001-0000-4000-8000-000000000001'");
  const killed = right('transfer', login);
  await killed.enter();
  await killed.sees('Enter');
  await killed.kill();
  await refused(right('recover', login), /permission denied/);
  assert.equal(await right('setup').ends(), 'balances (30, 150)');

  const undone = right('transfer', login);
  const id = await undone.sees(/[\da-f-]{36}/);
  await undone.enter();
  await undone.sees('Enter');
  await sql(`ROLLBACK PREPARED 'six-patterns-a:${id}'`);
  assert.match(await undone.ends(1), /another client has finished[^]*someone rolled back a part/);
  const overtaken = right('transfer', login);
  await overtaken.enter();
  await overtaken.sees('Enter');
  await right('recover').ends();
  assert.match(await overtaken.ends(), /another client has finished[^]*balances .20, 170.$/, 'a commit by `recover` is a success');
  await sql('REVOKE INSERT ON six_patterns.decisions FROM app');
  await refused(right('transfer', login), /cannot store a decision[^]*permission denied/);
  await right('recover').ends();
  await shell(`for bank in a b; do ${psql} -d bank_$bank -c 'UPDATE six_patterns.account SET balance = 100'; done`);
  await laggingReplicas(right, user);

  const withoutB = await right('transfer', { BANK_B: moved('postgres://bank@127.0.0.1:5545/bank_b') }).ends(1);
  assert.match(withoutB, /cannot prepare: cannot use PostgreSQL(?![^]*recover)[^]*aborted$/, 'nothing to recover');
  await server.kill();
}

/** The first database, which has the decisions, fails over to a replica that has missed the rest of a transfer. */
async function laggingReplicas(right, user) {
  // The program uses the first of these servers that's up.
  const env = { BANK_A: moved('postgres://bank@127.0.0.1:5545,127.0.0.1:5544/bank_a') };
  const sql = (text) => shell(`${moved('psql -XAt -h 127.0.0.1 -p 5545 -U bank -d bank_a')} -c "${text}"`);
  const backup = moved('pg_basebackup -h 127.0.0.1 -p 5544 -U bank --checkpoint fast --no-sync -D target/replica');
  const replicate = () => new Terminal(`rm -rf target/replica; ${backup}; touch target/replica/standby.signal`, user).ends();
  async function promote() {
    const replica = new Terminal(start.split('\n').at(-1).replace('banks', 'replica').replace(moved('5544'), moved('5545')), user);
    replica.lastSignal = 'SIGQUIT';
    await replica.sees(/ready to accept read.only connections/);
    assert.equal(await sql('SELECT pg_promote(true, 300)'), 't');
    return replica;
  }

  // The replica has the prepared transaction but not the decision, and the second database has committed.
  const committed = right('transfer', env);
  const id = await committed.sees(/[\da-f-]{36}/);
  await committed.sees('store the decision');
  await replicate();
  await committed.ends();
  let replica = await promote();
  await refused(right('recover', env), /failover may have lost the decision/);
  assert.equal(await right('setup', env).ends(), 'balances (100, 110)');
  await sql(`INSERT INTO six_patterns.decisions VALUES ('${id}', true)`); // the page's repair
  assert.match(await right('recover', env).ends(), /balances .90, 110.$/);

  const later = right('transfer', env);
  await later.sees('store the decision');
  await later.kill();
  assert.match(await right('recover', env).ends(), /committed: false[^]*balances .90, 110.$/, 'a later transfer needs no repair');
  await replica.kill();

  // The replica doesn't have the prepared transaction, so the second database must not commit.
  await replicate();
  const undecided = right('transfer', env);
  await undecided.sees('store the decision');
  replica = await promote();
  await refused(undecided, /failover may have lost the decision/);
  assert.equal(await right('setup', env).ends(), 'balances (90, 110)');
  await replica.kill();
  await right('recover').ends();
}

async function consul(right, wrong) {
  const ports = moved('-http-port 8500 -server-port 8300 -serf-lan-port 8301 -serf-wan-port -1 -dns-port -1 -grpc-port -1');
  const agent = `${start} ${ports} -hcl disable_update_check=true`;
  const server = new Terminal(agent);
  const login = { CONSUL_HTTP_TOKEN: PASSWORD }; // ignored until the agent has ACLs
  await server.sees('Synced node info');
  await checkShortListing(listing);
  const backends = ['a', 'b', 'c'].map((backend) => right(`serve ${backend}`, login));
  const [before, during, after] = block('text').split('\n');
  assert.match(after, RegExp(before.replaceAll('b', '[ac]')), "only b's keys move");
  const router = right('route');
  await router.sees(before);
  await backends[1].kill();
  await router.sees(after);
  const blind = wrong('route');
  await blind.sees(/user-\d+: Connection refused/);
  assert.equal(await blind.sees(/^[abc -]+\n/m), `${during}\n`);
  await blind.stops(0);
  backends[1] = right('serve b', login);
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

  // The agent returns without its data, and with ACLs. The router has no token, so its list stays empty even after the backends
  // register again. We check two rounds, because the first may have started before the list arrived.
  await server.kill();
  new Terminal(`${agent} -hcl 'acl { enabled = true, default_policy = "deny", tokens { initial_management = "${PASSWORD}" } }'`);
  await router.sees('the token lacks');
  for (const round of [1, 2]) assert.equal(await router.sees(/^[abc -]+\n/m), `${before}\n`, `round ${round} with an empty list`);
  await refused(right('serve d'), /Permission denied/);
  await refused(right('route', { CONSUL: moved(`app:${PASSWORD}@127.0.0.1:8500`) }), /must begin with http/);
  const trusted = right('route', login);
  await trusted.sees(before);
  const call = async (path, options) => {
    const answer = await fetch(`${moved('http://127.0.0.1:8500')}/v1/${path}`, { headers: { 'X-Consul-Token': PASSWORD }, ...options });
    assert.ok(answer.ok);
    return JSON.parse((await answer.text()) || 'null');
  };
  const ours = Object.values(await call('agent/services'));
  await backends[1].stops(0);
  assert.deepEqual(Object.keys(await call('agent/services')), ['six-patterns-web-a', 'six-patterns-web-c']);
  assert.doesNotMatch(await trusted.sees(RegExp(`[^]*?${after}`)), /-/, 'no request fails during a clean stop');

  // Only the entries of four other nodes remain. They have the same ID. One lacks its port, and one has an impossible port.
  for (const [index, port] of [ours[0].Port, ours[2].Port, undefined, 70000].entries()) {
    const entry = { Node: `node-${index}`, Address: '127.0.0.1', Service: { Service: Name, Port: port } };
    await call('catalog/register', { method: 'PUT', body: JSON.stringify(entry) });
  }
  for (const id of [ours[0].ID, ours[2].ID]) await call(`agent/service/maintenance/${id}?enable=true`, { method: 'PUT' });
  await until(async () => (await call(`health/service/${Name}?passing`)).length === 4);
  await right('route', login).sees(/^skipping .*no port\nskipping .*70000.*\n(?=.*a)(?=.*c)[ac ]+\n/);
}

async function etcd(right, wrong) {
  const withoutFailover = build('rotate_left');
  const cluster = new Terminal(`${start}\nwait`);
  const ctl = (ports) => moved(`etcdctl --endpoints ${ports.map((port) => `127.0.0.1:${port}`)}`);
  const healthy = () => until(() => succeeds(`${ctl([2379, 22379, 32379])} endpoint health`));
  await healthy();
  await checkShortListing(listing);
  await learnerFirst(right);
  const [watch, late, compacted] = [right('watch'), right('watch'), right('watch')];
  for (const watcher of [watch, late, compacted]) await watcher.sees('the key is missing');
  late.signal('SIGSTOP');
  compacted.signal('SIGSTOP');
  const retried = right('raise');
  await retried.sees('read 0');
  await shell('kill -9 $(cat target/etcd/a.pid)');
  await watch.sees(/the watch broke.*: .[^]*the key is missing/);

  for (const [run, limits] of [[right, [10, 20]], [wrong, [30, 30]]]) {
    const both = [run('raise'), run('raise')];
    for (const one of both) await one.sees('Enter');
    for (const one of both) await one.ends();
    for (const limit of limits) assert.equal(await watch.sees(/limit .*\n/), `limit "${limit}"\n`);
  }
  assert.match(await retried.ends(), /another client was faster\nread 30/);
  assert.match(await withoutFailover('raise').ends(1), /cannot use etcd/);
  const stopped = right('raise');
  await stopped.sees('read 40');
  assert.match(await stopped.stops(1), /stopped before the swap/);

  // One watch misses more than fits into a message. The other misses a delete that is compacted.
  const put = `${ctl([22379])} put six-patterns/limit`;
  await shell(`for n in 1 2 3 4 5; do printf %01000000d $n | ${put}; done; ${put} $'last\\xff'`);
  late.signal('SIGCONT');
  await late.sees('limit "last');
  await late.stops(0);
  const { header } = JSON.parse(await shell(`${ctl([22379])} del six-patterns/limit -w json`));
  await shell(`${ctl([22379])} compact --physical ${header.revision}`);
  compacted.signal('SIGCONT');
  await compacted.sees('the key is missing');
  await compacted.stops(0, 'SIGINT');
  await watch.sees('the key is missing');

  // A client that chooses a member by chance would pass a single run.
  const firstContact = compile(example('raft'));
  for (let run = 0; run < 20; run += 1) assert.match(await firstContact().ends(), /read Some\(Ok\("200"\)\)$/);
  await shell('kill -9 $(cat target/etcd/c.pid)');
  await watch.sees('cannot use etcd'); // the watch does not stay with a member that has no leader

  // The cluster returns with a lower revision, as after a restore.
  await cluster.kill();
  const restored = new Terminal(`rm -r target/etcd\n${start}\nwait`);
  await healthy();
  await shell(`${put} 7`);
  await watch.sees('limit "7"');
  await watch.stops(0);

  const admin = [`user add root:${PASSWORD}`, 'user grant-role root root'];
  for (const [user, rights] of [['app', 'readwrite'], ['reader', 'read']]) {
    admin.push(`user add ${user}:${PASSWORD}`, `role add ${user}`, `user grant-role ${user} ${user}`);
    admin.push(`role grant-permission ${user} ${rights} six-patterns/limit`);
  }
  const enableLogins = () => shell([...admin, 'auth enable'].map((words) => `${ctl([22379])} ${words}`).join('\n'));
  await enableLogins();
  const reader = right('watch', { ETCDCTL_USER: 'reader', ETCDCTL_PASSWORD: PASSWORD });
  await reader.sees('limit "7"');
  await shell('kill -9 $(cat target/etcd/a.pid)');
  await right('raise', { ETCDCTL_USER: `app:${PASSWORD}` }).ends();
  await reader.sees('limit "17"');
  await refused(right('raise', { ETCDCTL_USER: `app:${PASSWORD}x` }), /authentication failed/);
  await refused(right('raise', { ETCDCTL_USER: `reader:${PASSWORD}` }), /permission denied/);

  // If the logins use JSON Web Tokens, a change to any role outdates all of them.
  await restored.kill();
  fs.writeFileSync(`${folder}/jwt.key`, PASSWORD);
  new Terminal(`rm -r target/etcd\nexport ETCD_AUTH_TOKEN=jwt,sign-method=HS256,priv-key=${folder}/jwt.key\n${start}\nwait`);
  await healthy();
  await enableLogins();
  const outdated = right('raise', { ETCDCTL_USER: `app:${PASSWORD}` });
  await outdated.sees('read 0');
  await shell(`${ctl([22379])} --user root:${PASSWORD} role grant-permission reader read another-key`);
  assert.match(await outdated.ends(), /revision of auth store is old/);
  assert.equal(await shell(`${ctl([22379])} --user root:${PASSWORD} get six-patterns/limit --print-value-only`), '10');
}

/** The program moves on from a learner. This one responds as etcd 3.6 does, whichever version is installed. */
async function learnerFirst(right) {
  const FAILED_PRECONDITION = 9;
  const rejection = { 'grpc-status': FAILED_PRECONDITION, 'grpc-message': 'etcdserver: rpc not supported for learner' };
  const learner = http2.createServer((_, response) => response.writeHead(200, { 'content-type': 'application/grpc', ...rejection }).end());
  await once(learner.listen(0, '127.0.0.1'), 'listening');
  const watch = right('watch', { ETCD: `127.0.0.1:${learner.address().port},${moved('127.0.0.1:2379')}` });
  await watch.sees(/not supported for learner[^]*the key is missing/);
  await watch.stops(0);
}

const java = (words) => shell(moved(`java -cp 'target/kafka/jars/*' ${words}`));
const tool = (name, words) => java(`org.apache.kafka.tools.${name} --bootstrap-server 127.0.0.1:9092 ${words}`);
const groups = () => tool('consumer.group.ConsumerGroupCommand', '--describe --all-groups');

async function kafka(right, wrong) {
  const source = example('message_log');
  const firstContact = compile(source, source.match(/```toml([^`]*)/)[1].replaceAll('//!', ''));
  assert.match(await firstContact().ends(1), /Kafka at .* didn't respond/);

  fs.symlinkSync(`${process.cwd()}/tests`, `${folder}/tests`);
  process.env.JAVA_TOOL_OPTIONS = `${process.env.JAVA_TOOL_OPTIONS ?? ''} -XX:TieredStopAtLevel=1`; // saves processor time
  const server = new Terminal(start);
  await server.sees('Kafka Server started');
  await killedConsumer(right, wrong);
  const segments = '$(ls target/kafka/data/six-patterns-orders-?/*.log | paste -sd,)';
  const dump = await java(`org.apache.kafka.tools.DumpLogSegments --files ${segments}`);
  assert.match(dump, /lastSequence: 2 producerId: \d/, 'idempotence is on');
  await restartWithLogin(server, right);
  await ourServer(9092);
  await killedConsumer(right, wrong);
}

async function killedConsumer(right, wrong) {
  const commits = (offset) => until(async () => (await groups()).match(`six-patterns-orders +\\d +${offset} `));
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
  await third.stops(0);
  assert.match(await groups(), /has no active members[^]*six-patterns-orders +\d +2 /);
  await checkShortListing(listing); // last, because its group has no active members either
}

async function restartWithLogin(server, right) {
  const consumer = right('consume');
  await consumer.enter();
  await consumer.sees('billed order-3');
  await server.kill();
  fs.appendFileSync(`${folder}/target/kafka/broker.properties`, moved(`
listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093,SASL_PLAINTEXT://127.0.0.1:9094
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
sasl.enabled.mechanisms=PLAIN
listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_app="${PASSWORD}";
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
`));
  const restarted = new Terminal(`cd target/kafka\n${start.split('\n').at(-1)}`);
  await restarted.sees('Kafka Server started');
  const zstd = '--topic six-patterns-orders --compression-codec zstd --property parse.key=true';
  await tool('ConsoleProducer', `${zstd} <<<$'customer-7\\torder-4'`);
  consumer.child.stdin.end();
  await consumer.sees('billed order-4');
  await consumer.stops(0);

  // As retention would, this deletes order-5 before it is billed.
  await right('produce order-5 order-6').ends();
  const [, partition] = (await groups()).match(/six-patterns-orders +(\d) +4 /);
  fs.writeFileSync(`${folder}/old.json`, JSON.stringify({ partitions: [{ topic: 'six-patterns-orders', partition: Number(partition), offset: 5 }] }));
  await tool('DeleteRecordsCommand', '--offset-json-file old.json');
  await tool('AclCommand', '--add --allow-principal User:app --operation Read --topic six-patterns-orders --group six-patterns-billing');
  await until(async () => (await tool('AclCommand', '--list')).match(/operation=READ[^]*operation=READ/));
  const login = (line = '') => {
    const lines = ['# a login', 'security.protocol=sasl_plaintext', 'sasl.mechanism=PLAIN', 'sasl.username=app', `sasl.password=${PASSWORD}`, line];
    fs.writeFileSync(`${folder}/kcat.conf`, lines.join('\n'));
    return { KAFKA: moved('127.0.0.1:9094'), KCAT_CONFIG: 'kcat.conf' };
  };
  // librdkafka has announced this protocol as its future default.
  const reader = right('consume', login('group.protocol=consumer'));
  await reader.sees(/offset reset[^]*received order-6/);
  await reader.stops(0, 'SIGINT');
  await refused(right('produce order-7', login()), /order-7 is refused/);
  const small = { ...login('message.max.bytes=1000\nsecurity.protocol=plaintext'), KAFKA: moved('127.0.0.1:9092') };
  await refused(right(`produce ${'x'.repeat(2000)}`, small), /is refused.*TooLarge/);
  await refused(right('consume', login(`sasl.password=${PASSWORD}x`)), /Authentication failed/);
  await refused(right('consume', login(`sasl.pasword=${PASSWORD}`)), /line 6 of KCAT_CONFIG/);
  await restarted.kill();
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
const listing = buildShortListing();
assert.match(await right(command).ends(1), RegExp(`cannot use ${name}`, 'i'), 'with a silent server');
freePorts();
assert.match(await right(command).ends(1), RegExp(`cannot use ${name}`, 'i'), 'without a server');
assert.match(await listing().ends(1), /connect/i, 'the listing without a server');
await fault(right, wrong);
console.log(`ok      ${name}: reports a missing server, survives its faults, stops cleanly, and shows the bug without ${guard}`);
process.exit(0);
