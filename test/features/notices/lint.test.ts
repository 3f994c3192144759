import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { compilePackage } from '../../../definitions/package/package.ts';
import { FAILS, filesOf } from './shop.ts';

const HTTP = 'transport: http, bind: "https://chat.example.com"';
const REFUSED = {
  'is missing': [`name: a-chats, ${HTTP}`, 'CHANNEL_UNKNOWN', /a-chats/],
  'is inbound': ['name: a-chat, transport: http, bind: POST /in', 'CHANNEL_DIRECTION', /inbound/],
  'starts nothing': ['name: a-chat, transport: local', 'NOTICE_UNSENDABLE', /starts no process/],
  'repeats nothing': [`name: a-chat, ${HTTP}, effect: once`, 'NOTICE_UNSENDABLE', /effect: once/],
  'reads another field': [
    `name: a-chat, ${HTTP}, request: { method: POST, body: =message }`,
    'NOTICE_UNSENDABLE',
    /reads "message"/,
  ],
  'computes a priority': [
    'name: a-chat, transport: pull, task: { priority: =payload.rank }',
    'NOTICE_UNSENDABLE',
    /priority/,
  ],
  suspends: ['name: a-chat, transport: pull, task: { on-terminal: suspend }', 'NOTICE_UNSENDABLE', /suspend/],
};

function compile(channel, flows = { order: [FAILS] }, ...others) {
  const files = filesOf('a', { channels: [`{ ${channel} }`, ...others], flows });
  return compilePackage(Object.entries(files).map(([path, text]) => ({ path, content: Buffer.from(text) })));
}

describe('the channel of on-incident', () => {
  for (const [name, [channel, code, reason]] of Object.entries(REFUSED))
    it(`is refused at the key if it ${name}`, () => {
      const errors = compile(channel).findings.filter(({ severity }) => severity === 'error');
      assert.deepEqual(
        errors.map((error) => [error.code, error.place.file, error.place.line]),
        [[`SUTRA.PACKAGE.${code}`, 'package.yaml', 2]],
      );
      assert.match(errors[0].message, reason);
    });

  it('is accepted on an HTTP channel', () => {
    assert.deepEqual(compile(`name: a-chat, ${HTTP}`).findings, []);
  });
});

describe('a wait that a notice can reach', () => {
  const alias = 'alias: { key: { expression: =payload.module, unique: true, on-conflict: correlate } }';
  const [START, SIGNAL, WAIT] = ['{ start: a-chat }', '{ signal: alarm }', '{ wait: { signal: alarm } }'];
  const digest = [`{ start: a-chat, ${alias} }`, '{ wait: a-chat }'];
  const CASES = {
    'is reported after a signal': [{ alert: [START, SIGNAL], watch: [WAIT] }, 'signal "alarm"'],
    'is reported after a called flow and a started one': [
      {
        alert: [START, '{ flow: inner }'],
        inner: ['{ send: a-next }'],
        next: ['{ start: a-next }', SIGNAL],
        watch: [WAIT],
      },
      'signal "alarm"',
    ],
    'is reported after a message': [
      {
        alert: [START, '{ send: a-next }'],
        watch: ['{ wait: a-next, variable: m, alias: { key: =m.key } }'],
      },
      'channel "a-next"',
    ],
    'is reported in a flow that both notices and other flows start': [
      { watch: digest, order: ['{ send: a-chat }'] },
      'channel "a-chat"',
    ],
    'is not reported in a flow that only notices start': [{ watch: digest, order: [FAILS] }],
    'is not confused with one that only other flows reach': [
      { alert: [START, FAILS], order: [SIGNAL], watch: [WAIT] },
    ],
  };
  for (const [title, [flows, link]] of Object.entries(CASES))
    it(title, () => {
      const { findings } = compile(
        'name: a-chat, transport: local',
        flows,
        '{ name: a-next, transport: local }',
      );
      const found = findings.filter(
        ({ code, severity }) => severity === 'error' || code.endsWith('NOTICE_CYCLE'),
      );
      assert.deepEqual(
        found.map(({ message }) => message.split('. ')[0]),
        link ? [`A notice can wake a running instance of "watch" through ${link as string}`] : [],
      );
    });
});
