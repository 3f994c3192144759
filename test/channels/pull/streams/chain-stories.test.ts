/** Generated stories of packages that share one worker. A model of the waiting tasks judges every task that the worker gets. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { anyDatabase } from '../../../support/database.ts';
import { Random } from '../../../system/fuzz/random.ts';
import { ChainStage } from './chain-stage.ts';
import { replicas } from './scene.ts';

const SEED = Number(process.env['SUTRA_TEST_SEED'] ?? 1);
const STORY_COUNT = 8;
const INSTANCES_PER_STORY = 8;
const LONGEST_CHAIN = 8;

const RANKED = { priority: 'payload.order.rank' };
const TASKS = {
  a: RANKED,
  b: RANKED,
  fair: { ...RANKED, 'fairness-key': 'payload.order.name' },
  gated: { ...RANKED, service: 'bank' },
};
const SERVICES = { bank: { 'max-concurrent': 100 } };
const isPlain = ({ channel }) => channel === 'a' || channel === 'b';

/** Deploys a row of calls, of which some are in a called flow. */
async function deployModule(stage, random) {
  const channels = Array.from({ length: random.pick([1, 2, 4, 12]) }, () =>
    random.chance(0.1) ? random.pick(['fair', 'gated']) : random.pick(['a', 'b']),
  );
  const steps = channels.map((channel, index) => ({ call: `$${channel}`, id: `s${index}` }));
  const inner = steps.splice(random.below(steps.length));
  const start = await stage.deploy([...steps, { flow: 'inner', input: { order: '=order' } }], {
    tenant: random.pick(['acme', 'globex']),
    tasks: TASKS,
    services: SERVICES,
    flows: { inner: { inputs: { order: 'Any' }, steps: inner } },
  });
  return { start, channels };
}

/** Plays one story, and returns how many tasks have passed an older one as the next of their instance. */
async function play(stage, random): Promise<number> {
  const modules = [await deployModule(stage, random)];
  if (random.chance(0.5)) modules.push(await deployModule(stage, random));
  /** The oldest task is first. */
  const waiting = [];
  const park = ({ name, module, rank }, step) => {
    if (step < module.channels.length)
      waiting.push({ name, module, rank, step, channel: module.channels[step] });
  };
  let startCount = 0;
  const startOne = async () => {
    const order = {
      name: `order-${startCount++}`,
      module: random.pick(modules),
      rank: random.pick([0, 0, 0, 1]),
    };
    await order.module.start(order.name, { rank: order.rank });
    park(order, 0);
  };
  await startOne();
  const slot = await stage.slot(Object.keys(TASKS));
  let [previous, rivals, passCount, chainLength] = [null, [], 0, 0];
  while (waiting.length > 0) {
    const task = await slot.next();
    const place = waiting.findIndex(({ name }) => name === task.body.order.name);
    const [taken] = waiting.splice(place, 1);
    assert.equal(task.elementId, `s${taken.step}`);
    assert.ok(
      rivals.every(({ rank }) => rank <= taken.rank),
      `${taken.name} has passed a more urgent task`,
    );
    const passed = taken.name === previous?.name ? rivals.filter(({ rank }) => rank === taken.rank) : [];
    // A claim lets fairness keys take turns whatever their age, so it may pass tasks too.
    chainLength = passed.length > 0 && taken.channel !== 'fair' ? chainLength + 1 : 0;
    if (chainLength > 0) {
      assert.ok(isPlain(taken) && chainLength <= LONGEST_CHAIN, taken.name);
      assert.ok(
        passed.every((other) => other.module === taken.module && isPlain(other)),
        taken.name,
      );
      passCount += 1;
    }
    while (startCount < INSTANCES_PER_STORY && (waiting.length === 0 || random.chance(0.3))) await startOne();
    [previous, rivals] = [taken, [...waiting]];
    await slot.complete(task);
    park(taken, taken.step + 1);
  }
  return passCount;
}

for (const target of anyDatabase()) {
  describe(`stories of chains on ${target.name}`, { timeout: 300_000 }, () => {
    const scene = replicas(target);

    it('hand out every task once, and let it pass only what a chain may pass', async () => {
      let passCount = 0;
      for (let index = 0; index < STORY_COUNT; index += 1)
        passCount += await play(new ChainStage(scene), new Random(SEED, `chains ${index}`));
      assert.ok(passCount > 0, 'no story has reached a chain');
    });
  });
}
