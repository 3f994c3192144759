/** The converted file and the console's picture of generated flows. */
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { BpmnModdle } from 'bpmn-moddle';
import fc from 'fast-check';
import { allIn } from '../../../../definitions/notations/flows/flow-parts.ts';
import { readFlow } from '../../../../definitions/notations/flows/read/read-flow.ts';
import { bpmnToFlows, flowToBpmn } from '../../../../definitions/package/compile/convert.ts';
import { flowTexts } from '../../../support/random-flow.ts';
import { saidBy } from '../../../support/same-process.ts';
import { Random } from '../../../system/fuzz/random.ts';
import { generateFlow } from '../../notations/flows/oracle/generate.ts';
import { compiled, drawn, fileOf } from './drawn.ts';
import { faultsOf, readDrawing } from './geometry.ts';

const seed = Number(process.env['SUTRA_TEST_SEED'] ?? 1);
const COUNT = 20;

describe('the diagrams of generated flows', () => {
  let samples;
  before(() => {
    const random = new Random(seed);
    samples = [
      ...fc.sample(flowTexts(), { seed, numRuns: COUNT }),
      ...Array.from({ length: COUNT }, () => JSON.stringify(generateFlow(random))),
    ]
      .filter((text) => compiled(text).processes.length > 0)
      .map((text) => ({ text, flow: readFlow(fileOf(text)).flow, ...drawn(text) }));
    assert.ok(samples.length > COUNT, `${samples.length} were drawn`);
  });

  it('have no overlap, no crossing and no arrow outside its block', () => {
    for (const { text, xml, picture } of samples)
      assert.deepEqual([faultsOf(xml), faultsOf(picture.xml), text], [[], [], text]);
  });

  it('have a straight line from the start through every step of the top level', () => {
    for (const { text, flow, xml } of samples) {
      const parts = readDrawing(xml);
      const { top, bottom } = parts.get(flow.starts[0].id.text).box;
      const straight = [...parts.values()].filter(({ points }) =>
        points?.every((point) => point.top === (top + bottom) / 2),
      );
      for (const { id } of flow.steps)
        assert.ok(
          straight.some(({ targetRef }) => targetRef === id.text),
          `${id.text} in ${text}`,
        );
    }
  });

  it('label every task, wait, handler, block and branch', () => {
    for (const { xml, picture } of samples) {
      const file = readDrawing(xml);
      for (const parts of [file, readDrawing(picture.xml)]) {
        const needsLabel = ({ kind, sourceRef }) =>
          /Task|Activity|subProcess|intermediate|boundary/.test(kind) || file.get(sourceRef)?.default;
        assert.deepEqual(
          [...parts.values()].filter((part) => needsLabel(part) && !part.name).map(({ id }) => id),
          [],
        );
      }
    }
  });

  it('give each element one shape in the picture, and each step but a try a shape of its own', () => {
    for (const { flow, process, picture } of samples) {
      const mapped = picture.shapes.flatMap(({ elementIds }) => elementIds);
      for (const id of [...process.nodes.keys(), ...process.flows.keys()])
        assert.equal(mapped.filter((each) => each === id).length, 1, id);
      assert.deepEqual(new Set(picture.shapes.map(({ id }) => id)), new Set(readDrawing(picture.xml).keys()));
      for (const { id, verb } of allIn(flow.steps))
        assert.ok(
          verb === 'try' ||
            picture.shapes.some(({ elementIds, detail }) => elementIds[0] === id.text && detail),
          id.text,
        );
    }
  });

  it('add only names to the model, and give the same flow back after a modeler has saved them', async () => {
    const moddle = new BpmnModdle();
    const withoutNames = (xml) => xml.replaceAll(/(<bpmn:\w+ id="[^"]*") name="[^"]*"/g, '$1');
    for (const { text, xml } of samples.filter((_, index) => index % 4 === 0)) {
      const plain = flowToBpmn(fileOf(text)).text;
      assert.equal(
        withoutNames(xml.replace(/ *<bpmndi:BPMNDiagram[^]*BPMNDiagram>\n/, '')),
        withoutNames(plain),
      );
      const saved = (await moddle.toXML((await moddle.fromXML(xml)).rootElement)).xml;
      const [savedModel, model] = [saved, xml].map((each) =>
        JSON.stringify(saidBy(compiled(each).processes[0])),
      );
      assert.equal(savedModel, model);
      assert.deepEqual(bpmnToFlows(fileOf(saved)).flows, bpmnToFlows(fileOf(plain)).flows);
    }
  });
});
