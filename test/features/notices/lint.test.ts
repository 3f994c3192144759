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

function compile(channel) {
  const files = filesOf('a', { edition: 5, channels: [`{ ${channel} }`], flows: { order: [FAILS] } });
  return compilePackage(Object.entries(files).map(([path, text]) => ({ path, content: Buffer.from(text) })));
}

describe('the channel of on-incident', () => {
  for (const [name, [channel, code, reason]] of Object.entries(REFUSED))
    it(`is refused at the key if it ${name}`, () => {
      const errors = compile(channel).findings.filter(({ severity }) => severity === 'error');
      assert.deepEqual(
        errors.map((error) => [error.code, error.place.file, error.place.line]),
        [[`SUTRA.PACKAGE.${code}`, 'package.yaml', 3]],
      );
      assert.match(errors[0].message, reason);
    });

  it('needs format 8 in any edition', () => {
    assert.deepEqual(compile(`name: a-chat, ${HTTP}`).model.newKeys[0], { name: 'on-incident', format: 8 });
  });
});
