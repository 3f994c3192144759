/** The headers of a request become part of its message, which readers see. A key of the engine must not be among them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newKey } from '../../../server/api/identity/credentials.ts';
import { anyDatabase } from '../../support/database.ts';
import { ADMIN_KEY, anonymous, startSecured } from '../../support/principals.ts';
import { flowPackage } from './packages.ts';

test("without authentication, a message loses an engine's key and keeps any other", async (t) => {
  const database = await anyDatabase()[0].open();
  const admin = await startSecured({ database, env: { SUTRA_AUTH_MODE: 'off' } });
  t.after(() => admin.stop());
  const channel = 'name: in, transport: http, bind: POST /in, codec: json, dead-letters: true';
  await admin.deploy(flowPackage([channel], { take: 'steps: [{ start: in }]' }, 'keys'));
  for (const key of [ADMIN_KEY, newKey(), 'theirs'])
    await anonymous(admin).post('/in', `{ broken ${key.length}`, {
      'content-type': 'application/json',
      'x-api-key': key,
    });
  const letters = await database.knex('dead_letter').select('headers').orderBy('id');
  assert.deepEqual(
    letters.map(({ headers }) => headers['x-api-key']),
    [undefined, undefined, 'theirs'],
  );
});
