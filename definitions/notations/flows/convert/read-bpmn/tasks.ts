/** Converts BPMN tasks and call activities to steps. */
import { attributeOf, type XmlElement } from '../../../../data/xml/document.ts';
import { shown } from '../../../../data/xml/shown.ts';
import { filled, part, trimmed, type Written } from '../../../../data/xml/source-text.ts';
import { isSettingExpression, settingProblem } from '../../../../model/user-task.ts';
import type { NodeDraft } from '../../../bpmn/graph.ts';
import { BPMN_NAMESPACE } from '../../../bpmn/namespaces.ts';
import { bpmnChildren, label, qChild, qChildren, withoutPrefix } from '../../../bpmn/read/context.ts';
import { DECISION_PREFIX } from '../../../bpmn/read/decision.ts';
import { TEMPLATE_NAME } from '../../../templates/template-directory.ts';
import { type Pair, type Step, USER_TASK_KEYS } from '../../flow.ts';
import {
  readFlowAliases,
  readFlowMessage,
  readFlowReply,
  readFlowRetry,
  readFlowSource,
  readHeaders,
  readOutput,
  readParams,
  readThrows,
  SUPPORTED_ATTRIBUTES,
} from './q.ts';
import { attribute, type BpmnSource, checkSupported, childText, headOf, refuse, required } from './source.ts';

const CHANNEL_PREFIX = 'channel:';
const REGISTERED_PREFIX = 'registered:';
const DATA: ReadonlySet<string> = new Set([
  'dataObject',
  'dataObjectReference',
  'dataStoreReference',
  'dataInput',
  'dataOutput',
  'property',
]);

export function readServiceTask(source: BpmnSource, draft: NodeDraft): Step | null {
  const { element } = draft;
  const implementation = attribute(source, element, 'implementation');
  const { text } = implementation ?? { text: '' };
  if (implementation !== null && TEMPLATE_NAME.test(text)) return readRender(source, draft, implementation);
  if (text.startsWith('coverage:'))
    return refuse(
      source,
      element,
      `${label(element)} reports on routes, which flows do not have; take it out first`,
    );
  if (implementation === null || !/^(?:channel|registered):/.test(text)) return readSet(source, draft);
  if (text.startsWith(`${CHANNEL_PREFIX}${REGISTERED_PREFIX}`)) {
    return refuse(
      source,
      element,
      `the channel of ${label(element)} begins with "registered:", which in a flow is a function; rename the channel`,
    );
  }
  const { param, output, header, timeout, retry, alias, answer, throw: thrown } = SUPPORTED_ATTRIBUTES;
  const q = {
    param,
    output,
    header,
    timeout,
    retry,
    alias,
    source: answer,
    throw: thrown,
    noInput: [],
    noOutput: [],
  };
  if (!checkSupported(source, element, { q })) return null;
  const [own] = qChildren(element, 'timeout');
  const [policy] = qChildren(element, 'retry');
  const [response] = qChildren(element, 'source');
  return {
    ...headOf(source, draft),
    verb: 'call',
    target: text.startsWith(CHANNEL_PREFIX) ? part(implementation, CHANNEL_PREFIX.length) : implementation,
    input: readParams(source, element),
    ...(qChild(element, 'noInput') !== null && { hasNoInput: true }),
    output: readOutput(source, qChild(element, 'output')),
    ...mergeOf(element),
    headers: readHeaders(source, element),
    timeout: own === undefined ? null : attribute(source, own, 'duration'),
    retry: policy === undefined ? null : readFlowRetry(source, policy),
    aliases: readFlowAliases(source, element),
    response: response === undefined ? null : readFlowSource(source, response),
    throws: readThrows(source, element),
  };
}

/** BPMN merges a result that has no output. A step has to ask for that. */
function mergeOf(element: XmlElement): { readonly isMerged?: true } {
  const hasRule = qChild(element, 'output') !== null || qChild(element, 'noOutput') !== null;
  return hasRule ? {} : { isMerged: true };
}

function readRender(source: BpmnSource, draft: NodeDraft, template: Written): Step | null {
  const { element } = draft;
  if (
    !checkSupported(source, element, {
      q: {
        param: SUPPORTED_ATTRIBUTES.param,
        output: SUPPORTED_ATTRIBUTES.output,
        reply: SUPPORTED_ATTRIBUTES.reply,
        send: SUPPORTED_ATTRIBUTES.send,
      },
    })
  )
    return null;
  const [reply, send] = [qChild(element, 'reply'), qChild(element, 'send')];
  return {
    ...headOf(source, draft),
    verb: 'render',
    template,
    input: readParams(source, element),
    output: readOutput(source, qChild(element, 'output')),
    reply: reply && readFlowReply(source, reply),
    message: send && readFlowMessage(source, send),
  };
}

/** Converts a task without an implementation to a `set` step, from its data output associations. */
function readSet(source: BpmnSource, draft: NodeDraft): Step | null {
  const { element } = draft;
  if (!checkSupported(source, element, { children: ['dataOutputAssociation'] })) return null;
  const associations = bpmnChildren(element, 'dataOutputAssociation');
  const assignments: Pair[] = [];
  for (const association of associations) {
    const isPlain = association.children.every(
      ({ namespace, localName }) => namespace !== BPMN_NAMESPACE || localName === 'assignment',
    );
    if (!isPlain) {
      return refuse(
        source,
        association,
        `a data association of ${label(element)} has a source, a target or a transformation; write it as an assignment with from and to`,
      );
    }
    for (const assignment of bpmnChildren(association, 'assignment')) {
      const to = childText(source, assignment, 'to');
      const value = childText(source, assignment, 'from');
      if (to !== null && value !== null) assignments.push({ name: trimmed(to), value });
    }
  }
  return checkTargets(source, element, assignments)
    ? { ...headOf(source, draft), verb: 'set', assignments }
    : null;
}

/** Checks that the assignments can be the keys of a YAML mapping: each target is a variable, and is set only once. */
function checkTargets(source: BpmnSource, element: XmlElement, assignments: readonly Pair[]): boolean {
  const data = dataIdsIn(source.context.document.root);
  const seen = new Set<string>();
  for (const { name } of assignments) {
    if (seen.has(name.text)) {
      refuse(source, element, `${label(element)} sets ${shown(name.text)} twice; use a task for each`);
      return false;
    }
    if (data.has(name.text)) {
      refuse(
        source,
        element,
        `${label(element)} sets the data object ${shown(name.text)}; write the variable itself`,
      );
      return false;
    }
    seen.add(name.text);
  }
  return true;
}

/** The key is the root of a file, so that each file is searched once. */
const knownDataIds = new WeakMap<XmlElement, ReadonlySet<string>>();

function dataIdsIn(root: XmlElement): ReadonlySet<string> {
  const known = knownDataIds.get(root);
  if (known !== undefined) return known;
  const ids = new Set<string>();
  const visit = (element: XmlElement): void => {
    const id = DATA.has(element.localName) ? attributeOf(element, 'id') : null;
    if (id !== null) ids.add(id);
    element.children.forEach(visit);
  };
  visit(root);
  knownDataIds.set(root, ids);
  return ids;
}

export function readBusinessRuleTask(source: BpmnSource, draft: NodeDraft): Step | null {
  const { element } = draft;
  const implementation = attribute(source, element, 'implementation');
  if (implementation?.text.startsWith(DECISION_PREFIX) !== true) {
    return refuse(
      source,
      element,
      `${label(element)} asks no decision of the package; make it a service task`,
    );
  }
  const decision = trimmed(part(implementation, DECISION_PREFIX.length));
  // Every decision task of Camunda has a q:call. One that names a version or computes the id cannot be approximated.
  const call = decision.text.startsWith('=') ? {} : { call: ['binding', 'result'] };
  if (
    !checkSupported(source, element, {
      q: { param: SUPPORTED_ATTRIBUTES.param, output: SUPPORTED_ATTRIBUTES.output, noOutput: [], ...call },
    })
  )
    return null;
  if (qChild(element, 'call') !== null) {
    const message = `the binding and result form of ${label(element)} are not kept: a flow takes the plain value of a decision in its own package`;
    source.findings.warning('SUTRA.FLOWS.CONVERSION_NOTE', element, message);
  }
  return {
    ...headOf(source, draft),
    verb: 'decide',
    decision,
    ...mergeOf(element),
    input: readParams(source, element),
    output: readOutput(source, qChild(element, 'output')),
  };
}

export function readUserTask(source: BpmnSource, draft: NodeDraft): Step | null {
  const attributes = Object.keys(USER_TASK_KEYS);
  const q = { userTask: attributes, output: ['variable'] };
  if (!checkSupported(source, draft.element, { q, children: ['rendering'] })) return null;
  const details = qChild(draft.element, 'userTask');
  const settings = attributes.map((name) => [name, details && attribute(source, details, name)] as const);
  const values = Object.fromEntries(settings);
  const description = values['description'] ?? descriptionOf(source, draft.element);
  const output = readOutput(source, qChild(draft.element, 'output'));
  return { ...headOf(source, draft), verb: 'user-task', settings: { ...values, description }, output };
}

/** A user task shows its documentation, so the flow keeps it if a description can say it. */
function descriptionOf(source: BpmnSource, task: XmlElement): Written | null {
  const written = filled(childText(source, task, 'documentation'));
  if (written === null || isSettingExpression(written.text)) return null;
  return settingProblem('description', written.text) === null ? trimmed(written) : null;
}

export function readCallActivity(source: BpmnSource, draft: NodeDraft): Step | null {
  const { element } = draft;
  if (
    !checkSupported(source, element, {
      q: { param: SUPPORTED_ATTRIBUTES.param, output: SUPPORTED_ATTRIBUTES.output, noOutput: [] },
    })
  )
    return null;
  const outputs = qChildren(element, 'output');
  const whole = outputs.find((output) => attributeOf(output, 'result') === 'true');
  if (whole !== undefined && outputs.length > 1)
    return refuse(
      source,
      element,
      `${label(element)} takes the result and has other outputs, and a step can have only one of the two`,
    );
  const mappings = whole === undefined ? outputs : [];
  if (mappings.some((output) => attributeOf(output, 'expression') === null)) {
    return refuse(
      source,
      element,
      `q:output of ${label(element)} takes all variables of the called process; give it an expression`,
    );
  }
  const called = required(source, element, 'calledElement');
  const isExpression = called.text.trimStart().startsWith('=');
  return {
    ...headOf(source, draft),
    verb: 'flow',
    process: isExpression ? trimmed(called) : { ...called, text: withoutPrefix(called.text) },
    input: readParams(source, element),
    ...mergeOf(element),
    ...(whole && { resultVariable: required(source, whole, 'variable') }),
    output: mappings.map((output) => ({
      name: required(source, output, 'variable'),
      value: required(source, output, 'expression'),
    })),
  };
}

const REMEDIES: Readonly<Record<string, string>> = {
  scriptTask:
    'flows have no script tasks: use a service task without an implementation, whose dataOutputAssociation has an assignment',
  sendTask: 'use an intermediate throw event with a message',
  receiveTask: 'use an intermediate catch event with a message',
  task: 'flows have no tasks that do nothing: remove it, or give it something to do',
  manualTask: 'flows have no tasks that do nothing: remove it, or give it something to do',
  inclusiveGateway:
    'a flow takes one way or all: use exclusive gateways inside the branches of a parallel one',
  complexGateway: 'a flow waits for one way or for all: use an exclusive or a parallel gateway',
  transaction: 'flows have no transactions: use a sub-process, and throw compensation',
  adHocSubProcess: 'flows have no ad hoc sub-processes: draw in which order its activities run',
};

/** Reports an element of a kind that no step can express. */
export function refuseKind(source: BpmnSource, { element }: NodeDraft): null {
  const remedy = REMEDIES[element.localName] ?? 'remove it';
  return refuse(source, element, `${label(element)} cannot be said in a flow; ${remedy}`);
}
