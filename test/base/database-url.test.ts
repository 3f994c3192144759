import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import pg from 'pg';
import { parseDatabaseUrl } from '../../base/database-url.ts';
import { loadSettings } from '../../config/load.ts';
import { formatSettings } from '../../config/print.ts';

function read(text: string) {
  const parsed = parseDatabaseUrl(text);
  assert.ok(parsed.ok, text);
  return parsed.url;
}

/** All that `sutra config` would print. */
function printed(env: Record<string, string>): string {
  try {
    return formatSettings(loadSettings({ env, cwd: import.meta.dirname }));
  } catch (error) {
    return `${String(error)} ${JSON.stringify(error)}`;
  }
}

describe('a database URL', () => {
  it('is read as node-postgres reads it, wherever that can', () => {
    for (const text of [
      'postgres://u:p@h:1/d',
      'postgresql://u%40x:p%2Fq@[::1]:1/d%20e',
      'postgres://u:a@b:c@h:1/d',
      'postgres://u:50%off@h:1/d',
      'postgres://u:a b+c@h:1/my@db',
      'postgres://h:1?user=me@server&password=a+b',
      'postgres://u:p@%2Frun%2Fpostgresql:1/d',
      'postgres://u:p@h:1/d?host=/run/postgresql&port=2&unknown=1#fragment',
    ]) {
      const { hosts, user, password, database } = read(text);
      const client = new pg.Client(text);
      assert.deepEqual(
        [hosts, user, password, database ?? user],
        [
          [{ host: client.host, port: client.port, address: null }],
          client.user,
          client.password,
          client.database,
        ],
      );
    }
  });

  it('may have several hosts, and a password with # or ?, as in libpq', () => {
    const places = (text: string) => read(text).hosts.map(({ host, port }) => `${host} ${port}`);
    assert.deepEqual(places('postgres://a,[::1]:2,c:3/d'), ['a null', '::1 2', 'c 3']);
    assert.deepEqual(places('postgres:///d?host=a,b&port=7'), ['a 7', 'b 7']);
    assert.equal(read('postgres://u:12#a?b@h/d').password, '12#a?b');
  });

  it('is refused when its hosts and ports make no sense', () => {
    for (const rest of ['h:port/d', 'h:65536/d', '[::1/d', '/d?host=a,b,c&port=1,2', 'a,b/d?hostaddr=::1']) {
      assert.equal(parseDatabaseUrl(`postgres://${rest}`).ok, false, rest);
    }
  });

  it('is refused for an unknown parameter that asks for security or chooses a database', () => {
    const parse = (query) => parseDatabaseUrl(`postgres://h/d?${query}`);
    const refused =
      'require_auth=scram-sha-256 gssencmode=require sslMode=require sslcrldir=/c service=s schema=app database=x';
    for (const query of refused.split(' '))
      assert.match(parse(query).message, new RegExp(`parameter ${query.split('=')[0]},`));
    for (const query of [
      'schema=public',
      'gssencmode=disable',
      'sslcompression=0',
      'connection_limit=5',
      'keepalives=1',
    ])
      assert.equal(parse(query).ok, true, query);
    assert.doesNotMatch(parse('password=a&ssl-hunter2=b').message, /hunter2/);
  });

  it('is shown without its password, and otherwise as it was written', () => {
    assert.equal(
      read('postgres://u:p@a:1,b:2/d?sslmode=require&sslpassword=x').shown,
      'postgres://u:***@a:1,b:2/d?sslmode=require&sslpassword=***',
    );
  });

  it('never has a part of its password printed, however that is written', () => {
    const piece = fc.constantFrom(
      'hunter',
      '12',
      '/',
      '?',
      '#',
      '@',
      ':',
      '&',
      '=',
      ',',
      '%',
      '%2F',
      '[',
      ']',
      ' ',
    );
    const places = [
      (password: string) => `postgres://app:${password}@db:5432/sutra?sslmode=require`,
      (password: string) => `postgres://app:${password}@db`,
      (password: string) => `postgres://db/sutra?password=${password}&sslmode=require`,
      (password: string) => `postgres://db?Pass%77ord=${password}`,
      (password: string) => `host=db password=${password}`,
    ];
    fc.assert(
      fc.property(
        fc.array(piece, { minLength: 1, maxLength: 6 }),
        fc.constantFrom(...places),
        (pieces, place) => {
          assert.doesNotMatch(printed({ SUTRA_DATASOURCE_URL: place(pieces.join('')) }), /hunter/);
        },
      ),
      { numRuns: 2_000, seed: 26 },
    );
  });

  it('is not printed when it was given to another setting', () => {
    for (const name of ['SUTRA_DATASOURCE_POOL_MAX', 'SUTRA_HTTP_HOST']) {
      assert.doesNotMatch(printed({ [name]: 'postgres://app:hunter@db/sutra' }), /hunter/);
    }
  });
});
