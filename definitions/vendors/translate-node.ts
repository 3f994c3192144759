/** Translates the vendors' settings on one element of a process. */
import { attributeOf, type XmlElement } from '../data/xml/document.ts';
import { shown } from '../data/xml/shown.ts';
import { filled, writtenAttribute } from '../data/xml/source-text.ts';
import { BPMN_NAMESPACE, Q_NAMESPACE } from '../notations/bpmn/namespaces.ts';
import {
  addIndexVariable,
  dropLoopMarker,
  hasCallMapping,
  mapCall,
  mapCallBinding,
  mapInputOutput,
  mapLoop,
  translateCalled,
} from './camunda7/activities.ts';
import { mapDataObjects, setInitialValues } from './camunda7/data-object-values.ts';
import { encloseEvents } from './camunda7/event-inputs.ts';
import { allowIdleCompensation, mapTimer } from './camunda7/event-readings.ts';
import { declareError } from './camunda7/root-references.ts';
import { bindScriptTask } from './camunda7/scripts.ts';
import { mapCodeListeners } from './camunda7/task-listeners.ts';
import { bindCamundaWork, hasEventDefinition, isBound } from './camunda7/tasks.ts';
import { addValueTasks } from './camunda7/worker-values.ts';
import { warnOfDifference, type DialectContext, labelOf, textAt } from './dialect-context.ts';
import type { ElementDraft } from './element-draft.ts';
import { checkConditionFilter, mapSignal, mapTerminate, mapThrownCode } from './event-definitions.ts';
import { readConstants } from './jbpm/constants.ts';
import { bindWorkItem, checkFlowPriorities } from './jbpm/nodes.ts';
import { warnOfKnownDifferences } from './known-differences.ts';
import { addListenerTasks } from './listener-tasks.ts';
import { messageOf, registerBusinessKey, sendOnChannel, waitOnChannel } from './messages.ts';
import { becomeTask } from './task-drafts.ts';
import { bindUnbound } from './unbound-work.ts';
import { mapUserTask } from './user-tasks.ts';
import { camundaAttribute, zeebeElement } from './vendor-settings.ts';
import { mapAdHoc, mapIo, mapZeebeLoop } from './zeebe/data.ts';
import { bindZeebeWork, mapZeebeCall, mapZeebeScript } from './zeebe/nodes.ts';
import { mapTaskListeners } from './zeebe/task-listeners.ts';

/** Translates one element in place. `around` lists its ancestors, outermost first. */
type Translator = (context: DialectContext, draft: ElementDraft, around: readonly XmlElement[]) => void;

const TRANSLATORS: Readonly<Record<string, Translator>> = {
  process: mapScope,
  subProcess: mapScope,
  transaction: mapScope,
  adHocSubProcess: (context, draft) => {
    mapAdHoc(context, draft);
    mapScope(context, draft);
  },
  task: bindWorkItem,
  serviceTask: bindTask,
  sendTask: bindTask,
  businessRuleTask: bindTask,
  scriptTask: (context, draft) => {
    if (!bindZeebeWork(context, draft) && !mapZeebeScript(context, draft)) bindScriptTask(context, draft);
  },
  userTask: (context, draft, around) => {
    mapUserTask(context, draft);
    mapTaskListeners(context, draft, around);
    mapCodeListeners(context, draft, around);
  },
  receiveTask: receive,
  startEvent: beginWithKey,
  boundaryEvent: allowIdleCompensation,
  callActivity: (context, draft) => {
    translateCalled(context, draft);
    mapZeebeCall(context, draft);
    if (context.isCamunda7 || hasCallMapping(draft.base)) mapCall(context, draft);
    else mapCallBinding(context, draft);
    callAsInstance(context, draft);
  },
  intermediateThrowEvent: throwMessage,
  endEvent: throwMessage,
  messageEventDefinition: catchMessage,
  signalEventDefinition: mapSignal,
  timerEventDefinition: mapTimer,
  terminateEventDefinition: mapTerminate,
  conditionalEventDefinition: checkConditionFilter,
  errorEventDefinition: (context, draft, around) => {
    mapThrownCode(context, draft, around, 'error');
    declareError(context, draft);
    addCaught(context, draft, 'errorCodeVariable', 'errorMessageVariable');
  },
  escalationEventDefinition: (context, draft, around) => {
    mapThrownCode(context, draft, around, 'escalation');
    addCaught(context, draft, 'escalationCodeVariable', '');
  },
  dataInputAssociation: readConstants,
  multiInstanceLoopCharacteristics: (context, draft, around) => {
    mapZeebeLoop(context, draft);
    mapLoop(context, draft, around.at(-1) ?? draft.base);
  },
};

export function translateNode(
  context: DialectContext,
  draft: ElementDraft,
  around: readonly XmlElement[],
): void {
  const translate = Object.hasOwn(TRANSLATORS, draft.localName) ? TRANSLATORS[draft.localName] : undefined;
  translate?.(context, draft, around);
  addIndexVariable(context, draft);
  dropLoopMarker(context, draft);
  mapIo(context, draft);
  mapInputOutput(context, draft, around.at(-1));
  warnOfKnownDifferences(context, draft.base);
}

function mapScope(context: DialectContext, draft: ElementDraft): void {
  mapDataObjects(context, draft);
  checkFlowPriorities(context, draft);
  addListenerTasks(context, draft);
  addValueTasks(context, draft);
  encloseEvents(context, draft);
}

function callAsInstance(context: DialectContext, draft: ElementDraft): void {
  if (!context.isCamunda7 && !context.isCamunda8) return;
  const at = textAt(context, draft.base, '');
  draft.addExtension(context.make.semantics('calledInstance', at));
}

/** Binds a task to the work that a vendor's setting, BPMN's `implementation` or its message names. */
function bindTask(context: DialectContext, draft: ElementDraft): void {
  if (bindZeebeWork(context, draft) || bindCamundaWork(context, draft)) return;
  const attribute = draft.attribute('implementation');
  if (draft.localName === 'sendTask') {
    if (draft.hasQ('send')) return;
    const message = messageOf(context, draft.base);
    if (message !== null) {
      sendOnChannel(context, draft, message);
      return;
    }
  } else if (isBound(draft) && /^(?:channel|registered|decision):/.test(attribute?.value ?? '')) {
    return;
  }
  // A task that only maps data has no work. If the package allows no unbound tasks, the BPMN reader reports the task.
  if (context.unboundTasks === 'refuse' || mapsData(draft)) return;
  const at =
    attribute === null
      ? textAt(context, draft.base, '')
      : writtenAttribute(context.document, draft.base, attribute);
  const what =
    attribute === null ? 'the work that the file leaves open' : `implementation ${shown(attribute.value)}`;
  bindUnbound(context, draft, { what, at, channel: null });
}

function mapsData(draft: ElementDraft): boolean {
  return draft.bpmn('dataInputAssociation').length + draft.bpmn('dataOutputAssociation').length > 0;
}

/** In Camunda 7, a receive task without a message waits until somebody triggers it, as a user task does here. */
function receive(context: DialectContext, draft: ElementDraft): void {
  if (draft.hasQ('source')) return;
  const message = messageOf(context, draft.base);
  const isOpen = context.isCamunda7 || context.unboundTasks === 'external-task';
  if (message !== null) {
    waitOnChannel(context, draft, message, false);
  } else if (isOpen && draft.attribute('messageRef') === null && draft.attribute('instantiate') === null) {
    becomeTask(draft, 'userTask');
    const difference = `${labelOf(draft.base)} has no message, so it is listed and completed as a user task; Camunda 7 lists no task, and waits for a signal to its execution`;
    if (context.isCamunda7Proper) warnOfDifference(context, textAt(context, draft.base, ''), difference);
  }
}

/** Lets a start event of a process set initial values and register the business key. A message start registers the key elsewhere. */
function beginWithKey(context: DialectContext, draft: ElementDraft, around: readonly XmlElement[]): void {
  const scope = around.at(-1);
  const isOfProcess = scope?.localName === 'process';
  if (isOfProcess) setInitialValues(context, draft, scope);
  const isNone = !hasEventDefinition(draft) && draft.bpmn('eventDefinitionRef').length === 0;
  if (context.isCamunda7 && isOfProcess && isNone) registerBusinessKey(context, draft);
}

function throwMessage(context: DialectContext, draft: ElementDraft): void {
  const [definition, second] = draft.bpmn('messageEventDefinition');
  const isJob = zeebeElement(draft.base, 'taskDefinition') !== null;
  if ((definition === undefined && !isJob) || second !== undefined || draft.hasQ('send')) return;
  if (bindZeebeWork(context, draft) || bindCamundaWork(context, draft)) return;
  if (definition === undefined || hasSend(definition)) return;
  const message = messageOf(context, definition);
  if (message !== null) {
    sendOnChannel(context, draft, message);
    if (context.isCamunda7) {
      const text = `${labelOf(draft.base)} has no implementation and sends its message on a channel; in Camunda 7 it does nothing`;
      warnOfDifference(context, textAt(context, definition, ''), text);
    }
  } else if (
    context.unboundTasks === 'external-task' &&
    !(context.translatesScripts && attributeOf(definition, 'messageRef') === null)
  ) {
    const at = textAt(context, definition, '');
    const reference = definition.attributes.find(({ localName }) => localName === 'messageRef')?.value;
    const what =
      reference === undefined
        ? 'the message that the file does not name'
        : `the message ${shown(reference)}, which the file does not have,`;
    bindUnbound(context, draft, { what, at, channel: null });
  } else if (context.isCamunda7 && attributeOf(definition, 'messageRef') === null) {
    // Without an implementation Camunda 7 passes through the event.
    const text = `${labelOf(draft.base)} has neither a message nor an implementation, and sends nothing`;
    context.report.warning('SUTRA.DIALECT.NOTHING_SENT', draft.base, text);
    draft.dropChildren((child) => child === definition);
  }
}

function hasSend(definition: XmlElement): boolean {
  return definition.children.some(
    ({ namespace, localName, children }) =>
      namespace === BPMN_NAMESPACE &&
      localName === 'extensionElements' &&
      children.some((child) => child.namespace === Q_NAMESPACE && child.localName === 'send'),
  );
}

function catchMessage(context: DialectContext, draft: ElementDraft, around: readonly XmlElement[]): void {
  const [scope, parent] = around.slice(-2);
  if (
    scope === undefined ||
    parent === undefined ||
    !/^(?:start|intermediateCatch|boundary)Event$/.test(parent.localName) ||
    draft.hasQ('source')
  ) {
    return;
  }
  const isOnEvent = parent.children.some(
    ({ namespace, localName, children }) =>
      namespace === BPMN_NAMESPACE &&
      localName === 'extensionElements' &&
      children.some((child) => child.namespace === Q_NAMESPACE),
  );
  const message = messageOf(context, draft.base);
  if (!isOnEvent && message !== null) {
    const isStart = parent.localName === 'startEvent' && scope.localName === 'process';
    waitOnChannel(context, draft, message, isStart);
  }
}

function addCaught(context: DialectContext, draft: ElementDraft, code: string, message: string): void {
  const codeVariable = filled(camundaAttribute(context, draft.base, code));
  const messageVariable = message === '' ? null : filled(camundaAttribute(context, draft.base, message));
  if (codeVariable === null && messageVariable === null) return;
  draft.addExtension(
    context.make.q('caught', textAt(context, draft.base, labelOf(draft.base)), {
      code: codeVariable,
      message: messageVariable,
    }),
  );
}
