/** A large body is read in a thread, and gives the same message or refusal as in the main thread. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { parseExactJson } from '../../../definitions/data/values/exact-json.ts';
import { prepareXsd } from '../../../definitions/data/xsd/libxml.ts';
import { compilePackage } from '../../../definitions/package/package.ts';
import { checkedMessage } from '../../../engine/codec/checked-message.ts';
import { MessageReader } from '../../../engine/codec/thread/message-reader.ts';
import { ORDER } from '../../features/messages/files.ts';
import { flowPackage } from '../../features/perimeter/packages.ts';

const CHANNELS = {
  xml: 'codec: urn:shop',
  routed: 'codec: urn:shop',
  json: 'codec: urn:exact',
  csv: 'codec: csv, csv: { columns: { id: string, amount: number } }',
};
const files = Object.entries({
  ...flowPackage(
    Object.entries(CHANNELS).map(([name, keys]) => `name: ${name}, transport: http, ${keys}`),
    { flow: 'steps: [{ start: routed, on-validation: route }]' },
  ),
  'schemas/shop/order.xsd': ORDER,
  'schemas/exact/default.json':
    '{"properties": {"n": {"maximum": 9007199254740993}, "slow": {"pattern": "^(a+)+$"}}}',
}).map(([path, text]) => ({ path, content: Buffer.from(text) }));

const order = (line: string) =>
  `<Order xmlns="urn:shop"><Id>1</Id><Amount>1.00000000000000000001</Amount>${`<Line>${line}</Line>`.repeat(5_000)}</Order>`;
const keys = JSON.stringify(Object.fromEntries(Array.from({ length: 12_000 }, (_, n) => [`k${n}`, n])));
const json = (first: string) =>
  `{${first}, "__proto__": [${'{"a":[]},'.repeat(9_000)} "${'é😀'.repeat(200_000)}", ${keys}, null], "7": 1e400}`;

describe('a large body', () => {
  let model;
  let limitMs = 600_000;
  const reader = new MessageReader({ onNoThread: (reason) => assert.fail(reason), limitMsOf: () => limitMs });
  before(async () => {
    await prepareXsd(files);
    ({ model } = compilePackage(files));
  });
  after(() => reader.stop());

  const request = (channel: string, text: string) =>
    [
      model,
      model.channels.get(channel),
      { channel, headers: { a: 'b' }, contentType: null, body: Buffer.from(text) },
    ] as const;

  for (const [channel, text] of [
    ['xml', order('7')],
    ['routed', order('x')],
    ['routed', order('<')],
    ['json', json('"n": 9007199254740993')],
    ['csv', `id,amount\n${'007,12345678901234567.89\n'.repeat(4_000)}`],
  ])
    it(`gives the same message on ${channel} for ${JSON.stringify(text.slice(-18))}, and lets a small one pass`, async () => {
      const large = reader.read(...request(channel, text));
      assert.equal((await Promise.race([large, reader.read(...request('json', '1'))])).payload, 1);
      assert.deepEqual(await large, checkedMessage(...request(channel, text)));
    });

  it('passes a larger one that waits for the thread', async () => {
    const finished = [];
    const rows = (count) => `id,amount\n${'007,12345678901234567.89\n'.repeat(count)}`;
    const read = (count) => reader.read(...request('csv', rows(count))).then(() => finished.push(count));
    await Promise.all([9_000, 9_001, 3_000].map(read));
    assert.deepEqual(finished, [9_000, 3_000, 9_001]);
  });

  it('gives the same value or error as the JSON of a request', async () => {
    for (const first of ['"n": 9007199254740993', '"n": 1, "n": 2', '"n"']) {
      const body = Buffer.from(json(first));
      assert.deepEqual(await reader.parseJson(body), parseExactJson(body));
    }
  });

  it('is refused with the place of its first fault', async () => {
    const refusal = (channel, path, keyword) => ({
      code: 'SUTRA.INBOUND.VALIDATION_FAILED',
      attributes: { channel, path, keyword },
    });
    await assert.rejects(reader.read(...request('xml', order('x'))), refusal('xml', '/Line/0', null));
    await assert.rejects(
      reader.read(...request('json', json('"n": 9007199254740994'))),
      refusal('json', '/n', 'maximum'),
    );
  });

  it('is refused when its time is over, and the next one gets a new thread', async () => {
    limitMs = 1;
    await assert.rejects(reader.read(...request('json', json(`"slow": "${'a'.repeat(60)}!"`))), {
      code: 'SUTRA.CODEC.TOO_COSTLY',
    });
    limitMs = 600_000;
    assert.equal((await reader.read(...request('json', json('"n": 1')))).payload.n, 1);
  });

  it('is refused as retryable when the engine stops', async () => {
    const refused = assert.rejects(reader.read(...request('xml', order('7'))), {
      code: 'SUTRA.INTAKE.STOPPING',
    });
    await reader.stop();
    await refused;
  });
});
