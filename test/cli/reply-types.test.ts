/** The engine judges the generated reply types: on seeded random flows, a path's type has every reply that a sender gets there. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { packageTypes } from '../../cli/dev/package-types.ts';
import { compilePackage } from '../../definitions/package/package.ts';
import { CallTargets } from '../../engine/commit/apply/call-targets.ts';
import { advance } from '../../engine/core/advance.ts';
import { inbound, INSTANCE_ID, START_MS } from '../engine/core/instance.ts';
import { isFullRun } from '../support/full-run.ts';
import { reloaded } from '../system/fuzz/play-model.ts';
import { Random } from '../system/fuzz/random.ts';

const FLOW_COUNT = isFullRun ? 1_200 : 120;
const MAX_TURNS = 25;

const PLAIN = ['reply', 'reply', 'reply', 'wait', 'wait', 'timer', 'call', 'choose', 'flow'];
const ALL = [...PLAIN, 'reply', 'all', 'any', 'try', 'try', 'loop', 'fail', 'end', 'undoable', 'undo'];

/** Each wait has a channel of its own, and each reply a schema of its own, with the name of its step. */
class Draft {
  readonly files: Record<string, unknown> = {
    'package.yaml': { labels: { tenant: 't', module: 'm', version: '1' } },
  };
  readonly modes: Record<string, string> = { start: 'on-complete' };
  readonly choices: string[] = [];
  #count = 0;

  id(kind: string): string {
    return `${kind}${++this.#count}`;
  }

  reply(id = this.id('r')): object {
    this.files[`schemas/${id}/default.json`] = { const: id };
    return { id, reply: { body: `="${id}"`, schema: `urn:${id}` } };
  }

  channel(mode = 'on-complete', id = this.id('m')): string {
    this.modes[id] = mode;
    return id;
  }

  wait(mode?: string, name?: string): object {
    const id = this.channel(mode, name);
    return { id, wait: id, variable: id };
  }

  compile(flow: { steps: object[] }) {
    const inbounds = Object.entries(this.modes).map(([name, mode]) => ({
      name,
      transport: 'http',
      bind: `POST /${name}`,
      'ack-mode': mode,
    }));
    const files = {
      ...this.files,
      'channels.yaml': {
        channels: [...inbounds, { name: 'work', transport: 'pull', task: { effect: 'harmless' } }],
      },
      'flows/main.yaml': {
        ...flow,
        steps: [{ start: 'start', id: 'begin', variable: 'picks' }, ...flow.steps],
      },
    };
    return compilePackage(
      Object.entries(files).map(([path, data]) => ({ path, content: Buffer.from(JSON.stringify(data)) })),
    );
  }
}

function randomSteps(draft: Draft, random: Random, kinds: readonly string[], depth: number): object[] {
  const inner = (only = kinds) => randomSteps(draft, random, only, depth - 1);
  const mode = () => random.pick(['on-complete', 'on-complete', 'on-persist']);
  const handler = () => {
    const goesOn = random.chance(0.5);
    const steps = inner(goesOn ? kinds.filter((kind) => kind !== 'wait') : kinds);
    return { id: draft.id('h'), steps, ...(goesOn && { continue: true }) };
  };
  const leaves = {
    reply: () => draft.reply(),
    wait: () => draft.wait(mode()),
    timer: () => ({ wait: { timer: 'PT1M' } }),
    call: () => ({ call: 'work', input: 'none' }),
  };
  const maybe = (steps: object[], rest: object[] = []) => {
    const choice = draft.id('c');
    draft.choices.push(choice);
    return { choose: [{ when: `=picks.${choice}`, steps }, ...(rest.length > 0 ? [{ else: rest }] : [])] };
  };
  const blocks = {
    choose: () => maybe(inner(), inner()),
    all: () => ({ parallel: [inner(), inner()] }),
    any: () => ({ parallel: { any: [inner(), inner()] } }),
    loop: () => ({
      'for-each': draft.id('item'),
      in: '=[1, 2]',
      steps: [
        ...inner(),
        ...(random.chance(0.3) ? [{ id: draft.id('s'), ...maybe([random.pick(['break', 'next'])]) }] : []),
      ],
      'one-by-one': random.chance(0.5),
      ...(random.chance(0.3) && { until: '=true' }),
    }),
    undoable: () => ({ ...leaves.call(), compensate: [draft.reply()] }),
    undo: () => ({ compensate: 'all' }),
    fail: () => maybe([{ id: draft.id('f'), fail: 'BROKEN' }]),
    end: () => maybe([{ id: draft.id('e'), end: 'done' }]),
    flow: () => {
      const name = draft.id('flow');
      draft.files[`flows/${name}.yaml`] = { inputs: { picks: 'context' }, steps: inner() };
      return { flow: name, input: { picks: '=picks' } };
    },
    try: () => ({
      try: [
        ...inner(),
        { id: draft.id('s'), ...leaves[random.pick(['wait', 'timer', 'call'])]() },
        ...inner(),
      ],
      ...(random.chance(0.4) && { 'on-error': { id: draft.id('h'), steps: inner() } }),
      ...(random.chance(0.5) && { 'on-timeout': { after: 'PT1M', ...handler() } }),
      ...(random.chance(0.6) && {
        'on-message': { channel: draft.channel(mode()), variable: draft.id('v'), ...handler() },
      }),
    }),
  };
  const makers = depth > 0 ? { ...leaves, ...blocks } : leaves;
  const possible = kinds.filter((kind) => kind in makers);
  return Array.from({ length: 1 + random.below(depth + 2) }, () => ({
    id: draft.id('s'),
    ...makers[random.pick(possible)](),
  }));
}

/** Returns the ids of the replies in the type of each channel's path. */
function typesOf(model): Record<string, string[]> {
  const [, block = ''] = /replies: \{([^}]*)\}/.exec(packageTypes(model)) ?? [];
  const lines = [...block.matchAll(/"\/(\w+)": (.*);/g)];
  return Object.fromEntries(
    lines.map(([, name, type]) => [name, type.toLowerCase().split(' | ').toSorted()]),
  );
}

/** Lets random waits end, and returns the first reply to each waiting sender as `channel reply`. */
function play(model, draft: Draft, random: Random): string[] {
  const { deploymentId } = model;
  const calls = new CallTargets(new Map([[deploymentId, model]]), [], 10);
  const context = {
    instanceId: INSTANCE_ID,
    deploymentId,
    nowMs: START_MS,
    calls,
    channels: calls.channelsOf(deploymentId),
  };
  const waiting = new Map([['start', 'start']]);
  const got: string[] = [];
  let snapshot = null;
  const turn = (stimulus) => {
    const result = advance(model.processes.get('main'), snapshot, stimulus, context);
    if (result.kind !== 'advanced') return;
    snapshot = reloaded(result.snapshot);
    for (const { kind, requestIds = ['start'], body } of result.effects) {
      for (const id of kind === 'reply' || kind === 'runEnded' ? requestIds : []) {
        if (kind === 'reply' && waiting.has(id)) got.push(`${waiting.get(id)} ${body as string}`);
        waiting.delete(id);
      }
    }
  };
  const message = inbound(Object.fromEntries(draft.choices.map((name) => [name, random.chance(0.5)])));
  turn({
    kind: 'start',
    startEventId: 'begin',
    message,
    variables: {},
    replyTo: { channel: 'start', dedupKey: null },
  });
  for (let number = 0; number < MAX_TURNS && snapshot.status === 'running'; number++) {
    const waits = [snapshot, ...(snapshot.parts ?? [])].flatMap((each) => each.waits);
    if (waits.length === 0) break;
    const { kind, id: waitId, channel, idempotencyKey: key } = random.pick(waits);
    if (kind === 'timer') turn({ kind: 'fireTimer', waitId });
    else if (kind === 'call' && random.chance(0.2))
      turn({ kind: 'callError', key, code: 'BROKEN', message: null, variables: {} });
    else if (kind === 'call') turn({ kind: 'message', channel, key, aliases: [], message: inbound({}) });
    else if (kind === 'message') {
      // A message that comes by SQL has no sender who waits.
      const requestId =
        draft.modes[channel] === 'on-complete' && random.chance(0.75) ? `q${number}` : undefined;
      if (requestId !== undefined) waiting.set(requestId, channel);
      turn({
        kind,
        channel,
        key: null,
        aliases: [],
        isAddressed: true,
        message: { ...inbound({}), ...(requestId && { requestId }) },
      });
    }
  }
  return got;
}

function* randomPackages(kinds: readonly string[], depth: number, count: number) {
  for (let seed = 1; seed <= count; seed++) {
    const [draft, random] = [new Draft(), new Random(seed)];
    const steps = randomSteps(draft, random, kinds, depth);
    const { model } = draft.compile({ steps });
    if (model === null) continue;
    const typed = Object.entries(typesOf(model)).flatMap(([name, ids]) => ids.map((id) => `${name} ${id}`));
    const flows = Object.entries(draft.files).filter(([path]) => path.startsWith('flows/'));
    const story = `seed ${seed}: ${JSON.stringify({ steps, flows, modes: draft.modes })}`;
    yield { typed, story, play: () => play(model, draft, random) };
  }
}

it('never lacks a reply that a sender gets', () => {
  let [packageCount, replyCount] = [0, 0];
  for (const { typed, story, play: playOnce } of randomPackages(ALL, 2, FLOW_COUNT)) {
    const got = new Set(Array.from({ length: 30 }, playOnce).flat());
    assert.deepEqual(
      [...got].filter((each) => !typed.includes(each)),
      [],
      story,
    );
    packageCount += 1;
    replyCount += got.size;
  }
  assert.ok(
    packageCount > FLOW_COUNT / 3 && replyCount > packageCount,
    `${packageCount} packages gave ${replyCount} replies`,
  );
});

it('has no other reply, in flows with one path at a time', () => {
  let replyCount = 0;
  for (const { typed, story, play: playOnce } of randomPackages(PLAIN, 2, FLOW_COUNT / 3)) {
    const unseen = new Set(typed);
    for (let round = 0; round < 5_000 && unseen.size > 0; round++)
      for (const each of playOnce()) unseen.delete(each);
    assert.deepEqual([...unseen], [], story);
    replyCount += typed.length;
  }
  assert.ok(replyCount > FLOW_COUNT / 3, `${replyCount} replies`);
});

const timer = { id: 'later', wait: { timer: 'PT1M' } };
const work = { id: 'work', call: 'work', input: 'none' };

const EXAMPLES: [string, (draft: Draft) => { steps: object[] }, Record<string, string[]>][] = [
  [
    'a callback brings the answer, and a cancellation gets its own',
    (d) => ({
      steps: [
        d.wait('on-persist', 'paid'),
        d.reply('booked'),
        d.wait('on-complete', 'cancel'),
        d.reply('cancelled'),
      ],
    }),
    { start: ['booked'], cancel: ['cancelled'] },
  ],
  [
    'the start is answered before any handler can run',
    (d) => ({
      steps: [d.reply('opened'), d.wait('on-complete', 'checkout'), d.reply('ordered')],
      'on-message': [
        { channel: d.channel('on-complete', 'item'), continue: true, steps: [work, d.reply('total')] },
        { channel: d.channel('on-complete', 'cancel'), steps: [d.reply('cancelled')] },
      ],
    }),
    { start: ['opened'], checkout: ['ordered'], item: ['total'], cancel: ['cancelled'] },
  ],
  [
    'each branch of a race replies',
    (d) => ({
      steps: [
        {
          parallel: {
            any: [
              [d.wait('on-complete', 'pay'), d.reply('paid')],
              [timer, d.reply('late')],
            ],
          },
        },
        d.wait('on-complete', 'cancel'),
        d.reply('cancelled'),
      ],
    }),
    { start: ['late', 'paid'], pay: ['paid'], cancel: ['cancelled'] },
  ],
  [
    'a reminder runs beside the wait',
    (d) => ({
      steps: [
        {
          try: [d.wait('on-persist', 'pay'), d.reply('paid')],
          'on-timeout': { after: 'P1D', continue: true, steps: [work] },
        },
        d.wait('on-complete', 'cancel'),
        d.reply('cancelled'),
      ],
    }),
    { start: ['paid'], cancel: ['cancelled'] },
  ],
  [
    'a reply without a schema concerns only its own senders',
    (d) => ({
      steps: [
        d.wait('on-persist', 'paid'),
        d.reply('booked'),
        d.wait('on-complete', 'ping'),
        { reply: '=1' },
        d.wait('on-complete', 'cancel'),
        d.reply('cancelled'),
      ],
    }),
    { start: ['booked'], cancel: ['cancelled'] },
  ],
];

for (const [name, flowOf, expected] of EXAMPLES) {
  it(`is exact if ${name}`, () => {
    const draft = new Draft();
    const { model, findings } = draft.compile(flowOf(draft));
    assert.ok(model, JSON.stringify(findings));
    assert.deepEqual(typesOf(model), expected);
  });
}
