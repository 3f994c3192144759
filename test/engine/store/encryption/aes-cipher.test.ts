import assert from 'node:assert/strict';
import { createDecipheriv, createHmac } from 'node:crypto';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { loadSettings } from '../../../../config/load.ts';
import { HEAD_LENGTH } from '../../../../engine/ports/payload-cipher.ts';
import { AesCipher } from '../../../../engine/store/encryption/aes-cipher.ts';
import { keysOf } from '../../../../engine/store/encryption/keyring.ts';
import { silentLog } from '../../../../engine/telemetry/observe.ts';
import { keyList } from '../../../support/encryption.ts';

const MARKER = '0f8fad5b-d9cb-469f-a165-70867728950e';
const cipherOf = (...ids: string[]) => new AesCipher(MARKER, keysOf(keyList(...ids)), silentLog);
const payloads = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.uint8Array().map((bytes) => Buffer.from(bytes)),
);

describe('the cipher of payloads', () => {
  it('opens what it sealed, and tells its size from its beginning', () => {
    const [writer, reader] = [cipherOf('k1'), cipherOf('k2', 'k1')];
    fc.assert(
      fc.property(payloads, (value) => {
        const stored = writer.seal(value, 'owner');
        assert.deepEqual(reader.open(stored, 'owner'), value);
        assert.equal(reader.openSize(stored.slice(0, HEAD_LENGTH), stored.length), Buffer.byteLength(value));
      }),
    );
  });

  it('writes the envelope that the manual describes, with a new nonce each time', () => {
    const cipher = cipherOf('k1');
    const envelope = cipher.seal(Buffer.from('4111'), 'acme') as Buffer;
    const [{ secret }] = keysOf(keyList('k1'));
    const key = createHmac('sha256', secret).update('payload ').update(envelope.subarray(21, 33)).digest();
    const decipher = createDecipheriv('aes-256-gcm', key, envelope.subarray(33, 45));
    decipher.setAAD(Buffer.from('acme')).setAuthTag(envelope.subarray(-16));
    assert.equal(`${decipher.update(envelope.subarray(45, -16))}${decipher.final()}`, '4111');
    assert.notDeepEqual(cipher.seal(Buffer.from('4111'), 'acme').slice(33, 45), envelope.subarray(33, 45));
  });

  it("never takes a user's value for an envelope, even a real one that is stored without encryption", () => {
    const elsewhere = new AesCipher(MARKER.replace('0f', '1f'), keysOf(keyList('k1')), silentLog);
    fc.assert(
      fc.property(payloads, fc.constantFrom(['none'], ['none', 'k1'], ['k1']), (value, ids) => {
        const envelope = cipherOf('k1').seal(value, 'owner');
        assert.deepEqual(cipherOf('k1').open(cipherOf(...ids).seal(envelope, 'owner'), 'owner'), envelope);
        const foreign = elsewhere.seal(value, 'owner');
        assert.deepEqual(cipherOf(...ids).open(foreign, 'owner'), foreign);
      }),
    );
  });

  it('refuses a changed or cut value, another owner, and a key that it lacks', () => {
    const cipher = cipherOf('k1');
    const envelope = cipher.seal(Buffer.from('4111'), 'one') as Buffer;
    const damaged = { code: 'SUTRA.ENCRYPTION.DATA_DAMAGED' };
    for (let at = 21; at < envelope.length; at += 1) {
      assert.throws(() => cipher.open(Buffer.from(envelope.with(at, envelope[at] ^ 1)), 'one'), damaged);
      assert.throws(() => cipher.open(envelope.subarray(0, at), 'one'), damaged);
    }
    assert.throws(() => cipher.open(envelope, 'two'), damaged);
    for (const id of ['k2', 'none'])
      assert.throws(() => cipherOf(id).open(envelope, 'one'), /lacks the encryption key/);
  });
});

describe('sutra.encryption.keys', () => {
  const key = Buffer.alloc(32, 7).toString('base64');
  const load = (keys: string) =>
    loadSettings({ env: { SUTRA_ENCRYPTION_KEYS: 'env:KEYS', KEYS: keys }, cwd: import.meta.dirname });

  it('takes entries on several lines', () => {
    assert.deepEqual(
      keysOf(`${keyList('a')}, ${keyList('b')}\r\nnone\n`).map(({ id }) => id),
      ['a', 'b', 'none'],
    );
  });

  for (const [keys, problem] of [
    [key, /position 1: it must be id:base64/],
    [`k1:${key},`, /position 2: it must be id:base64/],
    [`k1:${key.slice(4)}`, /must be 32 bytes/],
    [`k1:${Buffer.alloc(32, 7).toString('hex')}`, /must be 32 bytes/],
    [`k1:${Buffer.alloc(32).toString('base64')}`, /only zeros/],
    [`none:${key}`, /takes no key/],
    [`k1:${key},${keyList('k1')}`, /the id k1 twice/],
    [`k1:${key},k2:${key}`, /same key as k1 and as k2/],
    [keyList(...'abcdefghijklmnopq'.split('')), /has 17 entries, and may have 16/],
  ] as const) {
    it(`refuses a list of ${keys.length} characters with ${problem.source}, and does not quote it`, () => {
      assert.throws(
        () => load(keys),
        ({ message }: Error) => problem.test(message) && !message.includes(key.slice(4, 20)),
      );
    });
  }
});
