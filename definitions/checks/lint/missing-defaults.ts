/**
 * Reports flow nodes that fail when no condition of their outgoing flows holds.
 *
 * A node whose conditions cover every case needs no default (tables/exhaustive-conditions.ts). BPMN 2.0.2 §10.6.2, §13.3.1.
 */
import type { Finding } from '../../../base/engine-error.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { isExhaustive } from '../tables/exhaustive-conditions.ts';
import { gaveUp, labelOf, warning, type ProcessCheck } from './lint-check.ts';
import { flowsOf } from './scope-graph.ts';

export const checkMissingDefaults: ProcessCheck = (process) =>
  [...process.nodes.values()].flatMap((node) => findingAt(process, node) ?? []);

function findingAt(process: ProcessDefinition, node: FlowNode): Finding | null {
  if ('defaultFlowId' in node && node.defaultFlowId !== null) return null;
  const flows = flowsOf(process, node.outgoing);
  const conditions = flows.flatMap(({ condition }) => condition ?? []);
  if (flows.length === 0 || conditions.length < flows.length) return null;
  const isComplete = isExhaustive(conditions);
  if (isComplete === true) return null;
  if (isComplete === null) {
    const message = `${labelOf(node)} has too many conditions for lint to tell whether one always holds; add a default flow`;
    return gaveUp(node.place, message);
  }
  const takesDefault = 'defaultFlowId' in node;
  const remedy = takesDefault
    ? 'add a default flow'
    : 'put an exclusive gateway with a default flow after it';
  const other = takesDefault ? ', or make one of its flows the default and take its condition away' : '';
  const message =
    flows.length === 1
      ? `The only flow out of ${labelOf(node)} has a condition, and when it does not hold the instance fails there; take the condition away or ${remedy}`
      : `${labelOf(node)} has no default flow, and when none of its ${flows.length} conditions holds the instance fails there; ${remedy}${other}`;
  return warning('SUTRA.LINT.DEFAULT_MISSING', node.place, message);
}
