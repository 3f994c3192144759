/** Today's engine opens the database of each release and runs every instance in it to its end. See write-fixture.ts. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import pg from 'pg';
import * as today from '../../server/index.ts';
import { allDatabases, testDatabases, type TestDatabase, type TestTarget } from '../support/database.ts';
import { keysEnv, rekey } from '../support/encryption.ts';
import { eventually } from '../support/eventually.ts';
import { FIXTURES_DIR, readCompressed, unpackDirectory } from './fixture-files.ts';
import { startStage, type Stage } from './stage.ts';
import { stories } from './stories.ts';
import { Client, type Json } from './story.ts';

const otherBuild = process.env['SUTRA_TEST_BUILD'];
const library = otherBuild
  ? await import(pathToFileURL(resolve(otherBuild, 'dist/server/index.js')).href)
  : today;

async function restore(folder: string, target: TestTarget): Promise<Pick<TestDatabase, 'env' | 'drop'>> {
  if (target.name === 'embedded') {
    const directory = mkdtempSync(join(tmpdir(), 'sutra-release-'));
    unpackDirectory(readCompressed(join(folder, 'embedded.zip')), directory);
    return { env: { SUTRA_DATA_DIR: directory }, drop: async () => rmSync(directory, { recursive: true }) };
  }
  const database = await target.create();
  const client = new pg.Client(database.url ?? '');
  await client.connect();
  try {
    await client.query('DROP SCHEMA public CASCADE; CREATE SCHEMA public');
    await client.query(readCompressed(join(folder, 'postgresql.sql')).toString());
  } finally {
    await client.end();
  }
  return database;
}

/** `actual` without the fields that `recorded` lacks: a later build may show more than the release did. */
function cutTo(recorded: Json, actual: Json): Json {
  if (Array.isArray(actual)) return actual.map((item, index) => cutTo(recorded?.[index], item));
  if (![recorded, actual].every((value) => typeof value === 'object' && value !== null)) return actual;
  return Object.fromEntries(Object.keys(recorded).map((key) => [key, cutTo(recorded[key], actual[key])]));
}

/** Entries without a turn describe the present state of tasks and deliveries. */
const turnsOf = (entries: Json[]): Json[] => entries.filter(({ turn }) => turn !== null);

for (const version of readdirSync(FIXTURES_DIR)) {
  const plain = allDatabases().map((target) => ({ target, isEncrypted: false }));
  const encrypted = testDatabases().map((target) => ({ target, isEncrypted: true }));
  for (const { target, isEncrypted } of otherBuild ? plain : [...plain, ...encrypted]) {
    const title = `the ${target.name} database of release ${version}${isEncrypted ? ', encrypted and rotated' : ''}`;
    describe(title, { timeout: 600_000 }, () => {
      const folder = join(FIXTURES_DIR, version);
      const notes: Record<string, Json> = JSON.parse(
        readCompressed(join(folder, `${target.name}.json`)).toString(),
      );
      let database: Awaited<ReturnType<typeof restore>> | undefined;
      let stage: Stage;
      before(async () => {
        database = await restore(folder, target);
        if (isEncrypted) await rekey(database.env, 'k1');
        if (isEncrypted) await rekey(database.env, 'k2', 'k1');
        const env = { ...database.env, ...(isEncrypted ? keysEnv('k2') : {}) };
        stage = await startStage(library, env, { double: ({ n }: Json) => ({ doubled: 2 * n }) });
      });
      after(async () => {
        await stage?.stop();
        await database?.drop();
      });

      // The release itself has no such list.
      if (!otherBuild)
        it('lists the user tasks that were open', async () => {
          const client = new Client(stage.url, '', stage.peer);
          let open: Json;
          await eventually(
            async () => (open = (await client.get('/sutra/user-tasks')).userTasks).length === 3,
            () => JSON.stringify(open),
          );
          assert.deepEqual(open.map(({ elementId }: Json) => elementId).sort(), [
            'approve',
            'confirm',
            'pause',
          ]);
        });

      for (const [name, { kept, instance, history = [] }] of Object.entries(notes)) {
        it(`${name}: is shown as the release showed it, and runs to its end`, async () => {
          const story = stories.find((each) => each.name === name);
          assert.ok(story !== undefined, 'the story of a released fixture must stay');
          const client = new Client(stage.url, name, stage.peer);
          if (instance !== undefined && !story.movesByItself) {
            // Whether a lock has run out depends on the date.
            const { openTasks: _, ...lasting } = instance;
            assert.deepEqual(cutTo(lasting, await client.instance(kept.id)), lasting);
          }

          await story.finish(client, kept);

          let last: Json;
          await eventually(
            async () => (last = await client.instance(kept.id)).status !== 'running',
            () => JSON.stringify(last),
          );
          assert.equal(last.status, 'completed', JSON.stringify(last.failure));
          const variables = Object.keys(story.variables).map((key) => [key, last.variables[key]]);
          assert.deepEqual(Object.fromEntries(variables), story.variables);
          const turns = turnsOf(history);
          const { entries } = await client.get(`/sutra/instances/${kept.id}/history`);
          assert.deepEqual(cutTo(turns, turnsOf(entries).slice(0, turns.length)), turns);
        });
      }

      it('has nothing left to do afterwards', async () => {
        const client = new Client(stage.url, '', stage.peer);
        const { instances } = await client.get('/sutra/instances?limit=200');
        assert.ok(instances.length >= Object.keys(notes).length);
        assert.deepEqual(
          instances.filter(({ status }: Json) => status !== 'completed'),
          [],
        );
        assert.deepEqual((await client.get('/sutra/incidents')).incidents, []);
        assert.deepEqual((await client.get('/sutra/external-tasks')).tasks, []);
        if (!otherBuild) assert.deepEqual((await client.get('/sutra/user-tasks')).userTasks, []);
        assert.deepEqual((await client.get('/sutra/deliveries')).deliveries, []);
        assert.deepEqual((await client.get('/admin/dead-letters')).deadLetters, []);
      });
    });
  }
}
