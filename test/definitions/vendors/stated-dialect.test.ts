/** A `q:` element must not change the rules by which another engine's model runs, unless its author is told or has said so. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { flowToBpmn } from '../../../definitions/package/compile/convert.ts';
import { compilePackage } from '../../../definitions/package/package.ts';
import { packageOfFiles } from '../../../server/api/camunda/shared/package-of-files.ts';

const MARKS = {
  camunda7: 'xmlns:camunda="http://camunda.org/schema/1.0/bpmn"',
  camunda8: 'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"',
  jbpm: 'xmlns:drools="http://www.jboss.org/drools"',
};
const Q = 'xmlns:q="urn:sutra:q:1.0"';

/** Every place has the same line and column in each variant, so that their processes can be compared. */
const model = (
  attributes,
) => `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="t" ${attributes}>
<process id="p" isExecutable="true"><startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="n"/>
<intermediateCatchEvent id="n"><timerEventDefinition><timeDuration>PT1H</timeDuration></timerEventDefinition></intermediateCatchEvent>
</process></definitions>`;

function compile(text, manifest) {
  const files = {
    'bpmn/a.bpmn': text,
    'package.yaml': JSON.stringify({ labels: { tenant: 't', module: 'm', version: 'v' }, ...manifest }),
  };
  return compilePackage(
    Object.entries(files).map(([path, content]) => ({ path, content: Buffer.from(content) })),
  );
}
const processOf = (attributes, manifest) => compile(model(attributes), manifest).model.processes.get('p');
const findingsOf = (text, manifest) =>
  compile(text, manifest).findings.map(({ code, severity, isAdvice }) => [
    code,
    isAdvice ? 'advice' : severity,
  ]);

for (const [dialect, mark] of Object.entries(MARKS))
  describe(`a file with q: and the mark of ${dialect}`, () => {
    const both = `${mark} ${Q}`;

    test('is refused if it states no dialect', () => {
      assert.deepEqual(findingsOf(model(both), {}), [['SUTRA.DIALECT.UNSTATED', 'error']]);
    });

    test('runs as without q: or without the mark, whichever it states', () => {
      const [theirs, ours] = [processOf(mark), processOf(Q)];
      assert.deepEqual(processOf(both, { dialect }), theirs);
      assert.deepEqual(processOf(`${both} q:dialect="${dialect}"`, { dialect: 'sutra' }), theirs);
      assert.deepEqual(processOf(both, { dialect: 'sutra' }), ours);
      assert.deepEqual(processOf(`${both} q:dialect="sutra"`, { dialect }), ours);
      assert.deepEqual(processOf(Q, { dialect }), ours);
      if (dialect !== 'jbpm') assert.notDeepEqual(theirs, ours);
    });
  });

test('a dialect that is unknown, or not that of the marks, is refused', () => {
  const stating = (dialect) => model(`${MARKS.camunda7} ${Q} q:dialect="${dialect}"`);
  assert.deepEqual(findingsOf(stating('camunda'), {}), [['SUTRA.DIALECT.VALUE_INVALID', 'error']]);
  assert.deepEqual(findingsOf(stating('camunda8'), {}), [['SUTRA.DIALECT.UNSTATED', 'error']]);
  assert.deepEqual(findingsOf(model(Q), { dialect: 'camunda' }), [['SUTRA.PACKAGE.VALUE_INVALID', 'error']]);
});

test('a converted flow keeps our dialect when a modeler adds its marks', () => {
  const { text } = flowToBpmn({ path: 'p.yaml', content: Buffer.from('steps: [{ set: { a: 1 } }]') });
  const { model: compiled, findings } = compile(text.replace('xmlns:q=', `${MARKS.camunda7} xmlns:q=`), {});
  assert.deepEqual([findings, compiled.processes.get('p').rules.runsDepthFirst], [[], false]);
});

test("an upload takes its API's dialect", async () => {
  const files = [{ fileName: 'a.bpmn', content: Buffer.from(model(`${MARKS.camunda7} ${Q}`)) }];
  const request = { files, tenant: 't', deploymentName: null, dialect: 'camunda7' };
  const upload = await packageOfFiles(request, {}, { seenIds: [], models: [], uploads: new Map() });
  assert.equal(upload.model.processes.get('p').rules.runsDepthFirst, true);
});
