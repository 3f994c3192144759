/** `sutra export` and its files, with real kills. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, beforeEach, describe, it } from 'node:test';
import { sutra, sutraProcess } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { exported, idsIn, shop, start } from './stage.ts';

describe('sutra export', () => {
  const root = fs.mkdtempSync(join(tmpdir(), 'sutra-export-'));
  let engine: TestEngine, cursor: string, output: string;
  const words = (to = output) => ['export', '--url', engine.url, '--cursor', cursor, '--output', to];
  const allIds = async () => (await exported(engine)).ids;
  const idsOf = (...paths: string[]) => paths.flatMap((path) => idsIn(fs.readFileSync(path, 'utf8')));
  const sizeOf = (path: string) => fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0;

  /** Starts a run, and sends it the signal at a change of the output. */
  const interrupted = async (signal: 'SIGKILL' | 'SIGSTOP') => {
    const size = sizeOf(output);
    const child = spawn(process.execPath, [...sutraCommand, ...words()], { stdio: 'ignore' });
    const exited = once(child, 'exit');
    const watcher = fs.watch(join(output, '..'), () => sizeOf(output) > size && child.kill(signal));
    await eventually(async () => child.killed);
    watcher.close();
    if (signal === 'SIGKILL') assert.equal((await exited)[1], signal);
    return { child, exited };
  };

  before(async () => {
    engine = await TestEngine.start({ database: await anyDatabase()[0].open() });
    await engine.deploy(shop('shop'));
    // A page holds two of these.
    for (let count = 0; count < 24; count += 1)
      await start(engine, 'shop', 'sale', { text: 'x'.repeat(800_000) });
  });
  beforeEach(() => {
    const folder = fs.mkdtempSync(join(root, 'run-'));
    [cursor, output] = [join(folder, 'cursor.json'), join(folder, 'ended.jsonl')];
  });
  after(async () => {
    fs.rmSync(root, { recursive: true });
    await engine.stop();
  });

  it('prints each instance once over several runs, and its progress on standard error', async () => {
    const run = () => sutra(['export', '--url', engine.url, '--cursor', cursor]);
    const first = await run();
    assert.deepEqual(idsIn(first.stdout), await allIds());
    assert.match(first.stderr, /24 instances exported, up to \d{4}-.*Z\n$/);
    const id = await start(engine, 'shop');
    assert.deepEqual(idsIn((await run()).stdout), [id]);
    assert.deepEqual(await run(), { code: 0, stdout: '', stderr: '0 instances exported\n' });
    const other = await sutra(['export', '--url', engine.url, '--cursor', cursor, '--process', 'sale']);
    assert.deepEqual([other.code, /CURSOR_MISMATCH/.test(other.stderr)], [1, true]);
  });

  it('D2: repeats no line after kills, also if the next run has another file', async () => {
    for (let count = 0; count < 3; count += 1) await interrupted('SIGKILL');
    // A power failure can leave half a line.
    fs.appendFileSync(output, '{"id":"half');
    assert.equal((await sutra(words(`${output}.2`))).code, 0);
    assert.deepEqual(idsOf(output, `${output}.2`), await allIds());
  });

  it('D3: lets a finished file be moved, but not that of a killed run', async () => {
    await interrupted('SIGKILL');
    fs.renameSync(output, `${output}.old`);
    const refused = await sutra(words());
    assert.deepEqual([refused.code, /Put it back.*EXPORT_FILES_INVALID/.test(refused.stderr)], [2, true]);
    fs.renameSync(`${output}.old`, output);
    assert.equal((await sutra(words())).code, 0);
    fs.renameSync(output, `${output}.old`);
    const id = await start(engine, 'shop');
    assert.equal((await sutra(words())).code, 0);
    assert.deepEqual([idsOf(output), idsOf(`${output}.old`, output)], [[id], await allIds()]);
  });

  it('lets only one run at a time use a cursor', async (t) => {
    const { child, exited } = await interrupted('SIGSTOP');
    t.after(() => child.kill('SIGKILL'));
    const second = await sutraProcess(words());
    assert.match(second.stderr, new RegExp(`process ${child.pid} on .*EXPORT_RUNNING`));
    child.kill('SIGCONT');
    assert.equal((await exited)[0], 0);
    assert.deepEqual(idsOf(output), await allIds());
  });

  it('D1: saves no cursor for lines that a closed pipe has refused', async () => {
    const child = spawn(process.execPath, [...sutraCommand, ...words().slice(0, -2)]);
    child.stdout.destroy();
    const stderr = child.stderr.toArray();
    assert.equal((await once(child, 'close'))[0], 2);
    assert.match((await stderr).join(''), /EXPORT_UNWRITABLE/);
    assert.equal(fs.existsSync(cursor), false);
  });

  it('changes no file that is not its own', async () => {
    const refusal = async (args: string[]) => {
      const { code, stderr } = await sutra(args);
      assert.equal(code, 2, stderr);
      return stderr;
    };
    fs.writeFileSync(output, 'mine\n');
    assert.match(await refusal(words()), /is not empty/);
    assert.match(await refusal(words(cursor)), /the same file/);
    assert.match(await refusal(words(join(output, '..'))), /EXPORT_UNWRITABLE/);
    assert.match(await refusal(['export', '--url', engine.url, '--output', output]), /needs --cursor/);
    assert.match(
      await refusal(['export', '--url', engine.url, '--cursor', output]),
      /not the cursor of an export/,
    );
    assert.deepEqual([fs.readFileSync(output, 'utf8'), fs.existsSync(cursor)], ['mine\n', false]);
  });
});
