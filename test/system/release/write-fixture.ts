/**
 * Writes the fixture of a release, with that release's own build:
 *
 *   SUTRA_TEST_DATABASE_URL=postgres://... node --import tsx test/system/release/write-fixture.ts <version>
 *
 * It needs `pg_dump`, and the build of build-release.sh. Run it once, when a version is released; the files of a release are never written again. Add stories for
 * what the release can newly store first: older fixtures run only the stories that they were written with.
 * To check the stories themselves, let the release finish them: SUTRA_TEST_BUILD=<its absolute path> npm test -- test/system/release
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import pg from 'pg';
import { keysEnv } from '../../support/encryption.ts';
import { FIXTURES_DIR, fixturesOf, OLDER_FLOWS, packDirectory, writeCompressed } from './fixture-files.ts';
import { olderFlowStories } from './older-flow-stories.ts';
import { releases } from './release-build.ts';
import { lastingEnv, startStage } from './stage.ts';
import { isTimed, stories } from './stories.ts';
import { Client, packageOf, SOON, SOON_SECONDS, type Json, type Story } from './story.ts';

const listed = releases.find(({ version }) => version === process.argv[2]);
const serverUrl = process.env['SUTRA_TEST_DATABASE_URL'];
assert.ok(listed && serverUrl, 'name a version of releases.json, and set SUTRA_TEST_DATABASE_URL');
const release = await import(pathToFileURL(join(listed.dir, 'dist/server/index.js')).href);
const target = join(FIXTURES_DIR, listed.version);
const missing = fixturesOf(listed).filter(({ name }) => !existsSync(join(target, `${name}.json.br`)));
assert.ok(missing.length > 0, `${target} is complete, and a release's fixture is never written again`);

function storiesOf(fixtureName: string): readonly Story[] {
  if (fixtureName === OLDER_FLOWS) return stories.filter((story) => olderFlowStories.includes(story));
  return stories.filter(
    ({ format = 1, lastFormat = Infinity }) => format <= listed.format && listed.format <= lastFormat,
  );
}

/** Gives the notes as JSON. */
async function beginStories(told: readonly Story[], env: Record<string, string>): Promise<string> {
  const failing = { double: () => Promise.reject(new Error('not yet')) };
  const waits = { SUTRA_HTTP_MAX_HOLD: 'PT0.1S', SUTRA_EXTERNAL_TASK_RETRY_TIMEOUT: SOON };
  const stage = await startStage(release, { ...waits, ...lastingEnv(listed.format), ...env }, failing);
  let timedSince: number | undefined;
  try {
    const notes: Record<string, Json> = {};
    for (const story of told) {
      if (isTimed(story)) timedSince ??= performance.now();
      const client = new Client(stage.url, story.name, stage.peer);
      if (story.steps !== undefined || story.files !== undefined) await client.deploy(packageOf(story));
      const kept = story.begin === undefined ? { id: await client.start() } : await story.begin(client);
      notes[story.name] = { kept };
      if (kept.id === undefined) continue;
      notes[story.name].instance = await client.instance(kept.id);
      notes[story.name].history = (await client.get(`/sutra/instances/${kept.id}/history`)).entries;
    }
    assert.ok(
      performance.now() - (timedSince ?? 0) < SOON_SECONDS * 900,
      'too slow: timers may have fired; run it again',
    );
    return JSON.stringify(notes);
  } finally {
    await stage.stop();
  }
}

async function onPostgresql(server: string, told, env) {
  const name = `sutra_release_${process.pid}`;
  const url = Object.assign(new URL(server), { pathname: name }).href;
  const admin = new pg.Client(server);
  await admin.connect();
  try {
    await admin.query(`CREATE DATABASE ${name} TEMPLATE template0`);
    const notes = await beginStories(told, { ...env, SUTRA_DATASOURCE_URL: url });
    const dump = execFileSync('pg_dump', ['--inserts', '--no-owner', '--no-privileges', url], {
      maxBuffer: 2 ** 26,
    });
    // Only psql understands these commands.
    return {
      json: notes,
      sql: String(dump).replaceAll(/^\\(un)?restrict .*\n/gm, ''),
    };
  } finally {
    await admin.query(`DROP DATABASE IF EXISTS ${name} WITH (FORCE)`);
    await admin.end();
  }
}

async function onEmbedded(told, env) {
  const directory = mkdtempSync(join(tmpdir(), 'sutra-release-'));
  try {
    const notes = await beginStories(told, { ...env, SUTRA_DATA_DIR: directory });
    return { json: notes, zip: packDirectory(directory) };
  } finally {
    rmSync(directory, { recursive: true });
  }
}

const files = {};
for (const { name, kind, isEncrypted } of missing) {
  const told = storiesOf(name);
  const packing = listed.format >= 5 ? { SUTRA_INSTANCE_PACKED: 'true' } : {};
  const grace = listed.format >= 7 ? { SUTRA_EXTERNAL_TASK_OUTAGE_GRACE: 'PT1S' } : {};
  const env = isEncrypted ? { ...keysEnv('k1'), ...packing, ...grace } : {};
  const written =
    kind === 'embedded' ? await onEmbedded(told, env) : await onPostgresql(serverUrl, told, env);
  for (const [ending, content] of Object.entries(written)) files[`${name}.${ending}`] = content;
}
// The test relies on every short timer being overdue, the second time of a cycle and the calendar's included.
await setTimeout(Math.max(2 * SOON_SECONDS, 120) * 1000);
mkdirSync(target, { recursive: true });
for (const [name, content] of Object.entries(files)) writeCompressed(join(target, name), content);
console.log(`wrote ${missing.map(({ name }) => name).join(', ')} to ${target}`);
