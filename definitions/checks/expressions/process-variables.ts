/**
 * Summarises the variables that a process can have, wherever and whenever they are set. `VariableTypes` knows more
 * types, because it follows values from step to step.
 *
 * `isComplete` means that nothing in the process can set a variable of another name; an operator's writes do not count. If other
 * variables can be set, the known ones may be replaced as well, so the summary gives them no type.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { checkExpression } from '../../feel/check/check-expression.ts';
import {
  anyType,
  mayBe,
  simple,
  staticTypeOf,
  unionOf,
  type StaticType,
} from '../../feel/check/static-type.ts';
import { outputLocalsOf } from '../../model/loop-definition.ts';
import {
  messageTriggersOf,
  type FlowNode,
  type ProcessDefinition,
  type UserTask,
} from '../../model/model.ts';
import { readsAndWrites, takesAnyVariables, type Origin } from '../../model/variables/reads-and-writes.ts';
import type { PayloadTypes } from './payload-types.ts';

export interface ProcessVariables {
  readonly types: ReadonlyMap<string, StaticType>;
  readonly isComplete: boolean;
}

export function variablesOf(process: ProcessDefinition, payloads: PayloadTypes): ProcessVariables {
  const written = new Map<string, StaticType[]>();
  const typesOf = (name: string): StaticType[] => getOrAdd(written, name, () => []);
  for (const name of process.variables.keys()) typesOf(name);
  for (const input of process.inputs?.values() ?? []) typesOf(input.name).push(payloads.ofDeclared(input));
  for (const name of process.messageVariables ?? []) typesOf(name).push(anyType);
  const nodes = [...process.nodes.values()];
  const origins = new Set<Origin['kind']>();
  let isOpen = takesAnyVariables(process);
  for (const node of nodes) {
    const { locals, writes } = readsAndWrites(node);
    for (const name of [...locals, ...(node.kind === 'subProcess' ? node.variables.keys() : [])])
      typesOf(name);
    if ('loop' in node && node.loop?.kind === 'multiInstance')
      for (const name of outputLocalsOf(node.loop)) typesOf(name).push(anyType);
    for (const {
      path: [name],
      origin,
    } of writes) {
      if (origin.kind === 'person' && takesNoValues(origin.task)) continue;
      origins.add(origin.kind);
      const type = typeOf(origin, node, payloads);
      if (name !== undefined) typesOf(name).push(type);
      else if (origin.kind !== 'script') isOpen ||= origin.kind !== 'error-report';
      else if (type.kind !== 'context' || type.others !== 'impossible') isOpen ||= mayBe(type, 'context');
      else for (const [key, entry] of type.entries) typesOf(key).push(entry);
      // This template and a coverage task are treated like calls, because more precision would add findings.
      if (origin.kind === 'template' && origin.gives === 'variables') origins.add('answer');
    }
    isOpen ||= node.kind === 'serviceTask' && node.implementation.kind === 'coverage';
  }
  isOpen ||= origins.has('error-report') && origins.has('answer');
  // At a node that receives a message, `header`, `event` and `payload` describe that message.
  const isPayloadShared = nodes
    .flatMap(messageTriggersOf)
    .some(({ source }) => source.variable !== 'payload');
  for (const name of ['header', 'event', ...(isPayloadShared ? ['payload'] : [])])
    written.get(name)?.push(anyType);
  const types = [...written].map(([name, each]) => [name, isOpen ? anyType : unionOf(each)] as const);
  return { types: new Map(types), isComplete: !isOpen };
}

function takesNoValues({ writesOnlyFields, details }: UserTask): boolean {
  const hasForm =
    (details?.formId ?? details?.inlineForm ?? details?.settings.find(([name]) => name === 'formKey')) !==
    undefined;
  return writesOnlyFields === true && !hasForm;
}

function typeOf(origin: Origin, node: FlowNode, payloads: PayloadTypes): StaticType {
  switch (origin.kind) {
    case 'string':
    case 'number':
      return simple(origin.kind);
    case 'message':
      return 'responseSource' in node ? anyType : payloads.ofSource(origin.source);
    case 'template':
      return origin.gives === 'text' ? simple('string') : anyType;
    case 'decision':
      return origin.call === undefined ? staticTypeOf(origin.decision.resultType) : anyType;
    case 'script': {
      const { tree, dialect } = origin.expression;
      return checkExpression(tree, { names: new Map(), unknownNames: 'nothing', dialect }).type;
    }
    default:
      return anyType;
  }
}
