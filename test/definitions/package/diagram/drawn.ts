import assert from 'node:assert/strict';
import { AnyDecision } from '../../../../definitions/dmn/decision-directory.ts';
import { compileBpmn } from '../../../../definitions/package/compile/compile-bpmn.ts';
import { compileFlow } from '../../../../definitions/package/compile/compile-flow.ts';
import { diagramOf } from '../../../../definitions/package/diagram/process-diagram.ts';

export const fileOf = (text) => ({
  path: text.startsWith('<') ? 'bpmn/p.bpmn' : 'flows/p.yaml',
  content: new TextEncoder().encode(text),
});

export function compiled(text) {
  const compile = text.startsWith('<') ? compileBpmn : compileFlow;
  return compile(fileOf(text), { decisions: new AnyDecision() });
}

/** Gives the process of a flow or a BPMN file, and the diagram that an engine serves for it. */
export function drawn(text) {
  const { processes, findings } = compiled(text);
  assert.ok(processes.length > 0, JSON.stringify(findings));
  return { process: processes[0], ...diagramOf(processes[0], [fileOf(text)]) };
}
