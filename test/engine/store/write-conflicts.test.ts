/** A race that the engine expects leaves one error in the server's log, which explains itself and shows no key. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { insertBufferedMessages } from '../../../engine/store/buffer/messages.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { confirmNewKeys } from '../../../engine/store/instances/confirm.ts';
import { writeTurns } from '../../../engine/store/instances/writes.ts';
import { endAttempts } from '../../../engine/store/tasks/end-attempts.ts';
import { testDatabases } from '../../support/database.ts';
import { noWrites } from '../../support/turn-writes.ts';

const place = { tenant: 'acme', module: 'scoring', channel: 'orders' };
const record = (database: Database, dedupKey: string) =>
  writeTurns(database, {
    ...noWrites,
    inbox: [{ ...place, dedupKey, instanceId: randomUUID(), reply: null }],
  });

const races: Record<string, (database: Database, key: string) => Promise<unknown>> = {
  'a dedup key': record,
  'a confirmed dedup key': (database, dedupKey) =>
    confirmNewKeys(database, [{ ...place, dedupKey }]).then(() => record(database, dedupKey)),
  'the dedup key of a buffered message': (database, dedupKey) =>
    insertBufferedMessages(database, [
      {
        ...{ ...place, id: randomUUID(), dedupKey, queueKey: 'q', waitKeys: ['w'], correlationKeys: [] },
        ...{ headers: {}, contentType: null, body: Buffer.from('{}'), mayStart: [], receivedBy: [] },
        keepMs: 1_000,
      },
    ]),
  'an attempt': (database, taskId) =>
    endAttempts(database, [
      {
        next: null,
        attempt: {
          ...{ ...place, taskId, generation: 1, status: 'lost', instanceId: taskId, lockOwner: 'w' },
          ...{
            tokenHash: Buffer.alloc(32),
            completionId: null,
            bodyHash: null,
            reasonCode: null,
            errorCode: null,
          },
          ...{ outcome: null, error: null, retries: 0, endedAt: new Date() },
        },
      },
    ]),
};

for (const target of testDatabases()) {
  describe(`write conflicts on ${target.name}`, () => {
    let database: Database;
    before(async () => {
      database = await target.open();
    });
    after(() => database.close());

    for (const [name, write] of Object.entries(races)) {
      test(`the loser of a race for ${name} gets the error that explains itself`, async () => {
        const key = randomUUID();
        await write(database, key);
        await assert.rejects(write(database, key), {
          code: 'SU001',
          message: 'a row changed after the engine had read it; the engine runs the turn again',
          detail: undefined,
          hint: /harmless and needs no action/,
        });
      });
    }
  });
}
