// The explorer's ticks mean something: a scene fails a planted bug, and passes our solution on the same moves.
// `explore.sh` starts this.
//
//   node explore-scenes.mjs --url ADDRESS --copy WORKBOOK
import { check, done, finish, must, open } from './harness.mjs';
import { option, saveFiles } from './learner.mjs';

// Builds a path by choosing from what the scene offers, because the steps spell out messages that depend on the code.
class Walk {
  path = [];

  constructor(page, lab, scene) {
    Object.assign(this, { page, lab, scene });
  }

  async take(steps) {
    this.path.push(...steps);
    const ask = async ({ lab, ...query }) => (await fetch(`/.lab/explore/${lab}`, { method: 'POST', body: JSON.stringify(query) })).json();
    const reply = await this.page.evaluate(ask, { lab: this.lab, scene: this.scene, path: this.path });
    must(reply.frame && !reply.frame.parted, JSON.stringify(reply.frame?.parted ?? reply));
    this.frame = reply.frame;
  }

  offers(topic, node) {
    const id = this.frame.nodes.find(({ name }) => name === node)?.id;
    return this.frame.offers.filter((offer) => offer.topic === topic && (!node || offer.node === id));
  }

  // Presses a button on the first of the node's cards that matches `text`. Does nothing once an invariant is broken.
  async press(topic, node, text, button) {
    if (this.frame.broken) return;
    const cards = this.offers(topic, node);
    const action = cards.find((card) => text.test(card.text))?.deeds.find(({ word }) => button.test(word));
    must(action, `${node} has no ${topic} ${text} with ${button}: ${cards.map((card) => card.text).join(', ')}`);
    await this.take(action.steps);
  }

  async deliverAll() {
    while (this.offers('message').length > 0) await this.press('message', undefined, /./, /^Deliver$/);
  }

  async ask(node, text) {
    await this.press('ask', node, text, /Ask/);
    await this.deliverAll();
  }

  async fire(node, text = /./) {
    await this.press('timer', node, text, /fire/i);
    await this.deliverAll();
  }

  async restart(node) {
    await this.press('node', node, /./, /^Crash$/);
    await this.press('node', node, /./, /^Restart$/);
  }

  // Fires the timers that are due in the next `ms`, on a network without delays.
  async wait(ms) {
    const end = this.frame.now + ms * 1000;
    while (this.offers('timer').some(({ due }) => this.frame.now + due <= end)) await this.fire();
  }
}

// Plays `moves` in a scene, opens the resulting path, and returns the page's invariants and its alert.
async function play(lab, scene, moves) {
  const page = await open(new URL(`explore-${lab}.html#scene=${scene}`, option('--url')).href);
  try {
    await page.locator('lab-explore[data-steps]').waitFor();
    const walk = new Walk(page, lab, scene);
    await walk.take([]);
    await moves(walk);

    const link = new URLSearchParams([['scene', scene], ...walk.path.map((step) => ['step', step])]);
    await page.goto(new URL(`#${link}`, page.url()).href);
    await page.locator(`lab-explore[data-steps="${walk.frame.path.length}"]`).waitFor();
    return { invariants: await page.locator('.le-invariants li').allTextContents(), alert: await page.locator('.le-alert').textContent() };
  } finally {
    await done(page);
  }
}

const checkCatches = (lab, scene, invariant, edits, moves) => check(`${lab}: the scene ${scene} sees a bug that breaks ${invariant}`, async () => {
  const right = await play(lab, scene, moves);
  must(right.invariants.includes(invariant) && !right.alert, JSON.stringify(right));

  const files = edits.map(([file]) => file);
  saveFiles(lab, files, edits);
  const wrong = await play(lab, scene, moves).finally(() => saveFiles(lab, files, []));
  must(wrong.invariants.includes(`${invariant}: broken`), JSON.stringify(wrong));
});

const STUCK_INDEX = [
  ['watcher.rs', 'Index::NONE\n        } else', 'self.index\n        } else'],
  ['watcher.rs', 'self.index = Index::NONE;', ''],
];
await checkCatches('hash-ring', 'watch', 'WatchConvergence', STUCK_INDEX, async (walk) => {
  const change = async (...requests) => {
    for (const request of requests) await walk.ask('registry', request);
  };
  await change(/^register/, /heartbeat/, /^deregister/, /^register/, /heartbeat/, /^deregister/);
  await walk.restart('registry');
  await walk.wait(1200);
  await change(/^register/, /heartbeat/);
  await walk.fire('registry');
});

const HASTY_REMOVAL = [
  ['catalog/entries.rs', 'Some(Fate::Changed) =>', 'Some(Fate::Changed) if entry.status() == Status::Critical => reaped.push(id.clone()),\nSome(Fate::Changed) =>'],
];
await checkCatches('hash-ring', 'balancer', 'RegistryTruth', HASTY_REMOVAL, async (walk) => {
  await walk.deliverAll();
  await walk.wait(150);
  await walk.press('node', 'web-1', /./, /^Pause$/);
  await walk.wait(700);
});

const FORGETS_THE_SNAPSHOT = [['watch.rs', 'cx.ret_more(watch, install);', 'drop((cx, watch, install));']];
await checkCatches('raft', 'snapshots', 'StateMachineSafety', FORGETS_THE_SNAPSHOT, async (walk) => {
  await walk.ask('S1', /watch/i);
  await walk.fire('S1', /election/);
  await walk.ask('S1', /propose/i);
  await walk.ask('S1', /compact.*2/i);
  await walk.ask('S1', /propose/i);
  await walk.ask('S1', /watch/i);
});

await check("lock: two holders after the queue's server crashed are not blamed on correct code", async () => {
  const { invariants, alert } = await play('lock', 'queue', async (walk) => {
    await walk.ask('client A', /^lock/);
    await walk.restart('lock server');
    await walk.ask('client B', /^lock/);
    const holders = walk.frame.nodes.filter(({ view }) => view.held?.length > 0);
    must(holders.length === 2, JSON.stringify(walk.frame.nodes));
  });
  must(!alert && invariants.includes('ServiceMutex: not checked after a crash'), `${alert} ${invariants}`);
});

await check("a failure that the steps don't repeat comes with a warning", async () => {
  const page = await open(new URL('explore-hash-ring.html#from=hash-ring/b13-bug', option('--url')).href);
  const press = (name) => page.getByRole('button', { name }).click();
  const notes = async () => {
    await page.locator('lab-explore[data-steps]:not([aria-busy])').waitFor();
    return page.locator('.le-notes').textContent();
  };
  const warning = 'The original run broke “B-I7 WatchConvergence”';
  must((await notes()).includes(warning), 'there is no warning');

  await press('Copy the link');
  await press('Run again');
  must((await notes()).includes(warning), 'running again drops the warning');
  await page.reload();
  must((await notes()).includes(warning), 'a reload drops the warning');
  await press('To the start');
  must(!(await notes()).includes(warning), 'the warning is shown for other steps');
  await page.goBack();
  await page.getByText(warning).waitFor();
  await done(page);
});

await finish();
