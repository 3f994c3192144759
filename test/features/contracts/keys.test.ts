import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runAtOnce } from '../../../base/steps.ts';
import { compilePackage } from '../../../definitions/package/package.ts';
import { compileSecretSearch } from '../../../definitions/package/secret-fields.ts';
import { filesOf } from '../../definitions/package/scenarios/scenario-package.ts';

const CUSTOM = { 'max-attempts': 6, initial: 'PT10S', multiplier: 2, max: 'PT10M', jitter: 20 };
const CEILINGS = { maxLockDurationMs: 3_600_000, maxRetries: 7, maxRetryTimeoutMs: 86_400_000 };

function findingsOf(task, step = { call: 'pay' }, more = {}) {
  const { findings } = compilePackage(
    filesOf({
      'package.yaml': 'labels: { tenant: t, module: m, version: "1" }',
      'channels.yaml': JSON.stringify({ channels: [{ name: 'pay', transport: 'pull', task }] }),
      'flows/p.yaml': JSON.stringify({ steps: [step] }),
      ...more,
    }),
    { ceilings: CEILINGS },
  );
  return findings.map(({ severity, code }) => `${severity} ${code.split('.').at(-1)}`);
}

describe('the keys of a contract', () => {
  const cases: [object, string?][] = [
    [{ effect: 'once', timeout: 'PT3M', 'bad-result': 'terminal', 'on-terminal': 'suspend' }],
    [{ backoff: 'aggressive', retries: 2, 'lost-lock': 'spends' }],
    [{ backoff: { ...CUSTOM, multiplier: 1.5, jitter: 12.5 } }],
    [{ effect: 'twice' }, 'VALUE_INVALID'],
    [{ timeout: 'PT0S' }, 'VALUE_INVALID'],
    [{ timeout: 30 }, 'VALUE_INVALID'],
    [{ 'on-terminal': true }, 'VALUE_INVALID'],
    [{ input: 'request' }, 'VALUE_INVALID'],
    [{ input: 'urn:request' }, 'SCHEMA_UNKNOWN'],
    [{ effect: 'once', 'lost-lock': 'free' }, 'KEYS_CONTRADICT'],
    [{ backoff: 'standard', 'retry-timeout': 'PT1S' }, 'KEYS_CONTRADICT'],
    [{ backoff: CUSTOM, retries: 2 }, 'KEYS_CONTRADICT'],
    [{ backoff: 'aggressive' }, 'CEILING_EXCEEDED'],
    [{ backoff: 'gentle' }, 'VALUE_INVALID'],
    [{ backoff: { ...CUSTOM, preset: 'standard' } }, 'KEY_UNKNOWN'],
    [{ backoff: { ...CUSTOM, jitter: undefined } }, 'KEY_MISSING'],
    [{ backoff: { ...CUSTOM, max: 'PT9S' } }, 'VALUE_INVALID'],
    [{ backoff: { ...CUSTOM, max: 'P2D' } }, 'VALUE_INVALID'],
    [{ backoff: { ...CUSTOM, 'max-attempts': 2.5 } }, 'VALUE_INVALID'],
    [{ backoff: { ...CUSTOM, 'max-attempts': 11 } }, 'VALUE_INVALID'],
    [{ backoff: { ...CUSTOM, multiplier: 0.5 } }, 'VALUE_INVALID'],
    [{ backoff: { ...CUSTOM, jitter: 101 } }, 'VALUE_INVALID'],
  ];
  for (const [task, code] of cases) {
    it(`${JSON.stringify(task)} is ${code ?? 'accepted'}`, () => {
      assert.deepEqual(findingsOf(task), code === undefined ? [] : [`error ${code}`]);
    });
  }

  it('refuses an input folder that leaves the choice of the schema open', () => {
    const schemas = { 'schemas/in/a.json': '{}', 'schemas/in/b.json': '{}' };
    assert.deepEqual(findingsOf({ input: 'urn:in' }, undefined, schemas), ['error SCHEMA_UNKNOWN']);
  });

  it('refuses a retry of a call with effect once, and takes its timeout', () => {
    const timed = { call: 'pay', timeout: 'PT1H' };
    const retried = { ...timed, retry: { 'max-attempts': 2 } };
    assert.deepEqual(findingsOf({ effect: 'once' }, retried), ['error CONTRACT_CONTRADICTED']);
    assert.deepEqual(findingsOf({ effect: 'once' }, timed), []);
    assert.deepEqual(findingsOf({ effect: 'idempotent' }, retried), []);
  });

  it('refuses a send to a channel that suspends', () => {
    assert.deepEqual(findingsOf({ 'on-terminal': 'suspend' }, { send: 'pay' }), [
      'error CONTRACT_CONTRADICTED',
    ]);
  });
});

describe('the search for secret fields', () => {
  const secret = { type: 'string', 'x-secret': true };
  const card = { type: 'object', properties: { pan: secret } };
  const draft07 = 'http://json-schema.org/draft-07/schema#';
  /** A schema, a value with a secret, and one without. */
  const cases = {
    'a property': [
      { ...card, required: ['id'], additionalProperties: false },
      { pan: 4 },
      { pan: null, other: 1 },
    ],
    'a whole object': [{ properties: { card: { writeOnly: true } } }, { card: {} }, {}],
    'properties named like keywords': [
      { properties: { type: { properties: { enum: secret } } } },
      { type: { enum: '' } },
      { type: 1 },
    ],
    items: [{ items: card, maxItems: 1 }, [{}, { pan: '4' }], [{}, {}]],
    prefixItems: [{ prefixItems: [true, secret] }, [1, 2], [1]],
    'a tuple of draft 7': [
      { $schema: draft07, items: [false, secret], dependencies: { a: ['b'] } },
      [1, 2],
      [1],
    ],
    contains: [{ contains: card }, [{}, { pan: '4' }], []],
    patternProperties: [{ patternProperties: { '^key': secret } }, { key1: 'k' }, { door: 'k' }],
    additionalProperties: [{ properties: { id: true }, additionalProperties: secret }, { x: 1 }, { id: 1 }],
    unevaluatedProperties: [
      { allOf: [{ properties: { id: {} } }], unevaluatedProperties: secret },
      { x: 1 },
      { id: 1 },
    ],
    anyOf: [{ anyOf: [{ type: 'object' }, card] }, { pan: '4' }, {}],
    oneOf: [{ oneOf: [{ required: ['a'] }, card, {}] }, { a: 1, pan: '4' }, { a: 1 }],
    else: [{ if: { required: ['a'] }, else: card }, { a: 1, pan: '4' }, {}],
    not: [{ ...card, not: { required: ['x'] } }, { pan: '4' }, { x: 1 }],
    dependentSchemas: [{ dependentSchemas: { kind: card } }, { kind: 1, pan: '4' }, { kind: 1 }],
    'a recursive $ref': [
      { properties: { pan: secret, next: { $ref: '#' } } },
      { next: { next: { pan: '4' } } },
      { next: {} },
    ],
    'an anchor': [
      { $defs: { card: { $anchor: 'card', ...card } }, items: { $ref: '#card' } },
      [{ pan: '4' }],
      [{}],
    ],
    'a $ref into anyOf': [
      { properties: { a: { anyOf: [card] }, b: { $ref: '#/properties/a/anyOf/0' } } },
      { b: { pan: '4' } },
      { b: {} },
    ],
    'a $ref into components': [
      { components: { schemas: { Card: card } }, $ref: '#/components/schemas/Card' },
      { pan: '4' },
      {},
    ],
    'a $ref to a boolean schema': [
      { ...card, $defs: { no: false }, additionalProperties: { $ref: '#/$defs/no' } },
      { pan: '4' },
      { x: 1 },
    ],
    'a $ref to a boolean keyword': [
      { properties: { pan: secret, b: { $ref: '#/additionalProperties' } }, additionalProperties: false },
      { pan: '4' },
      { b: 1 },
    ],
  };
  for (const [name, [schema, withSecret, without]] of Object.entries(cases)) {
    it(`follows ${name}`, () => {
      const { isClean } = runAtOnce(compileSecretSearch(schema));
      assert.deepEqual([isClean(withSecret), isClean(without)], [false, true]);
    });
  }

  it('is not compiled for a schema that marks nothing', () => {
    assert.equal(runAtOnce(compileSecretSearch({ properties: { pan: { writeOnly: false } } })), null);
  });
});
