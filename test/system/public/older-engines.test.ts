/**
 * An upgrade replaces the command before the engine. So on each release's engine and stored data, today's command must show every
 * value of an answer that the release's own command shows.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { it } from 'node:test';
import { createClient, listInstances } from '../../../worker/index.ts';
import { projectDir, runScript } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { isFullRun } from '../../support/full-run.ts';
import { FIXTURES_DIR, readCompressed } from '../release/fixture-files.ts';
import { MixedReplicas } from '../release/mixed-replicas.ts';
import { hasRelease, hasReleases, releases } from '../release/release-build.ts';
import { lastingEnv } from '../release/stage.ts';
import { Client, packageOf } from '../release/story.ts';

/** The command lines by the format of the first release that has them. `{list}` stands for the ids of that list. */
const LINES = {
  1: [
    'instances --all',
    'tasks --all',
    'incidents',
    'incidents --summary',
    'deliveries',
    'dead-letters',
    'instance {instances}',
    'task {tasks}',
    'dead-letter {deadLetters}',
    'retry-task --all --dry-run',
  ],
  2: [
    'user-tasks',
    'user-task {userTasks}',
    'runs',
    'run {runs}',
    'messages',
    'services',
    'contracts',
    'workers',
    'releases',
    'principals',
    'principal ann',
    'audit --all',
    'attempts {contracted}',
  ],
  3: [
    'cancel --all --dry-run',
    'schedule list',
    'operation list',
    'worker ceilings',
    'instance explain {decided}',
    'instance erase {mentioned} --dry-run',
  ],
  4: ['deployment list'],
};

const LISTS = {
  instances: '/sutra/instances?limit=200',
  contracted: '/sutra/instances?processId=contract',
  decided: '/sutra/instances?processId=decision',
  tasks: '/sutra/external-tasks',
  deadLetters: '/admin/dead-letters',
  userTasks: '/sutra/user-tasks',
  runs: '/sutra/runs',
};

/** Starts an instance whose key stands in a buffered message for somebody else, which an erasure keeps. */
async function startMentioned(client: Client): Promise<string> {
  const steps = ' [{ wait: inbox, alias: { ref: { expression: =ref, message: =payload.ref } } }]';
  const channels =
    'channels: [{ name: inbox, transport: http, bind: POST /channels/mentioned, ack-mode: on-persist, buffer: PT1H }]';
  await client.deploy(packageOf({ name: 'mentioned', steps, files: { 'channels.yaml': channels } }));
  const id = await client.start({ ref: 'ORDER-1001' });
  await client.send({ ref: 'ORDER-2002', note: 'also for ORDER-1001' });
  return id;
}

async function expand(client: Client, line: string): Promise<string[]> {
  const [place, list] = /\{(\w+)\}/.exec(line) ?? [];
  if (list === undefined) return [line];
  if (list === 'mentioned') return [line.replace(place, await startMentioned(client))];
  const rows = Object.values(await client.get(LISTS[list])).find(Array.isArray);
  assert.notEqual(rows.length, 0, list);
  const sample = rows.filter((_, index) => isFullRun || index % 10 === 0);
  return sample.map(({ id }) => line.replace(place, id));
}

async function outputsOf(dir: string, url: string, lines: string[]): Promise<string[]> {
  const { code, stdout, stderr } = await runScript('test/system/public/command-batch.ts', [
    dir,
    url,
    ...lines,
  ]);
  assert.equal(code, 0, stdout.slice(-500) + stderr);
  return stdout.split('\0');
}

/** Ages are no values of an answer, and neither is the phrase that release 0.4.0 replaced by "out of attempts". */
const OWN_WORDS = /\b\d+ (?:s|min|h|d)\b|failed for good/g;
const wordsOf = (text: string) => new Set(text.replaceAll(OWN_WORDS, '').match(/\w+(?:[-:.]\w+)*/g));
const withoutKeys = (json: string) => json.replaceAll(/"\w+":/g, '');

/** Release 0.3.0 answers an erasure in a form of its own. */
const tried = releases.filter(({ version }) => hasRelease(version));

for (const target of hasReleases ? postgresqlOnly() : [])
  for (const release of tried)
    it(
      `today's command shows all that the engine of ${release.version} answers`,
      { timeout: 600_000 },
      async (t) => {
        const replicas = await new MixedReplicas(release).create(target);
        t.after(() => replicas.stop());
        await replicas.sql(String(readCompressed(join(FIXTURES_DIR, release.version, 'postgresql.sql'))));
        // Nothing may be sent to the fixture's fixed port, which another test may hold.
        await replicas.sql(
          "DELETE FROM timer; DELETE FROM start_timer; UPDATE outbox SET visible_at = now() + interval '1 day'",
        );
        const { url } = await replicas.startOld(lastingEnv(release.format));

        const client = new Client(url, 'mentioned', null);
        const known = Object.entries(LINES).flatMap(([format, lines]) =>
          Number(format) <= release.format ? lines : [],
        );
        const lines = (await Promise.all(known.map((line) => expand(client, line)))).flat();
        const own = await outputsOf(release.dir, url, lines);
        const todays = await outputsOf(projectDir, url, lines);
        // Locks and schedules run on, so a value counts only if the engine still answers it afterwards.
        const answers = await outputsOf(
          release.dir,
          url,
          lines.map((line) => `${line} --json`),
        );

        const losses = lines.flatMap((line, index) => {
          const [shown, answered] = [wordsOf(todays[index]), wordsOf(withoutKeys(answers[index]))];
          const lost = [...wordsOf(own[index])].filter((word) => answered.has(word) && !shown.has(word));
          return lost.length === 0 ? [] : [`sutra ${line}: ${lost.join(' ')}`];
        });
        assert.deepEqual(losses, []);

        if (release.format === 7) {
          const withPaths = ['instance cancel --at review/check', 'task list --element review/check'];
          const [cancelled, listed] = await outputsOf(projectDir, url, withPaths);
          for (const output of [cancelled, listed]) assert.match(output, /does not know the paths of steps/);
          const { warnings } = await listInstances(createClient({ baseUrl: url }), {
            elementId: 'review/check',
          });
          assert.match(String(warnings), /too old to know the paths/);
        }
        if (release.format >= 5) return;
        const tooNew = [
          'instance list --stuck',
          ...(await expand(client, 'task retry {tasks} --new-input')).slice(0, 1),
        ];
        const [filtered, renewed] = await outputsOf(projectDir, url, tooNew);
        for (const output of [filtered, renewed])
          assert.match(output, /the engine may be older than this command/);
      },
    );
