import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { it } from 'node:test';
import fc from 'fast-check';
import { noCipher } from '../../../../engine/store/encryption/no-cipher.ts';
import {
  historyDictionary,
  openPacked,
  snapshotDictionary,
} from '../../../../engine/store/instances/packed-text.ts';

const ID = '01a2c747-a638-715a-bb96-89398df752e9';
const unpack = (stored, id = ID) => openPacked(noCipher, stored, id);

const DICTIONARIES = [
  { dictionary: snapshotDictionary, opening: '{"formatVersion":1,"instanceId":"' },
  { dictionary: historyDictionary, opening: '[{"event":"' },
];
const CONTROLS = Array.from({ length: 32 }, (_, code) => String.fromCharCode(code));

/** Finds what each control character stands for, by trying every length that a phrase can have. */
function phrasesOf({ dictionary, opening }) {
  const lengths = Array.from({ length: 64 }, (_, length) => String(opening.length + length).padStart(4, '0'));
  return CONTROLS.map((code) =>
    lengths.reduce((found, length) => {
      try {
        return unpack(dictionary.mark + length + code).slice(opening.length);
      } catch {
        return found;
      }
    }, null),
  );
}

it('a released dictionary never changes', () => {
  const phrases = JSON.stringify(DICTIONARIES.map(phrasesOf));
  assert.equal(createHash('sha256').update(phrases).digest('hex').slice(0, 16), 'f03ceb35586bac99');
});

it('any mix of phrases, their parts, the id and JSON strings is read as it was written', () => {
  const phrases = DICTIONARIES.flatMap(phrasesOf).filter((phrase) => phrase?.length > 1);
  const phrase = fc.constantFrom(...phrases, ID.toUpperCase(), '\t\n\r', '$&');
  const piece = fc.oneof(
    phrase,
    fc.tuple(phrase, fc.nat(20), fc.nat(40)).map(([text, from, to]) => text.slice(from, to)),
    fc
      .string({ unit: fc.constantFrom(...CONTROLS, 'ä', '🙂', '\ud800', '"', '\\') })
      .map((text) => JSON.stringify(text)),
  );
  fc.assert(
    fc.property(fc.constantFrom(...DICTIONARIES), fc.array(piece), ({ dictionary, opening }, pieces) => {
      const text = opening + pieces.join('');
      const packed = dictionary.pack(text, ID);
      assert.ok(packed.startsWith(dictionary.mark));
      assert.equal(unpack(packed), text);
      assert.equal(unpack(packed, ID.toUpperCase()), text);
    }),
  );
});

it('a text of over 4,096 characters, or with another opening, stays as it is', () => {
  const entries = (length) => '[{"event":"sent"}]'.padEnd(length);
  assert.ok(historyDictionary.pack(entries(4_096), ID).startsWith(historyDictionary.mark));
  for (const text of [entries(4_097), '[]', '{"formatVersion":2,"depth":1,"pages":[]}', ''])
    for (const { dictionary } of DICTIONARIES)
      assert.deepEqual([dictionary.pack(text, ID), unpack(text)], [text, text]);
});

it('a packed text that is cut anywhere, or has an unknown mark or code, gets a coded error', () => {
  const packed = snapshotDictionary.pack(`{"formatVersion":1,"instanceId":"${ID}","processId":"p"}`, ID);
  const cuts = Array.from(packed.slice(1), (_, index) => packed.slice(0, index + 1));
  for (const text of [...cuts, `\x03${packed.slice(1)}`, packed.replace('p', '\x1e')])
    assert.throws(() => unpack(text), { code: 'SUTRA.STORE.DATA_DAMAGED', message: new RegExp(ID) });
});
