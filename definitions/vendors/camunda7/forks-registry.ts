/**
 * Lists the extensions that Activiti and Flowable add to Camunda 7's schema.
 *
 * Source: BpmnXMLConstants and the XML converters of both projects.
 */
import { type ExtensionRow, refusedUnless, rows } from '../registry.ts';

const EVENT_REGISTRY = "Flowable's event registry is not available: use a message event";
const VARIABLE = 'the variable would not be set as the model says: remove the attribute, or use a mapping';

export const forkRows: readonly ExtensionRow[] = [
  ...rows(
    'attribute',
    'mapped',
    'signal',
    'scope',
    '`processInstance`: only the process that throws the signal receives it',
  ),
  ...rows('attribute', 'mapped', 'terminateEventDefinition', 'terminateAll', 'ends the whole instance'),
  ...rows(
    'attribute',
    'mapped',
    'callActivity',
    ['inheritVariables', 'inheritBusinessKey', 'businessKey'],
    'what the called process begins with',
  ),
  ...rows(
    'attribute',
    'mapped',
    'multiInstanceLoopCharacteristics',
    'elementIndexVariable',
    'a variable of each instance with its index, from 0',
  ),
  ...rows(
    'element',
    'mapped',
    'dataObject',
    'value',
    'the initial value: a string, int, long, double or boolean',
  ),
  ...refusedUnless(
    ['false'],
    'terminateEventDefinition',
    'terminateMultiInstance',
    'give the loop a completion condition',
  ),
  ...refusedUnless(['false'], '*', 'triggerable', 'put a receive task after the task'),
  ...refusedUnless([], '*', 'skipExpression', 'skip the element with a gateway'),
  ...refusedUnless(
    ['false'],
    '*',
    ['useLocalScopeForResultVariable', 'useLocalScopeForOutParameters'],
    'declare the variable on the sub-process, as a `property`',
  ),
  ...refusedUnless(
    ['false'],
    '*',
    ['storeResultVariableAsTransient', 'transient', 'errorVariableTransient', 'errorVariableLocalScope'],
    'declare the variable with `q:variable`',
  ),
  ...refusedUnless(
    [],
    '*',
    [
      'taskIdVariableName',
      'activeTaskIdVariableName',
      'taskCompleterVariableName',
      'idVariableName',
      'errorVariableName',
      'targetExpression',
    ],
    VARIABLE,
  ),
  ...refusedUnless(
    ['false'],
    'scriptTask',
    'doNotIncludeVariables',
    'a script sees all variables: remove the attribute',
  ),
  ...refusedUnless([], '*', 'messageExpression', 'name the message with `messageRef`'),
  ...refusedUnless([], '*', 'signalExpression', 'write the expression as the name of a `bpmn:signal`'),
  ...refusedUnless(
    [],
    '*',
    'correlationKey',
    'a message finds its instance by the business key, or by a `q:alias`',
  ),
  ...refusedUnless([], '*', 'endDate', 'give the cycle a number of repetitions'),
  ...refusedUnless(
    [],
    ['timerEventDefinition', 'timeDate', 'timeCycle', 'timeDuration'],
    'businessCalendarName',
    'business calendars are code of another engine: compute the time in a task',
  ),
  ...refusedUnless([], 'serviceTask', ['caseDefinitionKey', 'caseInstanceName'], 'cases are not executed'),
  ...rows(
    'element',
    'refused',
    '*',
    [
      'eventType',
      'triggerEventType',
      'channelKey',
      'systemChannel',
      'sendSynchronously',
      'startEventCorrelationConfiguration',
      'eventCorrelationParameter',
      'triggerEventCorrelationParameter',
      'eventInParameter',
      'eventOutParameter',
    ],
    EVENT_REGISTRY,
  ),
  ...rows('element', 'refused', '*', 'variableListenerEventDefinition', 'use a conditional event'),
  ...rows('element', 'refused', '*', 'variableAggregation', 'collect the results with `q:loop`'),
  ...rows(
    'element',
    'refused',
    'multiInstanceLoopCharacteristics',
    'collection',
    'name the list in the attribute `collection`',
  ),
  ...rows('element', 'refused', '*', 'mapException', 'let the worker throw the BPMN error'),
  ...rows(
    'element',
    'code',
    'serviceTask',
    ['httpRequestHandler', 'httpResponseHandler'],
    'part of the task of the type `http`',
  ),
  ...rows(
    'attribute',
    'accepted',
    '*',
    ['noWaitStatesAsyncLeave', 'asyncLeaveExclusive', 'completeAsync', 'isEagerExecutionFetching'],
    'changes only how that engine schedules its own work',
  ),
  ...rows(
    'attribute',
    'accepted',
    'callActivity',
    'fallbackToDefaultTenant',
    'a call finds the process of its package, else the active one of the tenant',
  ),
  ...rows(
    'attribute',
    'data',
    ['callActivity', 'serviceTask'],
    ['processInstanceName', 'extensionId'],
    'for people and tools',
  ),
  ...rows('attribute', 'data', 'customResource', 'name', 'for people and tools'),
  ...rows('element', 'data', '*', 'localization', 'for people and tools'),
];
