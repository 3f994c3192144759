import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const FLOW = 'steps: [{ call: pack, id: pack, input: none }]';

for (const target of anyDatabase())
  test(`a deployment's files are downloaded, edited and sent back, on ${target.name}`, async (t) => {
    const engine = await TestEngine.start({ database: await target.open() });
    const folder = mkdtempSync(join(tmpdir(), 'sutra-repair-'));
    t.after(() => engine.stop().then(() => rmSync(folder, { recursive: true })));
    const id = await engine.deploy({
      'package.yaml': "labels: { tenant: default, module: shop, version: '1' }",
      'channels.yaml': 'channels: [{ name: pack, transport: pull }]',
      'flows/shop.yaml': FLOW,
    });
    await engine.post('/sutra/processes/shop/start', {});
    const run = (verb) => sutra(['deployment', verb, id, folder, '--url', engine.url]);
    const file = join(folder, 'flows/shop.yaml');
    const repair = (text) => {
      writeFileSync(file, text);
      return run('repair');
    };

    assert.equal((await run('download')).code, 0);
    assert.equal(readFileSync(file, 'utf8'), FLOW);
    assert.match((await run('download')).stderr, /is not empty/);
    const refused = await repair('steps: 1');
    assert.deepEqual([refused.code, refused.stderr.includes('flows/shop.yaml')], [1, true], refused.stderr);
    const { code, stdout, stderr } = await repair(FLOW.replace('id: pack', 'id: wrap'));
    assert.deepEqual([code, stdout], [0, `repaired ${id}; it runs revision 1\n`]);
    assert.match(stderr, /held instances: 1/);
  });
