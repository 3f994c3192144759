/** The keys that describe a webhook are accepted, and each mistake in them is named. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readChannels } from '../../../../definitions/notations/channels/read-channels.ts';
import { lint } from '../flows/flow-package.ts';

const HMAC = "kind: hmac, reference: 'env:A', name: X-Sig";
const IN_BODY = "auth: { kind: body-secret, reference: 'env:A', field: a.b }";
const TOKEN = "token: { parameter: t, reference: 'env:A' }";
const OUT = "bind: 'https://a.invalid'";

function findingsOf(keys: string) {
  const content = Buffer.from(`channels: [{ name: in, transport: http, ${keys} }]`);
  return readChannels({ path: 'channels.yaml', content }, { tenant: 'a', module: 'b', version: '1' }, null)
    .findings;
}

test('each key of a webhook is accepted', () => {
  for (const keys of [
    `auth: { ${HMAC}, encoding: hex }`,
    IN_BODY,
    'handshake: { method: GET, echo: a }',
    'query: [a]',
  ])
    assert.deepEqual(findingsOf(keys), [], keys);
});

test('a mistake in a key of a webhook is refused with its cause', () => {
  const mistakes: readonly (readonly [string, RegExp])[] = [
    [`auth: { ${HMAC} }`, /needs the key encoding/],
    [`auth: { ${HMAC}, encoding: base32 }`, /one of hex, base64/],
    [`auth: { ${HMAC}, encoding: hex, header: a }`, /write name/],
    [`auth: { ${HMAC}, encoding: hex, prefix: é }`, /ASCII/],
    ["auth: { kind: hmca, reference: 'env:A' }", /hmac, body-secret/],
    [IN_BODY.replace('a.b', "'a[0].b'"), /a list needs no index/],
    [`${IN_BODY}, ${OUT}`, /take messages in/],
    [`${IN_BODY}, codec: xml`, /must be json/],
    [`handshake: { method: GET, echo: a }, ${OUT}`, /take messages in/],
    [`handshake: { method: GET, echo: t, ${TOKEN} }`, /parameter of its token/],
    [
      'handshake: { method: GET, echo: a, token: { parameter: t, reference: hunter2 } }',
      /^(?!.*hunter2).*env:NAME/,
    ],
    [`handshake: { method: GET, echo: a, ${TOKEN} }, query: [t]`, /is a secret/],
    ['handshake: { method: POST, echo: a }, query: [a]', /is no message/],
    ["query: ['a=1']", /name of a query parameter/],
  ];
  for (const [keys, cause] of mistakes)
    assert.match(findingsOf(keys).find(({ severity }) => severity === 'error')?.message ?? '', cause, keys);
});

test('lint reports a query parameter that is read and not listed', () => {
  const unlisted = (steps: string) =>
    lint({ channels: ['{ name: in, transport: http, query: [shop] }'], 'flows/p.yaml': `steps: [${steps}]` })
      .filter(({ code }) => code.endsWith('QUERY_NOT_LISTED'))
      .map(({ message }) => /"(\w+)"/.exec(message)?.[1]);
  assert.deepEqual(unlisted('{ start: in }, { reply: "=[event.query.shop, event.query.shpo]" }'), ['shpo']);
  assert.deepEqual(unlisted('{ start: in, alias: { id: =event.query.id } }, { reply: =1 }'), ['id']);
  assert.deepEqual(unlisted('{ start: in }, { reply: "=for event in payload return event.query.a" }'), []);
});

test('lint advises on a path that seems to have a parameter', () => {
  const segmentsIn = (bind: string) =>
    lint({
      channels: [`{ name: in, transport: http, bind: '${bind}' }`],
      'flows/p.yaml': 'steps: [{ start: in }]',
    })
      .filter(({ code, severity }) => code.endsWith('PATH_HAS_NO_PARAMETERS') || severity === 'error')
      .map(({ message }) => /"(.+)"/.exec(message)?.[1]);
  assert.deepEqual(segmentsIn('POST /channels/c/:id'), [':id']);
  assert.deepEqual(segmentsIn('POST /shops/:shop/orders'), [':shop']);
  assert.deepEqual(segmentsIn('POST /v1/orders:create'), []);
});

test('lint names a key that the signature does not cover, unless the author has chosen it', () => {
  const adviceOn = (keys: string) =>
    lint({ channels: [`{ name: in, transport: http, ${keys} }`], 'flows/p.yaml': 'steps: [{ start: in }]' })
      .filter(({ code }) => code.endsWith('WEBHOOK_KEY_MISSING'))
      .map(({ message }) => /header (\S+), which is not signed/.exec(message)?.[1]);
  const signed = `auth: { ${HMAC}, encoding: hex }`;
  assert.deepEqual(adviceOn(`${signed}, idempotency-key-header: X-Id`), ['x-id']);
  assert.deepEqual(adviceOn("auth: { kind: github, reference: 'env:A' }"), ['x-github-delivery']);
  assert.deepEqual(adviceOn(`${signed}, idempotency-key-header: X-SIG`), []);
  assert.deepEqual(adviceOn(`${signed}, dedup-key: =payload.id`), []);
  assert.deepEqual(adviceOn("auth: { kind: stripe, reference: 'env:A' }"), []);
});

test('a key that the signature does not cover is refused', () => {
  const severityOf = (keys: string) =>
    lint({
      channels: [`{ name: in, transport: http, ${keys} }`],
      'flows/p.yaml': 'steps: [{ start: in }]',
    }).find(({ code }) => code.endsWith('WEBHOOK_KEY_MISSING'))?.severity;
  const github = "auth: { kind: github, reference: 'env:A' }";
  assert.equal(severityOf(github), 'error');
  assert.equal(severityOf(`${github}, idempotency-key-header: Idempotency-Key`), 'error');
  assert.equal(severityOf(`${github}, idempotency-key-header: X-Hub-Signature-256`), undefined);
  const stripe = "auth: { kind: stripe, reference: 'env:A' }, idempotency-key-header: X-Id";
  assert.equal(severityOf(stripe), 'error');
  assert.equal(severityOf(`auth: { ${HMAC}, encoding: hex }, idempotency-key-header: X-Id`), 'error');
  assert.equal(severityOf(`${github}, dedup-key: '=get value(header, "x-github-delivery")'`), undefined);
});
