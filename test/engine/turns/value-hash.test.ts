/** Two values have one hash exactly if their JSON with sorted keys is the same. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import fc from 'fast-check';
import { parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { isContext, Temporal } from '../../../definitions/data/values/value.ts';
import { hashValue } from '../../../engine/turns/value-hash.ts';
import { anyValue } from '../../support/any-value.ts';

function hashOf(value, isHashed = (name) => name !== 'hidden') {
  const hash = createHash('sha256');
  hashValue(hash, value, isHashed);
  return hash.digest('hex');
}

function sortedJson(node) {
  if (Array.isArray(node)) return `[${node.map(sortedJson).join()}]`;
  if (!isContext(node)) return toPlainJson(node);
  const names = Object.keys(node).filter((name) => name !== 'hidden');
  return `{${names
    .sort()
    .map((name) => `${JSON.stringify(name)}:${sortedJson(node[name])}`)
    .join()}}`;
}

function reversed(node) {
  if (Array.isArray(node)) return node.map(reversed);
  if (node instanceof Temporal) return node.text;
  if (!isContext(node)) return node;
  return Object.fromEntries(
    Object.entries(node)
      .map(([name, item]) => [name, reversed(item)])
      .reverse(),
  );
}

/** The characters are those that could be taken for a mark, for each other, or for the end of a text. */
const text = fc.string({
  unit: fc.constantFrom('\0', '\x05', '\x80', '\xff', '\u8000', '\u0100', '\ud800', '\ufffd'),
  maxLength: 3,
});
const { similar } = fc.letrec((tie) => ({
  similar: fc.oneof(
    { maxDepth: 3 },
    text,
    fc.constantFrom(
      null,
      true,
      false,
      0,
      -0,
      1,
      '1',
      0.1,
      parseExactJsonText('9007199254740993').value,
      '9007199254740993',
    ),
    fc.array(tie('similar'), { maxLength: 3 }),
    fc
      .array(fc.tuple(fc.constantFrom('a', 'b', '', '7', 'hidden', '__proto__'), tie('similar')), {
        maxLength: 3,
      })
      .map(Object.fromEntries),
  ),
}));

test('values share a hash exactly if they share their sorted JSON, apart from hidden entries', () => {
  const [byHash, byJson] = [new Map(), new Map()];
  fc.assert(
    fc.property(fc.oneof(anyValue, similar, similar), (value) => {
      const [hash, json] = [hashOf(value), sortedJson(value)];
      assert.equal(hashOf(reversed(value)), hash);
      assert.equal(byHash.get(hash) ?? json, json);
      assert.equal(byJson.get(json) ?? hash, hash);
      byHash.set(hash, json);
      byJson.set(json, hash);
    }),
    { numRuns: 5_000 },
  );
});

test('no byte is lost where the buffer ends', () => {
  const hashes = new Set();
  const endings = [
    [0.1],
    [0.1000000000001],
    [-0.1],
    ['€'],
    ['₭'],
    [[]],
    [{}],
    [null],
    [0.1, 'a'],
    [0.1, 'b'],
  ];
  for (let length = 16_350; length < 16_400; length += 1)
    for (const ending of endings) hashes.add(hashOf(['x'.repeat(length), ...ending]));
  assert.equal(hashes.size, 50 * endings.length);
});

test('the form is the one that stored digests have', () => {
  const form =
    '07 0561ff 06 00 01 02 03000000000000f83f 0578 8020ac ff ff 0562ff 04 39303037313939323534373430393933 ff ff';
  const value = parseExactJsonText('{"b": 9007199254740993, "a": [null, false, true, 1.50, "x€"]}').value;
  assert.equal(hashOf(value), createHash('sha256').update(form.replaceAll(' ', ''), 'hex').digest('hex'));
});
