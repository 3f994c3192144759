/** A payer waits on one branch while another branch replies. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compilePackage } from '../../../definitions/package/package.ts';
import { CallTargets } from '../../../engine/commit/apply/call-targets.ts';
import { advance } from '../../../engine/core/advance.ts';
import { reloaded } from '../../system/fuzz/play-model.ts';
import { inbound, INSTANCE_ID, START_MS } from './instance.ts';

const wait = (id) => ({ wait: id, id, variable: id });
const timer = (id) => ({ wait: { timer: 'PT1M' }, id });
const reply = (id) => ({ reply: `="${id}"`, id });
const PAYING = [wait('payer'), timer('charge'), reply('paid')];
const LATE = [timer('deadline'), reply('late')];
const race = (...steps) => ({ parallel: { any: [PAYING, steps] }, id: 'race' });
const NEWS_OR_DEADLINE = {
  try: [wait('news'), timer('rest')],
  'on-timeout': { after: 'PT1M', id: 'deadline', steps: [reply('late')] },
};

/** Ends the waits with these ids in turn, and returns the first reply to each sender that waits. */
function repliesOf(steps, ids, { start = 'on-persist' } = {}) {
  const modes = { start, payer: 'on-complete', other: 'on-complete', news: 'on-persist' };
  const files = {
    'package.yaml': { labels: { tenant: 't', module: 'm', version: '1' } },
    'channels.yaml': {
      channels: Object.entries(modes).map(([name, mode]) => ({ name, transport: 'http', 'ack-mode': mode })),
    },
    'flows/main.yaml': { steps: [{ start: 'start', id: 'begin' }, ...steps] },
    'flows/listen.yaml': { steps: [wait('news')] },
  };
  const { model, findings } = compilePackage(
    Object.entries(files).map(([path, data]) => ({ path, content: Buffer.from(JSON.stringify(data)) })),
  );
  assert.ok(model, JSON.stringify(findings));
  const { deploymentId } = model;
  const calls = new CallTargets(new Map([[deploymentId, model]]), [], 3);
  const context = {
    instanceId: INSTANCE_ID,
    deploymentId,
    nowMs: START_MS,
    calls,
    channels: calls.channelsOf(deploymentId),
  };
  const replies = {};
  let snapshot = null;
  const turn = (stimulus) => {
    const result = advance(model.processes.get('main'), snapshot, stimulus, context);
    snapshot = reloaded(result.snapshot);
    for (const { requestIds = ['start'], body } of result.effects.filter(({ kind }) => kind === 'reply'))
      for (const id of requestIds) if (modes[id] === 'on-complete') replies[id] ??= body;
  };
  const replyTo = { channel: 'start', dedupKey: null };
  turn({ kind: 'start', startEventId: 'begin', message: inbound({}), variables: {}, replyTo });
  for (const id of ids.split(' ')) {
    const { kind, id: waitId } = snapshot.waits.find(({ elementId }) => elementId === id);
    const message = { ...inbound({}), ...(modes[id] === 'on-complete' && { requestId: id }) };
    turn(
      kind === 'timer'
        ? { kind, waitId }
        : { kind, channel: id, key: null, aliases: [], isAddressed: true, message },
    );
  }
  return replies;
}

for (const [name, steps, ids, expected, options] of [
  ['that reaches nobody', [race(...LATE)], 'payer deadline', {}],
  [
    'if the first sender waits for it',
    [race(...LATE)],
    'payer deadline',
    { start: 'late' },
    { start: 'on-complete' },
  ],
  [
    'if that branch has answered its sender before',
    [race(wait('other'), reply('own'), ...LATE)],
    'payer other deadline',
    { other: 'own' },
  ],
  ['if its sender does not wait', [race(wait('news'), reply('own'))], 'payer news', {}],
  ['if such a sender came before the payer', [race(wait('news'), ...LATE)], 'news payer deadline', {}],
  ['if a called flow took the message', [race({ flow: 'listen' }, ...LATE)], 'payer news deadline', {}],
  ['if an interrupted block took the message', [race(NEWS_OR_DEADLINE)], 'payer news deadline', {}],
  [
    'if an earlier run took the message',
    [race({ repeat: { 'at-most': 2 }, steps: [NEWS_OR_DEADLINE] })],
    'payer news rest deadline',
    {},
  ],
  ['if the payer wins after all', [race(...LATE, timer('tidy'))], 'payer deadline charge', { payer: 'paid' }],
  ['if both branches go on', [{ parallel: [PAYING, LATE] }], 'payer deadline charge', { payer: 'paid' }],
  [
    'if a third branch wins',
    [{ parallel: { any: [[...LATE, timer('tidy')], PAYING, [timer('third')]] } }],
    'payer deadline third',
    {},
  ],
] as const) {
  test(`a payer does not get the reply of another branch ${name}`, () => {
    assert.deepEqual(repliesOf(steps, ids, options), expected);
  });
}
