/** A finding that counts from a later edition fails no project, until that project changes its edition. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { runScript, sutra } from '../support/command.ts';

/** The first is a warning of a package, the second is advice, and the third is a conflict between two versions. */
const NEW_CODES = ['SUTRA.LINT.CHANNEL_UNUSED', 'SUTRA.LINT.TASK_FOR_NOBODY', 'SUTRA.CHANGE.CHANNEL_GONE'];
const added = (channel) => (text) => `${text}\n  - ${channel}\n`;
const CHANGES = {
  warning: { 'channels.yaml': added('{ name: spare, transport: pull }') },
  advice: { 'flows/shop.yaml': (text) => text.replace('  - call: checks', '  - user-task: approve\n$&') },
  jobs: { 'channels.yaml': added('{ name: reports, transport: pull, task: {} }') },
  old: { 'package.yaml': (text) => text.replace(/^edition:.*$/m, '') },
};

describe('a project of edition 5', () => {
  let root, workflow, results;
  const copy = (name, ...edits) => {
    const folder = join(root, name);
    cpSync(workflow, folder, { recursive: true });
    for (const [path, edit] of edits.flatMap(Object.entries))
      writeFileSync(join(folder, path), edit(readFileSync(join(folder, path), 'utf8')));
    return folder;
  };
  const moved = { 'package.yaml': (text) => text.replace('edition: 5', 'edition: 6') };

  before(async () => {
    root = mkdtempSync(join(tmpdir(), 'sutra-new-findings-'));
    workflow = join(root, 'shop');
    assert.equal((await sutra(['create', workflow])).code, 0);
    const manifest = join(workflow, 'package.yaml');
    writeFileSync(manifest, readFileSync(manifest, 'utf8').replace(/^edition:.*$/m, 'edition: 5'));
    const [warning, advice, jobs, old] = Object.entries(CHANGES).map(([name, edit]) => copy(name, edit));
    const [warning6, advice6] = ['warning', 'advice'].map((name) => copy(`${name}6`, CHANGES[name], moved));
    const plain6 = copy('plain6', moved);
    const runs = {
      warning: [warning, '--strict'],
      advice: [advice, '--strict'],
      conflict: [workflow, '--against', jobs, '--strict'],
      json: [warning, '--format', 'json'],
      sarif: [warning, '--format', 'sarif'],
      warningMove: [warning, '--to-edition', '6'],
      adviceMove: [advice, '--to-edition', '6'],
      plain6: [plain6, '--strict'],
      warning6: [warning6],
      sarif6: [warning6, '--format', 'sarif'],
      advice6: [advice6],
      strictAdvice6: [advice6, '--strict'],
      conflict6: [plain6, '--against', jobs],
      oldAdvice: [old],
      strictOldAdvice: [old, '--strict'],
    };
    const script = 'test/cli/lint-with-new-codes.ts';
    const { stdout, stderr } = await runScript(script, [JSON.stringify({ codes: NEW_CODES, runs })]);
    assert.equal(stderr, '');
    results = JSON.parse(stdout);
  });
  after(() => rmSync(root, { recursive: true }));

  const levelOf = ({ stdout }) => JSON.parse(stdout).runs[0].results[0].level;

  it('passes strict lint', async () => {
    const { code, stdout } = await sutra(['lint', workflow, '--strict']);
    assert.equal(code, 0, stdout);
  });

  it('is shown a new warning, advice or conflict, and passes --strict', () => {
    for (const [index, name] of ['warning', 'advice', 'conflict'].entries()) {
      assert.match(results[name].stdout, new RegExp(`${NEW_CODES[index]} .*\\(counts from edition 6\\)`));
      assert.equal(results[name].code, 0);
    }
  });

  it('has a new finding marked in JSON and SARIF', () => {
    const [{ isAdvice, countsFrom }] = JSON.parse(results.json.stdout).findings;
    assert.deepEqual([isAdvice, countsFrom, levelOf(results.sarif)], [true, 6, 'note']);
  });

  it('learns from --to-edition 6 what will count', () => {
    assert.match(results.warningMove.stdout, /edition 6 makes lint fail here with SUTRA.LINT.CHANNEL_UNUSED/);
    assert.match(
      results.adviceMove.stdout,
      /edition 6 makes lint --strict fail here with SUTRA.LINT.TASK_FOR/,
    );
  });

  it('has them counted like any other in edition 6', () => {
    const names = ['plain6', 'warning6', 'advice6', 'strictAdvice6', 'conflict6'];
    assert.deepEqual(
      names.map((name) => results[name].code),
      [0, 1, 0, 1, 1],
    );
    assert.doesNotMatch(names.map((name) => results[name].stdout).join(), /counts from/);
    assert.equal(levelOf(results.sarif6), 'warning');
  });

  it('has older advice counted as before', () => {
    assert.match(results.oldAdvice.stdout, /EDITION_MISSING .*add edition: 6/);
    assert.deepEqual([results.oldAdvice.code, results.strictOldAdvice.code], [0, 1]);
  });
});
