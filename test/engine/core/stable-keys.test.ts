/** With `stable-keys`, the order of answers changes no key, and no two effects share one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { advance } from '../../../engine/core/advance.ts';
import { publicKeyOf } from '../../../engine/core/keys/public-key.ts';
import { modelOf, PACKAGE } from '../../definitions/notations/flows/flow-package.ts';
import { isFullRun } from '../../support/full-run.ts';
import { call, flows, packageFiles } from '../../support/packages.ts';
import { NO_UNDO_PARTS, withTinySizes } from '../../support/tiny-storage.ts';
import { Random } from '../../system/fuzz/random.ts';
import { blockModel } from './block-models.ts';
import { DEPLOYMENT_ID, directory, inbound, Instance } from './instance.ts';
import { labelledFlows } from './labelled-flows.ts';
import { between, migrated, migration, NEXT_ID } from './migration.ts';
import { blocks } from './random-blocks.ts';
import { graphModel, graphPlans } from './random-models.ts';
import { playAtRandom, replay } from './random-play.ts';

const SEEDS = Array.from({ length: isFullRun ? 300 : 12 }, (_, seed) => seed);

/** Compiles a package, and returns its processes with `p` first. */
function processesOf(files, isStable = true) {
  const { processes } = modelOf({ ...files, 'package.yaml': `${PACKAGE}stable-keys: ${isStable}` });
  return [...new Set([processes.get('p'), ...processes.values()])];
}

const flowOf = (steps, isStable) => processesOf({ 'flows/p.yaml': `steps: ${steps}` }, isStable)[0];
const bpmnOf = (inside, definitions = '') =>
  processesOf({
    'bpmn/p.bpmn': packageFiles({ channels: '', definitions, processes: { p: inside } })['bpmn/p.bpmn'],
  })[0];
const keysOf = (sends) => sends.map(({ idempotencyKey }) => publicKeyOf(idempotencyKey));
const callsOf = (instance) => instance.allWaits.filter(({ kind }) => kind === 'call');
const signalsOf = (effects) => effects.filter(({ kind }) => kind === 'signalThrown');
const keysByEffect = ({ sends }) =>
  new Map(sends.map((send) => [`${send.elementId} ${JSON.stringify(send.body)}`, keysOf([send])[0]]));

const placesBySignal = ({ effects }) =>
  new Map(
    signalsOf(effects).map(({ elementId, payload, place }) => [
      `${elementId} ${JSON.stringify(payload)}`,
      place,
    ]),
  );

function assertDistinct(sends, story) {
  assert.equal(new Set(keysOf(sends)).size, sends.length, story);
}

/** Answers all calls by their public keys in a random order. Odd orders store loops in another layout. */
function play(processes, order, { next = [], disturb = () => {} } = {}) {
  const random = new Random(`order ${order}`);
  const calls = directory({ [DEPLOYMENT_ID]: processes, [NEXT_ID]: next });
  const instance = new Instance(processes[0], { calls });
  const sizes = order % 2 === 1 ? {} : NO_UNDO_PARTS;
  return withTinySizes(() => {
    instance.start();
    while (instance.status === 'running' && callsOf(instance).length > 0) {
      const { channel, idempotencyKey } = random.pick(callsOf(instance));
      assert.equal(instance.send(channel, {}, { key: publicKeyOf(idempotencyKey) }).kind, 'advanced');
      if (callsOf(instance).length > 0) disturb(instance, random);
    }
    return instance;
  }, sizes);
}

test('each effect of a generated flow has a key of its own, which is the same in every order of answers', () => {
  for (const seed of SEEDS) {
    const files = labelledFlows(seed);
    const processes = processesOf(files);
    const [first, ...others] = [0, 1, 2].map((order) => play(processes, order));
    assert.equal(first.status, 'completed', JSON.stringify(first.snapshot.failure));
    assert.equal(keysByEffect(first).size, first.sends.length, 'the bodies tell all effects apart');
    assertDistinct(first.sends, `seed ${seed}`);
    for (const other of others) assert.deepEqual(keysByEffect(other), keysByEffect(first), `seed ${seed}`);
    assert.equal(
      new Set(placesBySignal(first).values()).size,
      signalsOf(first.effects).length,
      `seed ${seed}`,
    );
    for (const other of others)
      assert.deepEqual(placesBySignal(other), placesBySignal(first), `seed ${seed}`);
  }
});

test('without stable-keys, the same flows give one effect the key of another', () => {
  const swapsKeys = (seed) => {
    const processes = processesOf(labelledFlows(seed), false);
    const [one, other] = [0, 2].map((order) => keysByEffect(play(processes, order)));
    return [...one].some(([effect, key]) => other.get(effect) !== key && [...other.values()].includes(key));
  };
  assert.ok(SEEDS.some(swapsKeys));
});

test('moves, retries, renewals and migrations to and from stable-keys give no key twice, and change no issued key', () => {
  const applied = new Set();
  for (const seed of SEEDS) {
    const [processes, next] = [0, 1].map((rest) => processesOf(labelledFlows(seed), seed % 3 !== rest));
    const disturb = (instance, random) => {
      if (instance.stimuli.length > 40 || random.chance(0.5)) return;
      const issued = keysOf(callsOf(instance));
      const { tokenId, elementId, idempotencyKey: key } = random.pick(callsOf(instance));
      const owner = random.pick(instance.allTokens);
      const stimulus = random.pick([
        migration({}, instance.snapshot.deploymentId === NEXT_ID ? DEPLOYMENT_ID : NEXT_ID),
        { kind: 'move', moves: [{ tokenId, from: elementId, to: elementId }], variables: {} },
        {
          kind: 'move',
          moves: [{ tokenId: owner.id, from: owner.elementId, to: owner.elementId }],
          variables: {},
        },
        { kind: 'callRenewed', key },
        { kind: 'callError', key, code: 'UNFORESEEN', message: null, variables: {} },
      ]);
      if (instance.apply(stimulus).kind === 'advanced') applied.add(stimulus.kind);
      if (instance.status === 'failed') instance.retry();
      if (stimulus.kind === 'migrate') assert.deepEqual(keysOf(callsOf(instance)), issued);
    };
    const { sends, effects } = play(processes, seed, { next, disturb });
    assertDistinct(sends, `seed ${seed}`);
    const places = signalsOf(effects).flatMap(({ place }) => place ?? []);
    assert.equal(new Set(places).size, places.length, `seed ${seed}`);
  }
  assert.equal(applied.size, 4);
});

test('no generated BPMN model gives a key twice, and storing its instance changes none', () => {
  const stable = (process) => ({ ...process, rules: { ...process.rules, hasStableKeys: true } });
  const models = fc.oneof(
    blocks.map((block) => blockModel(block)),
    graphPlans.map((plan) => ({ process: graphModel(plan) })),
  );
  fc.assert(
    fc.property(models, fc.infiniteStream(fc.nat(10_000)), ({ process, callable }, picks) => {
      const played = { process: stable(process), callable };
      const { effects, stimuli, trace } = playAtRandom(played, picks, callable ? 100 : 14);
      assertDistinct(effects.filter(({ kind }) => kind === 'send'));
      assert.deepEqual(replay(played, stimuli, 'needed'), trace);
    }),
    { numRuns: isFullRun ? 1000 : 40 },
  );
});

test('a migration that gives a step the id of a finished one does not give it that key', () => {
  const old = flowOf('[{ call: work, id: a }, { call: work, id: b }]');
  const next = flowOf('[{ call: work, id: b }, { call: work, id: a }]');
  const { sends } = migrated(between(old, next).start().answer('a')).answer('b');
  assert.equal(sends.length, 3);
  assertDistinct(sends);
});

test('a step keeps its key whichever way led to it, and whatever was retried before it', () => {
  const process = flowOf(`[
    { try: [{ call: work, id: ask }], on-error: [{ code: NO, steps: [{ call: work, id: other }] }] },
    { call: work, id: pay }]`);
  const ways = [
    new Instance(process).start().answer('ask'),
    new Instance(process).start().fail('ask', 'NO').answer('other'),
    new Instance(process).start().fail('ask', 'UNFORESEEN').retry().answer('ask'),
  ];
  assert.equal(new Set(keysOf(ways.map((way) => way.wait('call', 'pay')))).size, 1);
});

test('branches that merge without a join keep their keys at the step that they share', () => {
  const process = bpmnOf(`<startEvent id="s"/><parallelGateway id="split"/>
    ${call('a', 'work')}${call('b', 'work')}${call('pay', 'work')}
    ${flows('s -> split', 'split -> a', 'split -> b', 'a -> pay', 'b -> pay')}`);
  const paid = (...ids) => {
    const instance = new Instance(process).start();
    for (const id of ids) instance.answer(id, { to: id });
    assertDistinct(instance.sends);
    return keysByEffect(instance);
  };
  assert.deepEqual(paid('a', 'b'), paid('b', 'a'));
});

test('the throws of a cycle keep their places, whenever a branch beside it goes on', () => {
  const inside = `<startEvent id="s"/><parallelGateway id="split"/>${call('a', 'work')}${call('b', 'work')}${call('c', 'work')}
    <intermediateThrowEvent id="tell"><signalEventDefinition signalRef="news"/></intermediateThrowEvent>
    ${flows('s -> split', 'split -> a', 'a -> tell', 'tell -> a', 'split -> b', 'b -> c')}`;
  const placesAfter = (p, ...ids) => {
    const files = packageFiles({
      channels: '',
      definitions: '<signal id="news" name="news"/>',
      processes: { p },
    });
    const instance = new Instance(processesOf({ 'bpmn/p.bpmn': files['bpmn/p.bpmn'] })[0]).start();
    for (const id of ids) instance.answer(id);
    return signalsOf(instance.effects).map(({ place }) => place);
  };
  for (const p of [
    inside,
    `<startEvent id="o"/><subProcess id="sub">${inside}</subProcess>${flows('o -> sub')}`,
  ]) {
    const places = placesAfter(p, 'a', 'a', 'b', 'a');
    assert.equal(new Set(places).size, 3);
    assert.deepEqual(placesAfter(p, 'b', 'a', 'a', 'a'), places);
  }
});

test('the runs of a non-interrupting handler keep their keys, and leave nothing behind in the snapshot', () => {
  const process = bpmnOf(`<startEvent id="s"/><userTask id="wait"/>
    <boundaryEvent id="daily" attachedToRef="wait" cancelActivity="false">
      <timerEventDefinition><timeCycle>R/P1D</timeCycle></timerEventDefinition></boundaryEvent>
    ${call('ask', 'work')}${call('pay', 'work')}${flows('s -> wait', 'daily -> ask', 'ask -> pay')}`);
  const twice = () => new Instance(process).start().fire('daily').fire('daily');
  const inOrder = twice().answer('ask', { day: 1 }).answer('ask', { day: 2 });
  const overtaken = twice().answer('ask', { day: 2 }, 1).answer('ask', { day: 1 });
  assert.deepEqual(keysByEffect(overtaken), keysByEffect(inOrder));
  assert.equal(inOrder.answer('pay').answer('pay').snapshot.scopes[0].visits.length, 1);
  assertDistinct(inOrder.fire('daily').answer('ask').sends);
});

test('a process has stable keys if its own package or that of a caller has the key', () => {
  const files = {
    'flows/p.yaml': 'steps: [{ for-each: n, in: "=[1, 2, 3]", steps: [{ flow: q, input: { n: =n } }] }]',
    'flows/q.yaml': 'steps: [{ call: work, input: { n: =n } }, { call: pay, input: { n: =n } }]',
  };
  for (const isCallerStable of [true, false]) {
    const processes = [processesOf(files, isCallerStable)[0], processesOf(files, !isCallerStable)[1]];
    const [first, ...others] = [0, 1, 2, 3].map((order) => play(processes, order));
    assertDistinct(first.sends);
    for (const other of others) assert.deepEqual(keysByEffect(other), keysByEffect(first));
  }
});

test('each attempt of a repeated call has its own key, and a callback for a failed attempt is refused', () => {
  const instance = new Instance(flowOf('[{ call: work, id: a, timeout: PT1S, retry: { max-attempts: 2 } }]'));
  const [first, second] = keysOf(instance.start().fire('a').fire('a').sends);
  assert.equal(second, `${first}.2`);
  const { code, message } = instance.send('work', {}, { key: first });
  assert.deepEqual([code, message.includes(first)], ['SUTRA.DISPATCH.CHANNEL_CALL.RETRY_PENDING', true]);
  instance.send('work', {}, { key: second });
  assert.equal(instance.status, 'completed');
});

/** Each round leaves a branch behind. After the last round, `close` runs. */
const roundsOf = (lastId) =>
  bpmnOf(`<startEvent id="s"/>${call('wait', 'work')}
    <boundaryEvent id="soon" attachedToRef="wait">
      <timerEventDefinition><timeDuration>PT1S</timeDuration></timerEventDefinition></boundaryEvent>
    <parallelGateway id="split"/>${call('ask', 'work')}${call('pay', 'work')}${call('close', 'work')}
    <endEvent id="end"/>${lastId === 'end' ? '' : `<endEvent id="${lastId}"/>`}
    ${flows('s -> wait', 'soon -> split', 'split -> wait', 'split -> ask', 'ask -> pay', `pay -> ${lastId}`)}
    ${flows('wait -> close', 'close -> end')}`);

test('the branches that the rounds of a cycle leave behind keep their keys', () => {
  for (const process of ['paid', 'end'].map(roundsOf)) {
    const twice = () => new Instance(process).start().fire('soon').fire('soon');
    const inOrder = twice().answer('ask', { round: 1 }).answer('ask', { round: 2 });
    const overtaken = twice().answer('ask', { round: 2 }, 1).answer('ask', { round: 1 });
    assert.deepEqual(keysByEffect(overtaken), keysByEffect(inOrder));
    assertDistinct(inOrder.answer('pay').answer('pay').fire('soon').answer('ask').sends);
  }
});

test('the step after such a cycle keeps its key, however many rounds there were', () => {
  for (const process of ['paid', 'end'].map(roundsOf)) {
    const ways = [new Instance(process).start(), new Instance(process).start().fire('soon')];
    assert.equal(new Set(keysOf(ways.map((way) => way.answer('wait').wait('call', 'close')))).size, 1);
  }
});

test('the handler of escalations from parallel branches keeps its key for each of them', () => {
  const event = '<escalationEventDefinition/>';
  const pay = `${call('pay', 'work')}${flows('caught -> pay')}`;
  for (const handler of [
    `<boundaryEvent id="caught" attachedToRef="both" cancelActivity="false">${event}</boundaryEvent>${pay}`,
    `<subProcess id="handler" triggeredByEvent="true">
      <startEvent id="caught" isInterrupting="false">${event}</startEvent>${pay}</subProcess>`,
  ]) {
    const process = bpmnOf(`<startEvent id="s"/>${flows('s -> both')}${handler}
      <subProcess id="both"><startEvent id="split"/>${call('a', 'work')}${call('b', 'work')}
        <endEvent id="late">${event}</endEvent>
        ${flows('split -> a', 'split -> b', 'a -> late', 'b -> late')}</subProcess>`);
    const paid = (...ids) => {
      const instance = new Instance(process).start();
      for (const id of ids) instance.answer(id, { to: id });
      assert.equal(new Set(keysOf(instance.sends)).size, 4);
      return keysByEffect(instance);
    };
    assert.deepEqual(paid('a', 'b'), paid('b', 'a'));
  }
});

test('a loop that this release has stored takes no series from the time, and has none without a throw', () => {
  const loopOf = (last) =>
    bpmnOf(
      `<startEvent id="o"/><subProcess id="each">
      <multiInstanceLoopCharacteristics><loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics>
      <startEvent id="s"/>${call('ask', 'work')}${last}${flows('s -> ask', 'ask -> last')}</subProcess>${flows('o -> each')}`,
      '<signal id="news" name="news"/>',
    );
  const throwing = loopOf('<endEvent id="last"><signalEventDefinition signalRef="news"/></endEvent>');
  const plain = loopOf('<endEvent id="last"/>');
  for (const process of [throwing, plain]) {
    const { snapshot } = new Instance(process).start();
    assert.equal(snapshot.parts.length, 2);
    const context = { instanceId: snapshot.instanceId, deploymentId: DEPLOYMENT_ID, nowMs: 0 };
    const key = snapshot.parts[0].waits[0].idempotencyKey;
    const result = { kind: 'message', channel: 'work', key, aliases: [], message: inbound({}) };
    const after = (lastTurnAtMs) => advance(process, snapshot, result, { ...context, lastTurnAtMs }).snapshot;
    assert.deepEqual(after(7), after(undefined));
    assert.equal(JSON.stringify(after(7)).includes('series'), process === throwing);
  }
});
