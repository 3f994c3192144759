import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { compileBpmn } from '../../../../definitions/package/compile/compile-bpmn.ts';
import { bpmnToFlows, flowToDrawnBpmn } from '../../../../definitions/package/compile/convert.ts';
import { diagramOf } from '../../../../definitions/package/diagram/process-diagram.ts';
import { drawn, fileOf } from './drawn.ts';
import { faultsOf, readDrawing } from './geometry.ts';

const pictureOf = (steps) => drawn(`steps: [${steps}]`).picture;
const labelsOf = (steps) =>
  [...readDrawing(pictureOf(steps).xml).values()]
    .filter(({ name }) => name)
    .map(({ name }) => name.replaceAll('\n', ' '));

describe('the labels of a flow', () => {
  for (const [steps, labels] of [
    ['{ call: mail, name: "Tell <them> & $&" }', ['Tell <them> & $&']],
    ['{ call: mail, id: remind }, { call: charge@1.0.0, id: charge }', ['remind (mail)', 'charge']],
    ['wait: { timer: P2D }, wait: { timer: P1MT30M }', ['2 days', '1 month 30 minutes']],
    ['wait: { timer: "2031-05-01T09:30:00Z" }', ['until 2031-05-01 09:30 UTC']],
    ['start: { timer: 30 6 * * 1-5 Europe/Berlin }, call: a', ['weekdays at 06:30 Europe/Berlin', 'a']],
    ['start: { timer: "*/7 * * * *" }, call: a', ['*/7 * * * *', 'a']],
    ['{ for-each: line, in: =lines, steps: [next: skipped] }', ['for each line', 'skipped (next iteration)']],
    [
      '{ repeat: { until: =done, at-most: 3 }, steps: [call: a] }',
      ['repeat until done, at most 3 times', 'a'],
    ],
    ['choose: [{ when: =total > 5, steps: [fail: BIG] }]', ['total > 5?', 'BIG', 'no', 'yes']],
    ['choose: [{ when: =not(paid), steps: [call: a] }]', ['a', 'not paid', 'otherwise']],
    ['{ try: [call: a], on-timeout: { after: PT1H, steps: [end: late] } }', ['a', 'after 1 hour', 'late']],
    [
      '{ name: Ask, parallel: { any: [[call: a], [call: b]] } }',
      ['Ask (whichever finishes first)', 'a', 'b'],
    ],
  ]) {
    it(`are ${labels.join(' | ')}`, () => assert.deepEqual(labelsOf(steps), labels));
  }

  it('keep long conditions apart, and leave the whole of each in its detail', () => {
    const conditions = ['gold', 'silver'].map(
      (tier) => `=order.total > 100 and order.country = "DE" and order.items > 3 and tier = "${tier}"`,
    );
    const steps = JSON.stringify({ choose: conditions.map((when) => ({ when })) });
    const [gold, silver] = labelsOf(steps);
    assert.match(gold, /^1\. order.total > 100 .*… .*tier = "gold"$/);
    assert.match(silver, /"silver"$/);
    for (const when of conditions) assert.ok(pictureOf(steps).shapes.some(({ detail }) => detail === when));
  });

  it('number the cases of a choose in the order in which they are tried, but not in a file', () => {
    const choose =
      'choose: [{ when: =n > 9, steps: [fail: BIG] }, { when: =n > 5, name: medium, steps: [call: a] }]';
    for (const steps of [choose, `{ for-each: n, in: =all, steps: [${choose}] }`]) {
      const cases = labelsOf(steps).filter((label) => /n > 9|medium|otherwise/.test(label));
      assert.deepEqual(cases.toSorted(), ['1. n > 9', '2. medium', 'otherwise']);
    }
    assert.doesNotMatch(flowToDrawnBpmn(fileOf(`steps: [${choose}]`)).text, /name="\d\./);
  });

  it('become names of the flow only if somebody has written or changed them', () => {
    const { text } = flowToDrawnBpmn(fileOf('steps: [call: a, call: b, { call: c, name: c }]'));
    const { flows } = bpmnToFlows(fileOf(text.replace(' name="b"', ' name="Bill"')));
    assert.deepEqual(flows[0].text.match(/name: .*/g), ['name: Bill', 'name: c']);
  });
});

describe('the picture of a flow', () => {
  it('puts the handler and the undo step of one call on one task, and the undo step right below it', () => {
    const { xml, shapes } = pictureOf(
      '{ try: [{ call: a, compensate: [call: b] }], on-error: { steps: [compensate: all] } }',
    );
    const parts = [...readDrawing(xml).values()];
    const [step, undo, ...others] = parts.filter(({ kind }) => /Task|subProcess/.test(kind));
    assert.deepEqual([step.id, undo.id, others], ['call-a', 'call-b', []]);
    assert.deepEqual(
      parts.flatMap(({ attachedToRef }) => attachedToRef ?? []),
      ['call-a', 'call-a'],
    );
    assert.ok(undo.box.left === step.box.left && undo.box.top > step.box.bottom);
    assert.ok(shapes.find(({ id }) => id === 'call-a').elementIds.includes('try'));
  });

  it('shows the inputs at the start, and the result at the end', () => {
    const { xml, shapes } = drawn(
      'inputs: { net: number }\nresult: { gross: =net * 2 }\nsteps: [call: a]',
    ).picture;
    const parts = readDrawing(xml);
    assert.deepEqual([parts.get('start').name, parts.get('end').name], ['takes net', 'returns gross']);
    assert.match(shapes.find(({ id }) => id === 'end').detail, /gross: =net \* 2/);
  });

  it('has another id for a step that bpmn-js would drop, of which convert warns', () => {
    const steps = '{ call: a, name: Prüfen }';
    assert.equal(pictureOf(steps).shapes.find(({ elementIds }) => elementIds[0] === 'prüfen').id, 'shape_0');
    assert.match(flowToDrawnBpmn(fileOf(`steps: [${steps}]`)).findings[0].message, /"prüfen".*ASCII/);
  });
});

describe('a BPMN file without a diagram', () => {
  it('keeps its letters when it was not in UTF-8, and is saved and deployed again', () => {
    const text = `<?xml version="1.0" encoding="ISO-8859-1"?><definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">
      <process id="p" name="Prüfung" isExecutable="true"><startEvent id="s"/></process></definitions>`;
    const file = { path: 'p.bpmn', content: Buffer.from(text, 'latin1') };
    assert.equal(drawn(diagramOf(compileBpmn(file).processes[0], [file]).xml).process.name, 'Prüfung');
  });

  it('is laid out with its loops, its jumps and its flows without ids, and can be deployed again', () => {
    const flows = ['s a', 'a g', 'g a', 'g b', 'g c', 'b h', 'h c', 'h d', 'd b', 'c e', 'late a'].map(
      (pair) => pair.replace(/(\w+) (\w+)/, '<sequenceFlow sourceRef="$1" targetRef="$2"/>'),
    );
    const tasks = ['a', 'b', 'c', 'd'].map((id) => `<serviceTask id="${id}" implementation="channel:work"/>`);
    const { xml, picture, process } =
      drawn(`<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">\r
      <!-- 😀 --><process id="p" isExecutable="true"><startEvent id="s"/><endEvent id="e"/><parallelGateway id="g"/><parallelGateway id="h"/>\r
      <boundaryEvent id="late" attachedToRef="c"><timerEventDefinition><timeDuration>P1D</timeDuration></timerEventDefinition></boundaryEvent>
      ${tasks.join('')}${flows.join('')}</process></definitions>`);
    for (const each of [xml, picture.xml])
      assert.deepEqual(
        faultsOf(each).filter((fault) => !fault.startsWith('arrows cross')),
        [],
      );
    assert.deepEqual(
      new Set(picture.shapes.flatMap(({ elementIds }) => elementIds)),
      new Set([...process.nodes.keys(), ...process.flows.keys()]),
    );
    const again = drawn(xml);
    assert.deepEqual(
      [again.isLaidOut, again.process.flows.size, again.process.nodes.get('late').name],
      [false, flows.length, '1 day'],
    );
  });
});

describe('the examples and templates', () => {
  const textsOf = (pattern) => {
    const urls = ['examples', 'cli/templates'].flatMap((name) => {
      const folder = new URL(`../../../../${name}/`, import.meta.url);
      const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' });
      return paths
        .filter((path) => pattern.test(path) && !path.includes('node_modules'))
        .map((path) => new URL(path, folder));
    });
    assert.ok(urls.length > 2);
    return urls.map((url) => [url.pathname, readFileSync(url, 'utf8')]);
  };

  it('have a clean diagram in each BPMN file, and get one for each flow', () => {
    for (const [path, text] of textsOf(/\.bpmn$/)) assert.deepEqual(faultsOf(text), [], path);
    for (const [path, text] of textsOf(/flows\/.*\.yaml$/))
      assert.deepEqual(faultsOf(flowToDrawnBpmn(fileOf(text)).text), [], path);
  });

  it('have what dmn-js needs in each DMN file: version 1.3, ids in the tables, and a diagram', () => {
    for (const [path, text] of textsOf(/\.dmn$/)) {
      assert.match(text, /DMN\/20191111\/MODEL/, path);
      assert.doesNotMatch(
        text,
        /<(?:definitions|informationRequirement|rule|(?:in|out)put(?:Entry)?)\b(?![^>]* id=)/,
        path,
      );
      for (const [, id] of text.matchAll(/<(?:decision|inputData|informationRequirement) id="([^"]*)"/g))
        assert.ok(text.includes(`dmnElementRef="${id}"`), `${id} in ${path}`);
    }
  });
});
