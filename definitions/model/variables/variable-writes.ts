/** This file lists every way in which a node sets a variable. Other folders ask `readsAndWrites`. */
import type { CompiledExpression } from '../../feel.ts';
import { COVERAGE_VARIABLES } from '../coverage.ts';
import type { StoreReference } from '../data-store.ts';
import { outputLocalsOf, outputsOfLoop } from '../loop-definition.ts';
import {
  isActivity,
  messageTriggersOf,
  type CallActivity,
  type CatchDefinition,
  type DataMapping,
  type FlowNode,
  type Implementation,
  type LoopDefinition,
  type MultiInstanceLoop,
  type Rendering,
  type ServiceTask,
  type SourceDefinition,
  type UserTask,
} from '../model.ts';
import { RENDERED_TEXT } from './template-names.ts';

/** An origin says where a written value comes from. */
export type Origin =
  | { readonly kind: 'mapping' | 'script'; readonly expression: CompiledExpression }
  /** The value is one element of the list that the expression gives. */
  | { readonly kind: 'item'; readonly expression: CompiledExpression }
  | { readonly kind: 'collected'; readonly loop: MultiInstanceLoop; readonly variable: string | null }
  | { readonly kind: 'message'; readonly source: SourceDefinition }
  | { readonly kind: 'signal'; readonly name: string }
  | { readonly kind: 'store'; readonly store: StoreReference }
  | { readonly kind: 'answer'; readonly task: ServiceTask }
  | Extract<Implementation, { readonly kind: 'decision' }>
  | Rendering
  | { readonly kind: 'person'; readonly task: UserTask }
  /** The expression reads the variables of the called process. Without one, the value is all of them. */
  | { readonly kind: 'called'; readonly call: CallActivity; readonly expression: CompiledExpression | null }
  /** A worker may send variables along with a BPMN error. */
  | { readonly kind: 'error-report' }
  /** The engine or a caller of the API gives the value, and the model tells at most its kind. */
  | { readonly kind: 'number' | 'unknown' }
  /** `caught` names the part of a caught error or escalation that the text is. */
  | { readonly kind: 'string'; readonly caught?: 'code' | 'message' };

export interface Write {
  /** The stages follow each other in this order. A loop repeats all but `collect`. */
  readonly stage: 'input' | 'work' | 'output' | 'collect';
  /** The path names a variable and properties inside it. If it is empty, each property of the value becomes a variable. */
  readonly path: readonly string[];
  readonly origin: Origin;
}

export function writesOf(node: FlowNode): readonly Write[] {
  const work = [
    ...messageTriggersOf(node).flatMap(({ source }) => writesOfMessage(source)),
    ...('triggers' in node ? node.triggers.flatMap(writesOfTrigger) : []),
    ...writesOfWork(node),
  ];
  if (!isActivity(node))
    return [...work, ...writesOfMappings('outputs' in node ? node.outputs : [], 'output')];
  const { loop, data } = node;
  return [
    ...writesOfLoop(loop),
    ...writesOfMappings(data.inputs, 'input'),
    ...work,
    ...writesOfMappings(data.outputs, 'output'),
    ...(loop?.kind === 'multiInstance'
      ? outputsOfLoop(loop).map(({ list, variable }) =>
          write(list, { kind: 'collected', loop, variable }, 'collect'),
        )
      : []),
  ];
}

export function localsOf(node: FlowNode): readonly string[] {
  if (!isActivity(node)) return [];
  const { loop, data } = node;
  if (loop === null) return data.locals;
  const own = loop.kind === 'multiInstance' ? [loop.itemVariable, ...outputLocalsOf(loop)] : [];
  return [...data.locals, 'loopCounter', ...own.filter((name) => name !== null)];
}

export function originOf({ from }: DataMapping): Origin {
  return from.kind === 'store' ? from : { kind: 'mapping', expression: from.expression };
}

function write(variable: string | null, origin: Origin, stage: Write['stage'] = 'work'): Write {
  return { stage, path: variable === null ? [] : [variable], origin };
}

function writesOfLoop(loop: LoopDefinition | null): readonly Write[] {
  if (loop === null) return [];
  const counter = write('loopCounter', { kind: 'number' }, 'input');
  if (loop.kind === 'standard' || loop.itemVariable === null) return [counter];
  const item: Origin =
    loop.collection === null ? { kind: 'unknown' } : { kind: 'item', expression: loop.collection };
  return [counter, write(loop.itemVariable, item, 'input')];
}

function writesOfMappings(mappings: readonly DataMapping[], stage: Write['stage']): readonly Write[] {
  return mappings.flatMap((mapping) =>
    mapping.to.kind === 'variable' ? [{ stage, path: mapping.to.path, origin: originOf(mapping) }] : [],
  );
}

function writesOfMessage(source: SourceDefinition): readonly Write[] {
  const origin: Origin = { kind: 'message', source };
  return [
    ...(source.mergesPayload ? [write(null, origin)] : []),
    write(source.variable, origin),
    ...(source.rules === undefined ? [] : [write('validation', { kind: 'unknown' })]),
  ];
}

function writesOfTrigger(trigger: CatchDefinition): readonly Write[] {
  const text = (variable: string | null, caught: 'code' | 'message'): Write[] =>
    variable === null ? [] : [write(variable, { kind: 'string', caught })];
  switch (trigger.kind) {
    case 'signal':
      return [write(trigger.variable, { kind: 'signal', name: trigger.name })];
    case 'error':
      return [
        write(null, { kind: 'error-report' }),
        ...text(trigger.codeVariable, 'code'),
        ...text(trigger.messageVariable, 'message'),
      ];
    case 'escalation':
      return text(trigger.codeVariable, 'code');
    default:
      return [];
  }
}

function writesOfWork(node: FlowNode): readonly Write[] {
  switch (node.kind) {
    case 'serviceTask':
    case 'businessRuleTask':
      return writesOfService(node);
    case 'scriptTask':
      return [write(node.outputVariable, { kind: 'script', expression: node.script })];
    case 'callActivity': {
      const named = (node.results ?? []).map(({ variable, expression }) =>
        write(variable, { kind: 'called', call: node, expression }),
      );
      const takesAll = node.results === null || node.resultsUnderAll !== undefined;
      return takesAll ? [...named, write(null, { kind: 'called', call: node, expression: null })] : named;
    }
    case 'userTask': {
      const { completedBy, output = null } = node.details ?? {};
      const user = completedBy === undefined ? [] : [write(completedBy, { kind: 'string' })];
      return [write(output, { kind: 'person', task: node }), ...user];
    }
    case 'startEvent':
      return node.request?.startedBy ? [write(node.request.startedBy, { kind: 'string' })] : [];
    case 'subProcess':
      return node.variant.kind === 'adHoc' ? [write(null, { kind: 'unknown' })] : [];
    default:
      return [];
  }
}

function writesOfService(task: ServiceTask): readonly Write[] {
  const { implementation, outputVariable } = task;
  if (task.dropsAnswer === true && task.hasOriginalRequest !== true) return [];
  switch (implementation.kind) {
    case 'data':
      return [];
    case 'coverage':
      return [write(COVERAGE_VARIABLES[implementation.action], { kind: 'unknown' })];
    case 'decision':
      return [write(outputVariable, implementation)];
    case 'template':
      if (implementation.gives === 'variables') return [write(outputVariable, implementation)];
      return [RENDERED_TEXT, outputVariable ?? RENDERED_TEXT].map((name) => write(name, implementation));
    case 'channel':
    case 'registered':
      return [write(outputVariable, { kind: 'answer', task })];
  }
}
