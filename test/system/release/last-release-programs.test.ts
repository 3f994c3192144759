/**
 * The first promise: the projects that the last release creates, and its examples, run on today's engine, command, SDK and types.
 * They get no edits but those that the changelog names.
 */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { projectDir, sutraOrThrow } from '../../support/command.ts';
import { eventually } from '../../support/eventually.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { isFullRun } from '../../support/full-run.ts';
import { programArguments, shortLifeArguments } from '../../support/program.ts';
import { install, runIn } from '../../support/project.ts';
import { languages } from '../e2e/compiled-workers.ts';
import { isInstalled, WorkerProcess } from '../e2e/worker-process.ts';
import { hasRelease, releases } from './release-build.ts';

interface Edit {
  /** A path below `examples/`, or below one of the folders of `CREATED`. */
  readonly file: string;
  readonly from: string;
  readonly to: string;
  /** The sentence of CHANGELOG.md that tells users to make this edit. */
  readonly sentence: string;
}

const DECLARE_EFFECT = 'Give the channel the `effect` that the refusal shows, or give the call undo steps.';

/** The edits that users must make. A release empties this list. */
const EDITS: readonly Edit[] = [
  {
    file: 'examples/saga/channels.yaml',
    from: '{ name: ship, transport: pull }',
    to: '{ name: ship, transport: pull, task: { effect: idempotent } }',
    sentence: DECLARE_EFFECT,
  },
  {
    file: 'examples/claim/channels.yaml',
    from: '{ name: mail, transport: pull }',
    to: '{ name: mail, transport: pull, task: { effect: harmless } }',
    sentence: DECLARE_EFFECT,
  },
  {
    file: 'examples/subscription/workflow/channels.yaml',
    from: 'input: urn:mail\n',
    to: 'input: urn:mail\n      effect: harmless\n',
    sentence: DECLARE_EFFECT,
  },
  {
    file: 'examples/agent/workflow/flows/chat.yaml',
    from: '- channel: follow-ups\n',
    to: '- channel: follow-ups\n            queue: true\n',
    sentence: 'Give such a wait `queue: true` to keep what it did, or `queue: false`.',
  },
];

/** The flags of `sutra create` for each of its templates, by the folder that it makes. */
const CREATED = { 'as-flow': [], 'as-model': ['--bpmn'], typed: ['--typescript'] };

const last = releases.at(-1);
const execute = promisify(execFile);

/** Returns the edits whose sentence is not among the changes since the last release. */
function unannounced(edits: readonly Edit[], changelog: string): Edit[] {
  const [sinceLast] = changelog.split(`\n## ${last.version}\n`);
  return edits.filter(({ sentence }) => !/\S \S.*\.$/.test(sentence) || !sinceLast.includes(sentence));
}

function replaceIn(path: string, from: string, to: string): void {
  const text = readFileSync(path, 'utf8');
  assert.ok(text.includes(from), `${path} lacks ${from}`);
  writeFileSync(path, text.split(from).join(to));
}

async function passes(folder: string, command: string): Promise<string> {
  const { isPassed, output } = await runIn(folder, command);
  assert.ok(isPassed, `${command}:\n${output}`);
  return output;
}

/** Starts a shell command that runs `sutra dev`, and resolves when the engine is ready. */
async function startDev(folder: string, command: string) {
  const env = {
    PATH: `${join(folder, 'node_modules/.bin')}:${process.env['PATH']}`,
    SUTRA_HTTP_PORT: '0',
    SUTRA_DATA_DIR: 'memory:',
    npm_config_update_notifier: 'false',
  };
  // In a process group of its own, a signal reaches the command behind npm and the shell, as Ctrl+C does.
  const child = spawn('sh', ['-c', command], { cwd: folder, env, detached: true });
  const closed = once(child, 'close');
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
  const stop = async () => {
    if (child.exitCode === null) process.kill(-Number(child.pid), 'SIGINT');
    await closed;
  };
  const readyAt = () => {
    assert.equal(child.exitCode, null, output);
    return /ready at (\S+)\n/.exec(output)?.[1];
  };
  try {
    return { url: await eventually(readyAt, () => output, 180_000), stop, output: () => output };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function post(url: string, body: unknown) {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) });
  const answer = await response.json();
  assert.ok(response.ok, `${url}: ${JSON.stringify(answer)}`);
  return answer;
}

/** Returns the variables of the instance once it has completed. */
function completed(url: string, instanceId: string, output: () => string) {
  return eventually(async () => {
    const { status, variables } = await (await fetch(`${url}/sutra/instances/${instanceId}`)).json();
    return status === 'completed' && variables;
  }, output);
}

describe("the edits to the last release's programs", () => {
  it('are each named by the changelog', () => {
    assert.deepEqual(unannounced(EDITS, readFileSync(join(projectDir, 'CHANGELOG.md'), 'utf8')), []);
  });

  it('would be refused with a sentence of an earlier release, an invented one or none', () => {
    const changelog = `## Next\n\nWrite b for a.\n\n## ${last.version}\n\nWrite d for c.\n`;
    const refused = ['Write d for c.', 'Write f for e.', 'Write', ''].map((sentence) => ({ sentence }));
    assert.deepEqual(unannounced([{ sentence: 'Write b for a.' }, ...refused], changelog), refused);
  });
});

if (hasRelease(last.version)) {
  describe(`on today's build, the programs of ${last.version}:`, { timeout: 900_000 }, () => {
    let dir: string;
    /** These packages have no project around them. */
    let packages: string[];
    before(async () => {
      dir = mkdtempSync(join(tmpdir(), 'sutra-last-release-'));
      // The demo is a part of the checkout, and is not shipped.
      const filter = (path) => !['demo', 'node_modules'].includes(basename(path));
      cpSync(join(last.dir, 'examples'), join(dir, 'examples'), { recursive: true, filter });
      for (const [name, flags] of Object.entries(CREATED)) {
        const create = [...shortLifeArguments, last.program, 'create', name, ...flags];
        await execute(process.execPath, create, { cwd: dir });
      }
      for (const { file, from, to } of EDITS) replaceIn(join(dir, file), from, to);
      packages = readdirSync(dir, { recursive: true })
        .filter((path) => basename(path) === 'package.yaml' && !path.includes('/workflow/'))
        .map((path) => join(dir, dirname(path)));
      await install(dir);
      recordEvidence('release');
    });
    after(() => rmSync(dir, { recursive: true }));

    it('the packages pass strict lint and their scenarios', async () => {
      await passes(dir, `sutra lint --strict ${packages.join(' ')}`);
      const simulated = packages.filter((folder) => existsSync(join(folder, 'scenarios')));
      assert.ok(simulated.length > Object.keys(CREATED).length);
      const simulate = programArguments(new URL('simulate-packages.ts', import.meta.url));
      try {
        await execute(process.execPath, [...simulate, ...simulated]);
      } catch (error) {
        assert.fail(`${error.stdout}${error.stderr}`);
      }
    });

    it('the settings for hosting are accepted', async () => {
      const env = { ADMIN_API_KEY: 'k'.repeat(32) };
      await sutraOrThrow(['config', '--config', join(dir, 'examples/hosting/sutra.yaml')], env);
    });

    for (const name of ['typed', 'examples/subscription', 'examples/agent']) {
      it(`${name} compiles with the types that the release wrote, and passes its own npm test`, async () => {
        await install(join(dir, name));
        assert.match(await passes(join(dir, name), 'tsc && npm test'), /pass [1-9]\d*$/m);
      });
    }

    it('the typed project starts with its sutra.yaml, and its worker checks a request', async (t) => {
      const { url, stop, output } = await startDev(join(dir, 'typed'), 'npm run dev');
      t.after(stop);
      const { instanceId } = await post(`${url}/channels/typed/requests`, { id: 'R-1', amount: 120 });
      assert.deepEqual((await completed(url, instanceId, output)).check, { approved: true });
      const show = `ENGINE_URL=${url} npm run sutra -- instance show ${instanceId}`;
      assert.match(await passes(join(dir, 'typed'), show), /completed/);
    });

    describe('under sutra dev,', () => {
      let dev, workers: string;
      before(async () => {
        workers = join(dir, 'examples/workers');
        for (const name of ['as-flow', 'as-model', 'examples/order-scoring'])
          cpSync(join(dir, name), join(dir, 'served', basename(name)), { recursive: true });
        dev = await startDev(dir, 'sutra dev served');
      });
      after(() => dev?.stop());

      for (const name of ['as-flow', 'as-model']) {
        it(`${name} takes a request through the calls of its README`, async () => {
          const request = { id: 'R-1', amount: 120 };
          const { instanceId } = await post(`${dev.url}/channels/${name}/requests`, request);
          const tasks = `${dev.url}/sutra/external-tasks`;
          const fetching = { workerId: 'w1', channels: ['checks'], maxTasks: 1 };
          const { id, lockToken } = await eventually(
            async () => (await post(`${tasks}/fetch-and-lock`, fetching)).tasks[0],
          );
          await post(`${tasks}/${id}/complete`, { workerId: 'w1', lockToken, result: { approved: true } });
          await completed(dev.url, instanceId, dev.output);
        });
      }

      async function scoresAnOrder(command, env = {}): Promise<void> {
        const worker = new WorkerProcess(command, env);
        try {
          const order = { orderId: crypto.randomUUID(), amount: 1200, country: 'DE' };
          const { instanceId } = await post(`${dev.url}/channels/orders`, order);
          assert.equal((await completed(dev.url, instanceId, () => worker.output)).score, 88);
        } finally {
          // A killed worker's last fetch could still take the next worker's task.
          await worker.end('SIGTERM');
        }
      }

      it('score-worker.ts scores an order', async () => {
        const file = join(workers, 'score-worker.ts');
        // The file's own comment tells users to do this. They would copy it into a project of ES modules.
        replaceIn(file, "from '../../worker/index.ts'", "from 'sutra-engine/worker'");
        writeFileSync(join(workers, 'package.json'), '{ "type": "module" }');
        await scoresAnOrder([process.execPath, '--import', 'tsx', file, dev.url]);
      });

      const scripts = [
        { file: 'score-worker.mjs', runtime: 'node', needs: [] },
        { file: 'score_worker.py', runtime: 'python3', needs: ['python3'] },
        { file: 'score.sh', runtime: 'sh', needs: ['curl', 'jq'] },
      ];
      for (const { file, runtime } of scripts.filter(({ needs }) => needs.every(isInstalled)))
        it(`${file} scores an order`, () => scoresAnOrder([runtime, join(workers, file), dev.url]));

      // Compiling these is costly, above all with an empty cache of Go's.
      for (const { part, build } of isFullRun ? languages : []) {
        it(`the ${part} scores an order`, async () =>
          scoresAnOrder(await build(workers, join(dir, 'built')), { ENGINE_URL: dev.url }));
      }
    });
  });
}
