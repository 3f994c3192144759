import assert from 'node:assert/strict';
import { it } from 'node:test';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';
import { flows, packageFiles, start } from '../../../support/packages.ts';
import { filesOf } from '../../package/scenarios/scenario-package.ts';

/** What the warnings about a missing effect name. The package must be valid. */
function idleIn(parts) {
  const findings = lintFiles(filesOf(packageFiles({ processes: {}, ...parts })));
  assert.deepEqual(
    findings.filter(({ severity }) => severity === 'error'),
    [],
  );
  return findings.flatMap(({ message }) => /(\S+) has (?:no|an) effect/.exec(message)?.[1] ?? []).sort();
}

function idleInFlow(channels, flow) {
  return idleIn({
    channels: Object.entries(channels)
      .map(([name, keys]) => `  - ${JSON.stringify({ name, ...keys })}`)
      .join('\n'),
    files: { 'flows/p.yaml': JSON.stringify(flow), 'schemas/any/default.json': '{}' },
  });
}

const [http, local] = [{ transport: 'http', direction: 'inbound' }, { transport: 'local' }];
const id = '=payload.id';

it('warns of attributes that have no effect', () => {
  const wait =
    '<receiveTask id="w"><extensionElements><q:source channel="next" dedupKey="payload.id"/><q:alias name="a" expression="payload.id"/></extensionElements></receiveTask>';
  const channels =
    '  - { name: in, transport: local, ack-mode: on-complete }\n  - { name: next, transport: local }';
  const process = `${start('in', '', 'dedupKey="payload.id" dataClass="pii" ack="on-complete"')}${wait}<endEvent id="e"/>${flows('start -> w', 'w -> e')}`;
  assert.deepEqual(idleIn({ channels, processes: { process } }), [
    'ack',
    'ack-mode',
    'dataClass',
    'dedupKey',
  ]);
});

it('warns of the type of a variable, and of continue with either value', () => {
  for (const value of [true, false]) {
    const steps = [{ start: 'in' }, { reply: { body: '=n', continue: value } }];
    assert.deepEqual(idleInFlow({ in: http }, { variables: { n: 'number' }, steps }), ['"n"', 'continue']);
  }
});

it('warns of a reply only if no sender can wait for it', () => {
  const steps = [{ start: 'in' }, { reply: '=1' }];
  assert.deepEqual(idleInFlow({ in: http }, { steps }), []);
  assert.deepEqual(idleInFlow({ in: { ...http, 'ack-mode': 'on-persist' } }, { steps }), ['reply']);
  const folder = { transport: 'file', direction: 'inbound', bind: 'file:///in', 'ack-mode': 'on-complete' };
  assert.deepEqual(idleInFlow({ in: folder }, { steps }), ['ack-mode', 'reply']);
});

it('warns of the settings of an alias that stand at the wrong end', () => {
  const idle = (atStart, atWait) =>
    idleInFlow(
      { in: local, next: local },
      {
        steps: [
          { start: 'in', alias: { a: { expression: id, ...atStart } } },
          { wait: 'next', alias: { a: { expression: id, ...atWait } } },
        ],
      },
    );
  const correlate = { unique: true, 'on-conflict': 'correlate' };
  assert.deepEqual(idle(correlate, { message: id }), []);
  assert.deepEqual(idle({ multi: true }, { multi: true }), []);
  assert.deepEqual(idle({ multi: true, message: id }, correlate), ['message', 'multi', 'on-conflict']);
});

it('does not warn of the settings by which the alias of a start finds a wait that has none', () => {
  const channels = '  - { name: in, transport: local }\n  - { name: next, transport: local }';
  const wait =
    '<receiveTask id="w"><extensionElements><q:source channel="next"/></extensionElements></receiveTask>';
  for (const more of ['unique="true"', 'message="payload.ref"']) {
    const alias = `<q:alias name="a" expression="payload.id" onConflict="correlate" ${more}/>`;
    const process = `${start('in', alias)}${wait}<endEvent id="e"/>${flows('start -> w', 'w -> e')}`;
    assert.deepEqual(idleIn({ channels, processes: { process } }), []);
  }
});

it('warns of keys that have no effect on their channel', () => {
  const limited = { ...local, broadcast: true, 'max-concurrent-instances': 1 };
  const rabbitmq = { transport: 'rabbitmq', bind: 'amqp://mq', queue: 'q' };
  for (const [other, expected] of [
    [limited, ['broadcast', 'max-concurrent-instances']],
    [
      { ...rabbitmq, direction: 'outbound', codec: 'text', schema: 'any', 'payload-cap-bytes': 9 },
      ['codec', 'payload-cap-bytes', 'schema'],
    ],
    [{ ...rabbitmq, direction: 'outbound', codec: 'csv' }, []],
    [{ ...rabbitmq, direction: 'inbound', exchange: 'e', 'routing-key': 'k', create: false }, ['exchange']],
    [{ transport: 'mqtt', direction: 'inbound', bind: 'mqtt://mq', topic: 't', create: false }, ['create']],
  ])
    assert.deepEqual(
      idleInFlow({ in: limited, other }, { steps: [{ start: 'in' }, { set: { a: 1 } }] }),
      expected,
    );
});
