/** Reads BPMN tasks into the model. */
import type { XmlAttribute, XmlElement } from '../../../data/xml/document.ts';
import { attributeOf, findAttribute } from '../../../data/xml/document.ts';
import { shown } from '../../../data/xml/shown.ts';
import type {
  ActivityBase,
  Implementation,
  PassThroughTask,
  ReceiveTask,
  ScriptTask,
  SendTask,
  ServiceTask,
  UserTask,
} from '../../../model/model.ts';
import { TASK_LISTENER_EVENTS } from '../../../model/user-task.ts';
import { TEMPLATE_NAME } from '../../templates/template-directory.ts';
import { isFeelLanguage } from '../expressions.ts';
import type { NodeDraft } from '../graph.ts';
import { otherEngineHint } from '../other-engines.ts';
import { channelNameProblem } from '../q-values.ts';
import { allSemanticsOf, readJob, semanticsOf } from '../vendor-semantics.ts';
import { booleanOf, bpmnChildren, label, qChildren, type ReadContext, resolveRoot } from './context.ts';
import { readCoverageTask } from './coverage.ts';
import { DECISION_FILE, DECISION_PREFIX, readDecision } from './decision.ts';
import {
  hasNoInput,
  hasNoOutput,
  readAliases,
  readHeaders,
  readOutputVariable,
  readParams,
  readReply,
  readSource,
  readThrows,
  readTimeoutMs,
  rejectQ,
  requireSend,
  requireSource,
} from './q.ts';
import { readTemplateScript, readTemplateTask } from './rendering.ts';
import { readRetry } from './retry.ts';
import { readUserTaskDetails } from './user-task.ts';

/** Reads a service task or a business rule task. They have the same implementations, except that only the latter has decisions. */
export function readServiceTask(
  context: ReadContext,
  draft: NodeDraft,
  base: ActivityBase,
): ServiceTask | null {
  const { element } = draft;
  const named = attributeOf(element, 'implementation') ?? '';
  if (element.localName === 'serviceTask' && TEMPLATE_NAME.test(named)) {
    rejectQ(context, element, ['noOutput'], 'a template always writes its text');
    rejectQ(context, element, ['noInput'], 'a template sees all variables');
    return readTemplateTask(context, element, base, named);
  }
  if (element.localName === 'serviceTask') rejectQ(context, element, ['send'], 'it renders no template');
  // An assignment that is not among the mappings has an error of its own, unless it belongs to a loop.
  const hasAssignment =
    base.loop?.kind !== 'multiInstance' &&
    element.children.some(({ children }) => children.some(({ localName }) => localName === 'assignment'));
  const hasMappings = base.data.inputs.length + base.data.outputs.length > 0 || hasAssignment;
  const implementation = readImplementation(context, element, hasMappings);
  if (implementation?.kind === 'registered') {
    const reason = 'a registered function has no channel';
    rejectQ(context, element, ['source', 'alias', 'header'], reason);
  } else if (implementation?.kind === 'data') {
    const reason = 'a task without an implementation calls nothing';
    rejectQ(
      context,
      element,
      ['source', 'alias', 'header', 'timeout', 'retry', 'throw', 'param', 'noInput', 'output'],
      reason,
    );
  }
  if (
    element.localName === 'businessRuleTask' &&
    implementation !== null &&
    implementation.kind !== 'decision'
  ) {
    rejectQ(context, element, ['call'], 'only a decision has versions');
  }
  const task = {
    params: readParams(context, element),
    ...(hasNoInput(context, element) && { hasNoInput: true }),
    outputVariable: readOutputVariable(element),
    ...(hasNoOutput(context, element) && { dropsAnswer: true }),
    headers: readHeaders(context, qChildren(element, 'header')),
    contentType: null,
    responseSource: readSource(context, element),
    aliases: readAliases(context, element),
    timeoutMs: readTimeoutMs(element),
    ...readRetry(context, element),
    throws: readThrows(context, element),
    reply: readReply(context, element),
    ...readJob(context, element),
  };
  const kind = draft.kind === 'businessRuleTask' ? 'businessRuleTask' : 'serviceTask';
  return implementation === null ? null : { ...base, kind, implementation, ...task };
}

/** These values of `implementation`, which include the schema's defaults, name no implementation. */
const UNSPECIFIED = new Set(['', '##unspecified', '##WebService']);
/** Other engines name a task's work with these attributes. */
const SETTINGS = [
  'topic',
  'class',
  'expression',
  'delegateExpression',
  'type',
  'decisionRef',
  'ruleFlowGroup',
];
/** Names of decision languages, and what other engines write before the name of a decision. */
const OTHER_DECISION = /^(?:https?:\/\/www\.omg\.org\/spec\/DMN\b|(?:decision|dmn|rules?):)/i;
const USE = 'use "channel:<name>" or "registered:<name>"';
/** The advice for a business rule task ends with this further choice. */
const USE_DECISION = ', or "decision:<id or name>"';

function readImplementation(
  context: ReadContext,
  element: XmlElement,
  hasMappings: boolean,
): Implementation | null {
  const { report } = context;
  const jobType = semanticsOf(element, 'jobType');
  const channel = jobType === null ? null : attributeOf(jobType, 'channel');
  if (channel !== null) return { kind: 'channel', channel };
  const attribute = findAttribute(element, 'implementation');
  if (attribute === null || UNSPECIFIED.has(attribute.value)) {
    if (hasMappings) {
      return { kind: 'data' };
    }
    const hint = otherEngineHint(element, SETTINGS, ['taskDefinition', 'connector', 'calledDecision']);
    const or = element.localName === 'businessRuleTask' ? USE_DECISION : '';
    const message = `${label(element)} has no implementation${hint}; set implementation="channel:<name>" or "registered:<name>"${or}, or add data associations`;
    report.error('SUTRA.BPMN.IMPLEMENTATION_MISSING', element, message);
    return null;
  }
  if (
    element.localName === 'businessRuleTask' &&
    (attribute.value.startsWith(DECISION_PREFIX) || DECISION_FILE.test(attribute.value))
  ) {
    return readDecision(context, element, attribute);
  }
  const coverage = readCoverageTask(context, element, attribute.value);
  if (coverage !== null) return coverage;
  const [, kind, name = ''] = /^(channel|registered):(.*)$/s.exec(attribute.value) ?? [];
  if (kind === undefined) {
    const message = `the implementation ${shown(attribute.value)} of ${label(element)} ${remedyOf(element, attribute)}`;
    report.attributeError('SUTRA.BPMN.IMPLEMENTATION_UNSUPPORTED', element, attribute, message);
    return null;
  }
  const problem = channelNameProblem(name);
  if (problem !== null) {
    const message = `the name ${shown(name)} after "${kind}:" ${problem}`;
    report.attributeError('SUTRA.BPMN.VALUE_INVALID', element, attribute, message);
  }
  return kind === 'channel' ? { kind, channel: name } : { kind: 'registered', name };
}

/** Explains why an implementation cannot be executed, and says what to write instead. */
function remedyOf({ localName }: XmlElement, { value }: XmlAttribute): string {
  if (value.endsWith('.srl'))
    return 'is in the rule language of the original format, which is not supported; write the rules in DMN';
  if (localName === 'businessRuleTask') {
    return OTHER_DECISION.test(value)
      ? 'names no decision: write "decision:<id or name>"'
      : `is not executed; ${USE}${USE_DECISION}`;
  }
  return OTHER_DECISION.test(value)
    ? `is a decision; make it a business rule task with "decision:<id or name>", or ${USE}`
    : `is not executed; ${USE}`;
}

export function readSendTask(context: ReadContext, draft: NodeDraft, base: ActivityBase): SendTask | null {
  const { element } = draft;
  checkNoCall(context, element);
  resolveRoot(context, element, 'messageRef', 'message');
  const send = requireSend(context, element);
  const reply = readReply(context, element);
  return send === null ? null : { ...base, kind: 'sendTask', send, reply };
}

export function readReceiveTask(
  context: ReadContext,
  draft: NodeDraft,
  base: ActivityBase,
): ReceiveTask | null {
  const { element } = draft;
  checkNoCall(context, element);
  resolveRoot(context, element, 'messageRef', 'message');
  const source = requireSource(context, element);
  const aliases = readAliases(context, element);
  const reply = readReply(context, element);
  const instantiates = booleanOf(context, element, 'instantiate', false);
  return source === null ? null : { ...base, kind: 'receiveTask', instantiates, source, aliases, reply };
}

export function readUserTask(context: ReadContext, draft: NodeDraft, base: ActivityBase): UserTask {
  const { element } = draft;
  checkNoCall(context, element);
  const source = readSource(context, element);
  if (source === null) {
    rejectQ(context, element, ['alias'], 'no message completes it; add q:source');
  }
  const { details } = readUserTaskDetails(context, element);
  const isFormComputed = details?.settings.some(
    ([name, value]) => name === 'formKey' && typeof value !== 'string',
  );
  const writesOnlyFields =
    !context.rules.isOfOtherEngine && details?.output === undefined && isFormComputed !== true;
  return {
    ...base,
    kind: 'userTask',
    ...(details && { details }),
    ...(writesOnlyFields && { writesOnlyFields }),
    ...readTaskListeners(context, draft, base),
    source,
    aliases: source === null ? [] : readAliases(context, element),
    reply: readReply(context, element),
  };
}

function readTaskListeners(
  context: ReadContext,
  draft: NodeDraft,
  base: ActivityBase,
): Pick<UserTask, 'listeners'> {
  const listeners = allSemanticsOf(draft.element, 'taskListener').flatMap((listener) => {
    const event = TASK_LISTENER_EVENTS.find((each) => each === attributeOf(listener, 'event'));
    const [element] = listener.children;
    const job = element === undefined ? null : readServiceTask(context, { ...draft, element }, base);
    return event === undefined || job === null ? [] : [{ event, job }];
  });
  return listeners.length === 0 ? {} : { listeners };
}

export function readScriptTask(
  context: ReadContext,
  draft: NodeDraft,
  base: ActivityBase,
): ScriptTask | ServiceTask | null {
  const { element } = draft;
  const { report } = context;
  checkNoCall(context, element);
  const file = bpmnChildren(element, 'script')
    .map(({ text }) => text.trim())
    .join(' ');
  if (TEMPLATE_NAME.test(file)) return readTemplateScript(context, element, base, file);
  const outputVariable = readOutputVariable(element);
  const reply = readReply(context, element);
  const format = findAttribute(element, 'scriptFormat');
  if (format !== null && !isFeelLanguage(format.value)) {
    const message = `scriptFormat ${shown(format.value)} of ${label(element)} is not executed; write the script in FEEL`;
    report.attributeError('SUTRA.BPMN.EXPRESSION_LANGUAGE_UNSUPPORTED', element, format, message);
    return null;
  }
  const scripts = bpmnChildren(element, 'script');
  const [scriptElement, second] = scripts;
  if (second !== undefined) {
    report.error('SUTRA.BPMN.ELEMENT_REPEATED', second, `${label(element)} has several scripts; join them`);
  }
  if (scriptElement === undefined || scriptElement.text.trim() === '') {
    report.error('SUTRA.BPMN.SCRIPT_MISSING', element, `${label(element)} has no script; write one in FEEL`);
    return null;
  }
  const script = context.expressions.text(scriptElement);
  return script === null ? null : { ...base, kind: 'scriptTask', script, outputVariable, reply };
}

export function readPassThroughTask(
  context: ReadContext,
  draft: NodeDraft,
  base: ActivityBase,
): PassThroughTask {
  const { element } = draft;
  return {
    ...base,
    kind: draft.kind === 'manualTask' ? 'manualTask' : 'task',
    reply: readReply(context, element),
  };
}

/** Reports a call as the `implementation` of a task that makes none, because the author would wait for it in vain. */
function checkNoCall(context: ReadContext, element: XmlElement): void {
  const attribute = findAttribute(element, 'implementation');
  if (attribute !== null && /^(?:channel|registered|decision):/.test(attribute.value)) {
    const kind = attribute.value.startsWith(DECISION_PREFIX) ? 'business rule' : 'service';
    const message = `${label(element)} calls nothing; use a ${kind} task for implementation ${shown(attribute.value)}`;
    context.report.attributeError('SUTRA.BPMN.IMPLEMENTATION_UNSUPPORTED', element, attribute, message);
  }
}
