/** Today's engine opens the database of each release and runs every instance in it to its end. See write-fixture.ts. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import pg from 'pg';
import * as today from '../../../server/index.ts';
import { allDatabases, testDatabases, type TestDatabase, type TestTarget } from '../../support/database.ts';
import { keysEnv, rekey } from '../../support/encryption.ts';
import { eventually } from '../../support/eventually.ts';
import { AUTH_REQUIRED } from '../../support/principals.ts';
import { FIXTURES_DIR, fixturesOf, readCompressed, unpackDirectory } from './fixture-files.ts';
import { releases, triedReleases } from './release-build.ts';
import { lastingEnv, startStage, type Stage } from './stage.ts';
import { stories } from './stories.ts';
import { Client, type Json } from './story.ts';

const otherBuild = process.env['SUTRA_TEST_BUILD'];
const library = otherBuild
  ? await import(pathToFileURL(resolve(otherBuild, 'dist/server/index.js')).href)
  : today;

async function restore(fixture: string, target: TestTarget): Promise<Pick<TestDatabase, 'env' | 'drop'>> {
  if (target.name === 'embedded') {
    const directory = mkdtempSync(join(tmpdir(), 'sutra-release-'));
    unpackDirectory(readCompressed(`${fixture}.zip`), directory);
    return { env: { SUTRA_DATA_DIR: directory }, drop: async () => rmSync(directory, { recursive: true }) };
  }
  const database = await target.create();
  const client = new pg.Client(database.url ?? '');
  await client.connect();
  try {
    await client.query('DROP SCHEMA public CASCADE; CREATE SCHEMA public');
    await client.query(readCompressed(`${fixture}.sql`).toString());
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

const withoutData = ({ turn, event, elementId }: Json): Json => ({ turn, event, elementId });

/** Checks that a reader sees no variable, and returns the instance with those that a revealer gets. */
async function revealed(client: Client, id: string): Promise<Json> {
  const instance = await client.instance(id);
  assert.deepEqual([instance.variables, instance.unlistedBy], [{}, '*']);
  const { variables } = await client.post(`/sutra/instances/${id}/reveal`, { reason: 'after the upgrade' });
  return { ...instance, variables };
}

/**
 * Every run opens the plain dumps of every release. The other databases cost more, so without `--full` only those of the first
 * release, which pass every migration, and of the last are opened. One of each kind is also opened after today's build has
 * encrypted it or changed its key.
 */
function variantsOf(release) {
  const on = (targets, isRotated: boolean) =>
    targets.flatMap((target) => {
      const fixtures = fixturesOf(release).filter(({ kind }) => kind === target.name);
      return (isRotated ? fixtures.slice(-1) : fixtures).map((fixture) => ({
        ...fixture,
        target,
        isRotated,
      }));
    });
  const asWritten = on(allDatabases(), false);
  if (triedReleases.includes(release))
    return [...asWritten, ...(otherBuild ? [] : on(testDatabases(), true))];
  return release === releases[0] ? asWritten : asWritten.filter(({ isEncrypted }) => !isEncrypted);
}

/** The stories that wait at a user task, with its id. */
const OPEN_USER_TASKS = {
  joins: 'approve',
  transaction: 'confirm',
  'function-undone': 'look',
  'data-store': 'pause',
  claimed: 'review',
};

for (const release of releases) {
  for (const { name: fixtureName, target, isEncrypted, isRotated } of variantsOf(release)) {
    const title = `the ${fixtureName} database of release ${release.version}${isRotated ? ', under a new key' : ''}`;
    describe(title, { timeout: 600_000 }, () => {
      const fixture = join(FIXTURES_DIR, release.version, fixtureName);
      const notes: Record<string, Json> = JSON.parse(readCompressed(`${fixture}.json`).toString());
      const told = stories.filter(({ name }) => name in notes);
      let database: Awaited<ReturnType<typeof restore>> | undefined;
      let stage: Stage | undefined;
      let env: Record<string, string>;
      before(async () => {
        database = await restore(fixture, target);
        if (isRotated && !isEncrypted) await rekey(database.env, 'k1');
        if (isRotated) await rekey(database.env, 'k2', 'k1');
        const keys = isRotated || isEncrypted ? keysEnv(isRotated ? 'k2' : 'k1') : {};
        env = { ...database.env, ...lastingEnv(release.format), ...keys };
        const statuses = new Map(
          told.map(({ name, laterPeerStatus = 200 }) => [`/${name}`, laterPeerStatus]),
        );
        stage = await startStage(library, env, { double: ({ n }: Json) => ({ doubled: 2 * n }) }, statuses);
      });
      after(async () => {
        await stage?.stop();
        await database?.drop();
      });

      // 0.1.0 itself has no such list.
      if (!otherBuild)
        it('lists the user tasks that were open', async () => {
          const client = new Client(stage.url, '', stage.peer);
          const expected = told.flatMap(({ name }) => OPEN_USER_TASKS[name] ?? []).sort();
          let open: Json;
          await eventually(
            async () => (open = (await client.get('/sutra/user-tasks')).userTasks).length === expected.length,
            () => JSON.stringify(open),
          );
          assert.deepEqual(open.map(({ elementId }: Json) => elementId).sort(), expected);
        });

      for (const [name, { kept, instance, history = [] }] of Object.entries(notes)) {
        it(`${name}: is shown as the release showed it, and runs to its end`, async () => {
          const story = told.find((each) => each.name === name);
          assert.ok(story !== undefined, 'the story of a released fixture must stay');
          const client = new Client(stage.url, name, stage.peer);
          const isWithheld = story.hasSecrets === true && release.format < 9;
          const read = () => (isWithheld ? revealed(client, kept.id) : client.instance(kept.id));
          if (instance !== undefined && !story.movesByItself) {
            // Whether a lock has run out depends on the date.
            const { openTasks: _, ...lasting } = instance;
            if (isWithheld && 'hiddenVariables' in lasting) lasting.hiddenVariables = [];
            if (story.queuesMessage) {
              delete lasting.turn;
              delete lasting.updatedAt;
            }
            assert.deepEqual(cutTo(lasting, await read()), lasting);
          }

          await story.finish(client, kept);
          if (story.variables === undefined) return;

          let last: Json;
          await eventually(
            async () => (last = await read()).status !== 'running',
            () => JSON.stringify(last),
          );
          assert.equal(last.status, 'completed', JSON.stringify(last.failure));
          // An undefined variable is one that readers do not see.
          const expected = Object.entries(story.variables).filter(
            ([, value]) => !isWithheld || value !== undefined,
          );
          assert.deepEqual(
            expected.map(([key]) => [key, last.variables[key]]),
            expected,
          );
          const turns = isWithheld ? turnsOf(history).map(withoutData) : turnsOf(history);
          const { entries } = await client.get(`/sutra/instances/${kept.id}/history`);
          assert.deepEqual(cutTo(turns, turnsOf(entries).slice(0, turns.length)), turns);
        });
      }

      it('has nothing left to do afterwards', async () => {
        const client = new Client(stage.url, '', stage.peer);
        const { instances } = await client.get('/sutra/instances?limit=200');
        assert.ok(instances.length >= told.filter(({ variables }) => variables !== undefined).length);
        const endOf = (id) =>
          told.some(({ name, isCancelled }) => name === id && isCancelled) ? 'terminated' : 'completed';
        assert.deepEqual(
          instances.filter(({ status, processId }: Json) => status !== endOf(processId)),
          [],
        );
        assert.deepEqual((await client.get('/sutra/incidents')).incidents, []);
        // The job that the story `delayed` cancels is kept, so that it can be replayed.
        const { tasks } = await client.get('/sutra/external-tasks');
        assert.deepEqual(
          tasks.map(({ channel, state }: Json) => [channel, state]),
          'delayed' in notes ? [['delayed', 'failed']] : [],
        );
        if (!otherBuild) assert.deepEqual((await client.get('/sutra/user-tasks')).userTasks, []);
        assert.deepEqual((await client.get('/sutra/deliveries')).deliveries, []);
        assert.deepEqual((await client.get('/admin/dead-letters')).deadLetters, []);
      });

      for (const story of told.filter(({ whenSecured }) => whenSecured !== undefined))
        it(`${story.name}: holds when authentication is required`, async () => {
          await stage.stop();
          // If the start fails, nothing is left to stop.
          stage = undefined;
          stage = await startStage(library, { ...env, ...AUTH_REQUIRED }, {});
          await story.whenSecured(new Client(stage.url, story.name, stage.peer), notes[story.name].kept);
        });
    });
  }
}
