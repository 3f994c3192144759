/** What a running engine shows of a condition with a missing name, and of a value that is computed from a sensitive one. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { createTestEngine } from '../../../server/testing/index.ts';

const files = {
  'package.yaml': "labels: { tenant: acme, module: pay, version: '1' }\nstrict-conditions: false",
  'flows/check.yaml': `steps:
  - { id: field, choose: [{ when: =risk.suspicous, steps: [end] }] }
  - { id: variable, choose: [{ when: =ordr.total > 5, steps: [end] }] }
  - { id: optional, choose: [{ when: =risk.manual = true, steps: [end] }, { when: =risk.reviewed, steps: [end] }] }
  - { id: poll, repeat: { until: =risk.ready, at-most: 3 }, steps: [{ set: { tried: true } }] }
  - wait: { condition: =released }`,
  'flows/wage.yaml': `variables: { salary: { sensitive: true }, band: { sensitive: false } }
steps: [{ set: { yearly: =salary * 12, band: =floor(salary / 1000) } }]`,
};

describe('a package with strict-conditions: false', () => {
  let folder, engine;
  const get = async (path) => (await fetch(new URL(path, engine.url))).json();

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'sutra-values-'));
    mkdirSync(join(folder, 'flows'));
    for (const [path, text] of Object.entries(files)) writeFileSync(join(folder, path), text);
    engine = await createTestEngine({ packages: [folder] });
  });
  after(async () => {
    await engine.stop();
    rmSync(folder, { recursive: true });
  });

  it('records each condition that is null for a missing name, and prints every null condition once', async (t) => {
    const write = t.mock.method(process.stderr, 'write', () => true);
    const start = () => engine.client.start('check', { risk: { suspicious: true, reviewed: null } });
    await start();
    const { entries } = await get(`/sutra/instances/${(await start()).instanceId}/history`);
    assert.deepEqual(
      entries
        .filter(({ event }) => event === 'nameMissing')
        .map(({ elementId, detail }) => [elementId, detail.names]),
      [
        ['field', 'suspicous'],
        ['variable', 'ordr'],
        ['poll', 'ready'],
      ],
    );
    const printed = (pattern) => write.mock.calls.filter((call) => pattern.test(call.arguments[0])).length;
    assert.equal(printed(/suspicous/), 1);
    assert.equal(printed(/"operand":"risk\.reviewed"/), 1);
  });

  it('neither shows nor finds a value that is computed from a sensitive one, unless it is open', async () => {
    const { instanceId } = await engine.client.start('wage', { salary: 7331 });
    const { variables, hiddenVariables } = await get(`/sutra/instances/${instanceId}`);
    assert.deepEqual([variables, hiddenVariables.toSorted()], [{ band: 7 }, ['salary', 'yearly']]);
    const countOf = async (value) => (await get(`/sutra/instances?value=${value}`)).instances.length;
    assert.deepEqual([await countOf(7331 * 12), await countOf(7)], [0, 1]);
  });
});
