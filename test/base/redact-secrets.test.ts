/** Credentials leave failure text, and everything else stays. All secrets here are made up. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { redactSecrets } from '../../base/redact-secrets.ts';
import { newKey } from '../../server/api/identity/credentials.ts';

const jwt = ['{"alg":"HS256"}', '{"sub":"7"}', 'signed']
  .map((part) => Buffer.from(part).toString('base64url'))
  .join('.');
const pem = (edge) => `-----${edge} RSA PRIVATE KEY-----`;

const REDACTED = [
  ['refused; Authorization: Bearer abc at noon', 'refused; Authorization: Bearer *** at noon'],
  ['sent bearer made0up1token, got 401', 'sent bearer ***, got 401'],
  [`sent Basic ${btoa('app:pw')}`, 'sent Basic ***'],
  ['Proxy-Authorization: opaque77\nHost: a', 'Proxy-Authorization: ***\nHost: a'],
  ['Authorization: Digest username="a", response="b"\nHost: a', 'Authorization: Digest ***\nHost: a'],
  [`${jwt} has expired`, '*** has expired'],
  ['at postgres://app:made-up@db.example/app', 'at postgres://app:***@db.example/app'],
  ['redis://:p@ss@cache:6379/0 and amqp://u:a/b@mq', 'redis://:***@cache:6379/0 and amqp://u:***@mq'],
  ['smtp://me@example.org:1234@mail', 'smtp://me@example.org:***@mail'],
  ['GET /a?api_key=abc&page=2&access_token=d.e-f', 'GET /a?api_key=***&page=2&access_token=***'],
  ['/a?key=abc&X-Amz-Signature=0f&sig=1', '/a?key=***&X-Amz-Signature=***&sig=***'],
  ['?next=%2Fa%3Ftoken%3Dabc', '?next=%2Fa%3Ftoken%3D***'],
  ["host=db password='two words' user=app", "host=db password='***' user=app"],
  ['PGPASSWORD=abc psql (token=abc)', 'PGPASSWORD=*** psql (token=***)'],
  ['X-Api-Key: abcdef was refused', 'X-Api-Key: *** was refused'],
  ['password: hunter', 'password: ***'],
  ['token: a1b2c3 is unknown', 'token: *** is unknown'],
  ['Cookie: sid=abc; theme=dark was sent', 'Cookie: *** was sent'],
  ['{"password":"a\\"b c","user":"app"}', '{"password":"***","user":"app"}'],
  ['{"body":"{\\"clientSecret\\": \\"abc\\"}"}', '{"body":"{\\"clientSecret\\": \\"***\\"}"}'],
  ["{ apiKey: 'abc', 'Authorization': 'Bearer x' }", "{ apiKey: '***', 'Authorization': '***' }"],
  ['{"token":"cut in the mid', '{"token":"***'],
  [`bad key ${pem('BEGIN')}\nMIIE\n${pem('END')} given`, 'bad key *** given'],
  [`bad key ${pem('BEGIN')}\nMIIE`, 'bad key ***'],
  [`unknown key ${newKey()}.`, 'unknown key ***.'],
  [`signed with whsec_${btoa('a made-up secret')}`, 'signed with ***'],
];

const ORDINARY = [
  'the bearer token has expired',
  'Basic authentication is required by the basic plan',
  'Unexpected token < in JSON at position 0',
  "unexpected token: '}'",
  'invalid token: expired',
  'password: must have eight characters',
  'password authentication failed for user "app"',
  'authorization: declined by the issuer',
  '{"token":null,"max_tokens":100,"key":"order-7"}',
  'connect ECONNREFUSED http://127.0.0.1:8080/users/ann@example.org?page=2',
  'https://[::1]:8443/a@b, https://a.example:81?to=ann@example.org and ssh://git@example.org:22/a',
  'sutra_external_task_lock_extensions_refused_by_reason_total is missing',
  'idempotency key=order-7 for 3f2b8c1e-0000-4000-8000-000000000000',
];

describe('redactSecrets', () => {
  it('hides each kind of credential, and keeps the text around it', () => {
    for (const [text, expected] of REDACTED) assert.equal(redactSecrets(text), expected);
  });

  it('leaves ordinary text, and text that it has redacted, as it is', () => {
    for (const text of [...ORDINARY, ...REDACTED.map(([, redacted]) => redacted)]) {
      assert.equal(redactSecrets(text), text);
    }
  });

  // In quadratic time, any of these would outlast the test run.
  it('gets through a megabyte of near misses', () => {
    const pieces = ['://a:', 'a', 'eyJaaaaaaaaa-', 'token:{', 'token: ', 'cookie:', 'bearer ', 'basic ', ' '];
    for (const piece of [...pieces, 'token', '\\', '-----BEGIN ', '1', '.', 'token=.']) {
      const text = `://a:${piece.repeat(1_000_000 / piece.length)} password=abc`;
      assert.ok(!redactSecrets(text).includes('abc'), piece);
    }
  });
});
