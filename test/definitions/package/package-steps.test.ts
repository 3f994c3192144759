import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runAtOnce, runInSlices } from '../../../base/steps.ts';
import { compilePackage, packageSteps } from '../../../definitions/package/package.ts';
import { savedPackageSteps } from '../../../definitions/package/standard-names.ts';

const filesOf = (path, text) => [
  { path: 'package.yaml', content: Buffer.from("labels: { tenant: t, module: m, version: '1' }") },
  { path, content: Buffer.from(text) },
];

function chainOf(count) {
  const tasks = Array.from(
    { length: count },
    (_, n) => `<userTask id="n${n + 1}"/><sequenceFlow id="f${n}" sourceRef="n${n}" targetRef="n${n + 1}">
      ${n === 0 ? '' : `<conditionExpression>amount > ${n}</conditionExpression>`}</sequenceFlow>`,
  );
  return filesOf(
    'bpmn/chain.bpmn',
    `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="d" targetNamespace="urn:t">
      <process id="chain" isExecutable="true"><startEvent id="n0"/>${tasks.join('')}</process></definitions>`,
  );
}

const decision = filesOf(
  'rules/sum.dmn',
  `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="d" name="d" namespace="urn:t">
    <decision id="sum" name="sum"><variable name="sum"/><literalExpression><text>${'1 + '.repeat(30)}1</text></literalExpression></decision></definitions>`,
);

describe('compiling a package in steps', () => {
  it('can pause at every element', () => {
    assert.ok([...packageSteps(chainOf(50))].length >= 100);
  });

  it('lets other work run meanwhile, and gives the same model', async () => {
    const files = chainOf(1_000);
    let hasRun = false;
    setImmediate(() => (hasRun = true));
    const { model } = await runInSlices(packageSteps(files));
    assert.ok(hasRun);
    assert.equal(model.processes.get('chain').nodes.size, 1_001);
  });

  it('goes on with the next computation after one that threw', async () => {
    const failing = runInSlices(packageSteps(null));
    const next = runInSlices(packageSteps(decision));
    await assert.rejects(failing, TypeError);
    assert.notEqual((await next).model, null);
  });

  it('does not count the content of strings towards the length of expressions', () => {
    const text = Buffer.from(decision[1].content)
      .toString()
      .replace(/<text>.*<\/text>/, `<text>"${'a'.repeat(200)}"</text>`);
    const steps = savedPackageSteps(filesOf('rules/sum.dmn', text), { maxExpressionLength: 100 });
    assert.notEqual(runAtOnce(steps).model, null);
  });

  for (const [format, files] of Object.entries({ BPMN: chainOf(20), DMN: decision })) {
    it(`refuses a new ${format} file whose expressions are too long together, and still opens a stored one`, () => {
      const { model, findings } = runAtOnce(savedPackageSteps(files, { maxExpressionLength: 100 }));
      assert.equal(model, null);
      const [error] = findings.filter(({ severity }) => severity === 'error');
      assert.equal(error.code, `SUTRA.${format}.TOO_MANY_EXPRESSIONS`);
      assert.match(error.message, /more than 100 characters/);
      assert.notEqual(compilePackage(files).model, null);
    });
  }
});
