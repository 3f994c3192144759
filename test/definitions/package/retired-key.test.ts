/** `package.yaml` may still have the key `edition`, which has no effect. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Ajv } from 'ajv';
import { compilePackage, packageIdOf } from '../../../definitions/package/package.ts';
import { lintFiles } from '../../../definitions/package/report/lint.ts';

const filesWith = (line) =>
  Object.entries({
    'package.yaml': `labels: { tenant: a, module: b, version: c }\n${line}`,
    'flows/order.yaml': 'steps: [{ end: done }]',
  }).map(([path, text]) => ({ path, content: Buffer.from(text) }));

function refusalOf(line) {
  const { model, findings } = compilePackage(filesWith(line));
  assert.equal(model, null);
  assert.equal(findings.length, 1);
  return findings[0];
}

test('5 and 6 are accepted without a finding, and change no rule', () => {
  const rulesWith = (line) => compilePackage(filesWith(line)).model.processes.get('order').rules;
  for (const line of ['edition: 5', 'edition: 6']) {
    assert.deepEqual(lintFiles(filesWith(line)), []);
    assert.deepEqual(rulesWith(line), rulesWith(''));
  }
});

test('a lower number is refused with the step of the upgrade', () => {
  for (const number of [1, 3, 3.5, 4]) {
    const { code, message, place } = refusalOf(`edition: ${number}`);
    assert.deepEqual([code, place.file, place.line], ['SUTRA.PACKAGE.VALUE_INVALID', 'package.yaml', 2]);
    assert.match(message, /remove the key, .*docs\/upgrading\.md#packages/);
  }
});

test('any other value is refused', () => {
  for (const value of ['7', '5.5', "'6'", 'newest', 'true', '[6]', '']) {
    const { code, message } = refusalOf(`edition: ${value}`);
    assert.equal(code, 'SUTRA.PACKAGE.VALUE_INVALID', value);
    assert.match(message, /remove the key\.$/, value);
  }
});

test('neither a message nor an editor offers the key, but an editor accepts it', () => {
  for (const line of ['editoin: 6', 'colour: red']) assert.doesNotMatch(refusalOf(line).message, /edition/);
  const schema = JSON.parse(readFileSync(new URL('../../../docs/package.schema.json', import.meta.url)));
  assert.equal(schema.properties.edition, undefined);
  const validate = new Ajv({ allowUnionTypes: true }).compile(schema);
  const labels = { tenant: 'a', module: 'b', version: 'c' };
  assert.deepEqual(
    [4, 5, 6].map((edition) => validate({ labels, edition })),
    [false, true, true],
  );
});

test('files whose package.yaml is refused still have their id', () => {
  const accepted = filesWith('edition: 6');
  assert.equal(packageIdOf(accepted), compilePackage(accepted).model.deploymentId);
  const refused = filesWith('edition: 3');
  const scenario = { path: 'scenarios/a.yaml', content: Buffer.from('') };
  assert.match(packageIdOf(refused), /^dep-[0-9a-f]{24}$/);
  assert.notEqual(packageIdOf(refused), packageIdOf(accepted));
  assert.equal(packageIdOf([scenario, ...refused.toReversed()]), packageIdOf(refused));
  assert.equal(packageIdOf(refused.slice(1), 'no-labels'), null);
});
