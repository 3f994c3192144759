import type { Finding } from '../../../base/engine-error.ts';
/** Attaches the marks for Camunda 8's rules to a file's processes, and warns of the differences that remain. */
import { deepFreeze } from '../../../base/plain-data.ts';
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import { argumentValues, childExpressions, type Expression } from '../../feel/ast.ts';
import {
  NO_MARKS,
  type ChangeFilter,
  type ListenerTask,
  type UserTaskMarks,
} from '../../model/element-marks.ts';
import { isConditional, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import { expressionsIn } from '../../model/variables/reads-and-writes.ts';
import { bpmnChildren } from '../../notations/bpmn/read/context.ts';
import { writtenElementsOf } from '../camunda7/execution/element-marks.ts';
import { catches, isFork, isParallelLoop, throws } from '../camunda7/execution/surroundings.ts';
import type { Compiled } from '../camunda7/execution/with-execution.ts';
import { ownChildren, zeebeElement } from '../vendor-settings.ts';
import { writtenIdOf } from './listener-scope.ts';

/** @param root the root of the file as its author wrote it */
export function withCamunda8Execution(
  { processes, findings }: Compiled,
  root: XmlElement,
  listeners: ReadonlyMap<string, ListenerTask> = new Map(),
): Compiled {
  const written = writtenElementsOf(root);
  const marked = processes.map((process) => {
    const events = [...process.nodes.values()].filter(isConditional);
    const conditions = new Map(events.map((event) => [event.id, filterOf(event, written.get(event.id))]));
    const listenerIds = Object.freeze(
      [`${process.id}.after.1`].filter((id) => process.nodes.has(id) && !written.has(id)),
    );
    const endListenerIds = new Map([[process.id, listenerIds]]);
    const listenerJobs = new Map(
      [...listeners]
        .filter(([id]) => process.nodes.has(id))
        .map(([id, { elementId, event }]) => [
          id,
          Object.freeze({ elementId: writtenIdOf(elementId), event }),
        ]),
    );
    const userTasks = new Map(
      [...process.nodes.values()]
        .filter(({ kind }) => kind === 'userTask')
        .map(({ id }) => [id, userTaskOf(written.get(id))]),
    );
    const marks = { ...NO_MARKS, conditions, endListenerIds, listenerJobs, userTasks };
    return Object.freeze({ marks: Object.freeze(marks), ...process });
  });
  return {
    processes: marked,
    findings: [...findings, ...processes.flatMap(stoppedBranches), ...processes.flatMap(lostZeros)],
  };
}

/** Camunda leaves out a header whose key or value is empty. Source: UserTaskTransformer. */
function userTaskOf(task: XmlElement | undefined): UserTaskMarks {
  const list = task && zeebeElement(task, 'taskHeaders');
  const form = task && zeebeElement(task, 'formDefinition');
  const headers = (list ? ownChildren(list, 'header') : []).map(
    (header) => [attributeOf(header, 'key') ?? '', attributeOf(header, 'value') ?? ''] as const,
  );
  return deepFreeze({
    headers: Object.fromEntries(headers.filter((header) => !header.includes(''))),
    formId: (form && attributeOf(form, 'formId')?.trim()) || null,
  });
}

/** A condition is evaluated for the variables that it reads, unless its filter names others. */
function filterOf(event: FlowNode, element: XmlElement | undefined): ChangeFilter {
  const definition = element && bpmnChildren(element, 'conditionalEventDefinition')[0];
  const filter = definition === undefined ? null : zeebeElement(definition, 'conditionalFilter');
  const listOf = (name: string): readonly string[] | null =>
    (filter && attributeOf(filter, name))?.match(/[^,\s]+/g) ?? null;
  const read = expressionsIn('triggers' in event ? event.triggers : []).flatMap(({ names }) => names);
  return deepFreeze({ names: [...(listOf('variableNames') ?? read)], kinds: listOf('variableEvents') });
}

/** The warning is advice, because no change to the model could remove it. */
function stoppedBranches(process: ProcessDefinition): readonly Finding[] {
  const node = [...process.nodes.values()].find(beginsBranches);
  if (node === undefined) return [];
  const message = `${shown(writtenIdOf(node.id))} begins parallel work. If an expression, a call or an uncaught error fails one branch, all branches of the instance stand still until the incident is resolved; in Camunda 8 the others go on`;
  return [
    {
      code: 'SUTRA.DIALECT.BEHAVIOUR_DIFFERS',
      severity: 'warning',
      message,
      place: node.place,
      isAdvice: true,
    },
  ];
}

function beginsBranches(node: FlowNode): boolean {
  const isAdHoc = node.kind === 'subProcess' && node.variant.kind === 'adHoc';
  const isBeside = 'isInterrupting' in node && !node.isInterrupting && !catches(node, 'compensation');
  return isFork(node) || isParallelLoop(node) || isAdHoc || isBeside || throws(node, 'compensation');
}

/** Camunda's numbers remember their scale, and ours do not. */
function lostZeros({ nodes }: ProcessDefinition): readonly Finding[] {
  return [...nodes.values()]
    .filter((node) => expressionsIn(node).some(({ tree }) => printsRounded(tree)))
    .map(({ id, place }) => {
      const message = `${shown(writtenIdOf(id))} turns a rounded number into a string, which has no trailing zeros here: string(decimal(1.5, 2)) is "1.5", and "1.50" in Camunda 8`;
      return { code: 'SUTRA.DIALECT.BEHAVIOUR_DIFFERS', severity: 'warning', message, place };
    });
}

function printsRounded(node: Expression): boolean {
  const argumentsOf = (call: Expression, name: RegExp): readonly Expression[] =>
    call.kind === 'invocation' && call.callee.kind === 'name' && name.test(call.callee.name)
      ? argumentValues(call.arguments)
      : [];
  const hasScale = (call: Expression): boolean =>
    argumentsOf(call, /^(?:decimal|round .*|floor|ceiling)$/).length > 1;
  return argumentsOf(node, /^string$/).some(hasScale) || childExpressions(node).some(printsRounded);
}
