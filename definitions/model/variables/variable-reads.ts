/** This file lists the ways in which a node reads variables. Other folders ask `readsAndWrites`. */
import type { CompiledExpression } from '../../feel.ts';
import { sendsOf } from '../channel-uses.ts';
import { isActivity, type FlowNode } from '../model.ts';
import { ALL_VARIABLES } from './template-names.ts';

/** Walks through all of a part of a model, so that an expression in a new place cannot be forgotten. */
export function expressionsIn(part: unknown): readonly CompiledExpression[] {
  if (typeof part !== 'object' || part === null) return [];
  if (isExpression(part)) return [part];
  // A decision reads variables only through its inputs, which `decisionInputsOf` lists.
  if ('evaluate' in part) return [];
  const inner: unknown[] = part instanceof Map ? [...part.values()] : Object.values(part);
  return inner.flatMap(expressionsIn);
}

function isExpression(part: object): part is CompiledExpression {
  return 'tree' in part && 'names' in part && 'evaluate' in part;
}

/** Variables that the decision of a task takes by their names. */
export function decisionInputsOf(node: FlowNode): readonly string[] {
  if (node.kind !== 'businessRuleTask' && node.kind !== 'serviceTask') return [];
  if (node.implementation.kind !== 'decision') return [];
  const given = new Set(node.params.map(({ name }) => name));
  return (node.implementation.decision?.inputs ?? []).flatMap(({ name }) => (given.has(name) ? [] : [name]));
}

/** Whether the node passes all visible variables on, or lets a person see them. */
export function readsAll(node: FlowNode): boolean {
  switch (node.kind) {
    case 'serviceTask':
    case 'businessRuleTask': {
      // A decision of another deployment may read any variable.
      if (node.implementation.kind === 'decision') return node.implementation.call !== undefined;
      if (node.implementation.kind === 'template')
        return node.implementation.template.names.includes(ALL_VARIABLES);
      const isCall = node.implementation.kind === 'channel' || node.implementation.kind === 'registered';
      return isCall && node.params.length === 0 && !node.hasNoInput;
    }
    case 'callActivity':
      return node.params === null || node.paramsUnderAll !== undefined;
    case 'userTask':
      return true;
    case 'subProcess':
      return node.variant.kind === 'adHoc';
    default:
      return sendsOf(node).some(({ body }) => body === null);
  }
}

/** Aliases are left out because they are written for a message, and conditional events because any turn evaluates them. */
export function timedExpressionsOf(
  node: FlowNode,
): Record<'atBegin' | 'atEnd', readonly CompiledExpression[]> {
  const atEnd: unknown[] = ['reply' in node ? node.reply : null];
  if ('outputs' in node) atEnd.push(node.outputs);
  if (isActivity(node)) atEnd.push(node.data.outputs);
  const atBegin: unknown[] = [];
  if (isActivity(node)) atBegin.push(node.data.inputs);
  if (isActivity(node) && node.loop?.kind === 'multiInstance') {
    atBegin.push(node.loop.collection, node.loop.cardinality);
    atEnd.push(node.loop.completionCondition);
  }
  if ('triggers' in node)
    atBegin.push(node.triggers.map((each) => (each.kind === 'timer' ? each.timer : null)));
  switch (node.kind) {
    case 'serviceTask':
    case 'businessRuleTask':
      atBegin.push(
        node.params,
        node.headers,
        node.implementation.kind === 'template' ? node.implementation.template : null,
      );
      atEnd.push(node.throws);
      break;
    case 'sendTask':
      atBegin.push(node.send);
      break;
    case 'scriptTask':
      atBegin.push(node.script);
      break;
    case 'callActivity':
      atBegin.push(node.params, node.called);
      break;
    case 'endEvent':
    case 'intermediateThrowEvent':
      atBegin.push(node.results);
      break;
    default:
  }
  return { atBegin: expressionsIn(atBegin), atEnd: expressionsIn(atEnd) };
}
