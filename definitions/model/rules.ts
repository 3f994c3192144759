/**
 * The rules by which a process runs where engines differ. The compiler gives each process one record of them,
 * and the core asks that record by name. So this table alone says which engine has a rule.
 *
 * A rule is off unless its row turns it on. `docs/reference/rules.md` is generated from the rows.
 */
import { getOrAdd } from '../../base/get-or-add.ts';
import type { Decision } from '../dmn/decisions.ts';

/**
 * The engine whose rules a file expects. Our own files expect none, and no rule is jBPM's.
 * `camunda7` includes Operaton, and `flowable` includes Activiti. A `mixed` file has the marks of one of those beside those of
 * Camunda 8 or jBPM, and is a `camunda8` file too if it has that engine's.
 */
export type RuleDialect = 'camunda7' | 'flowable' | 'mixed' | 'camunda8' | 'jbpm';

export interface DialectRule {
  readonly in: readonly RuleDialect[];
  readonly does: string;
  /** The class or the page of the manual from which the rule was taken. */
  readonly source?: string;
}

const CAMUNDA7_AND_FORKS = ['camunda7', 'flowable', 'mixed'] as const;

export const dialectRules = {
  runsDepthFirst: {
    in: ['camunda7', 'flowable'],
    does: 'Each branch, parallel iteration or catcher of a signal runs to its next wait before another begins. `asyncBefore` and `asyncAfter` let the others go first.',
    source: 'CommandInvocationContext',
  },
  // This rule and the next need the agenda of `runsDepthFirst`.
  waitsForInlineCode: {
    in: ['camunda7', 'flowable'],
    does: 'While a worker runs a class, bean, script, listener or connector, the rest of the instance stands still, unless that task has `asyncBefore`. Completions, messages and signals take effect afterwards, in order. If their element is interrupted before that, their variables are still written, and a completed task can be compensated. Timers, BPMN errors and operators’ changes take effect at once.',
  },
  finishesInterruptedElements: {
    in: ['camunda7'],
    does: 'An interrupted element runs its end listeners, and writes the outputs that can be computed. `DELETE process-instance` hands out the end listeners without waiting for them. Other cancellations and moves run none.',
    source: 'PvmAtomicOperationDeleteCascade',
  },
  choosesFlowsBeforeOutputs: {
    in: ['camunda7'],
    does: 'An element chooses its outgoing flows after its work, and before its end listeners and output mappings.',
  },
  joinsCountTokens: {
    in: ['camunda7'],
    does: 'A join counts tokens, whichever flows they came over. An inclusive join does not wait for a boundary event that has not occurred.',
    source: 'ParallelGatewayActivityBehavior, InclusiveGatewayActivityBehavior',
  },
  hasConditionsOnlyAtGateways: {
    in: ['camunda8'],
    does: 'An activity or event takes all its outgoing flows, whatever their conditions.',
    source: 'BpmnStateTransitionBehavior',
  },
  hasStrictConditions: {
    in: [...CAMUNDA7_AND_FORKS, 'camunda8'],
    does: 'The condition of a flow, or a completion condition, fails the instance if it gives null.',
    source: 'UelExpressionCondition (7), ExpressionProcessor (8)',
  },

  checksConditionsAtEachChange: {
    in: ['camunda7'],
    does: 'A conditional event is evaluated when its element begins and whenever a variable changes, which includes each start variable. It fires each time that the condition holds.',
    source: 'the manual, "Conditional Events"',
  },
  checksConditionsAtEachUpdate: {
    in: ['camunda8'],
    does: 'A conditional event is evaluated when it begins to wait, and once for each request or flow node that gives its variables new values. It fires each time that the condition holds. A condition that cannot be evaluated is false.',
    source: 'BpmnConditionalBehavior',
  },
  boundariesSeeInputs: {
    in: ['camunda8'],
    does: 'The time, the name and the condition of a boundary event see the inputs of its activity, unless that loops. So it waits only once they are mapped. Its correlation key does not see them.',
    source: 'CatchEventBehavior',
  },
  listensUntilScopeEnds: {
    in: ['camunda7', 'camunda8'],
    does: 'An event sub-process can still start while only other event sub-processes run in its scope.',
  },
  listensAfterStartEvent: {
    in: ['camunda8'],
    does: 'Event sub-processes begin to wait when the start event of their scope has mapped its outputs, which their correlation keys can read.',
    source: 'StartEventProcessor',
  },
  requiresCorrelationKeys: {
    in: ['camunda8'],
    does: 'A wait for a message fails the instance if its correlation key is null.',
  },
  catchesFromSiblings: {
    in: ['camunda7', 'camunda8'],
    does: 'An event sub-process catches the errors and escalations of its siblings, and the errors of processes that it calls.',
  },
  catchesUntilInterrupted: {
    in: ['camunda8'],
    does: 'A boundary event that names a code wins over an event sub-process inside that catches all codes. Only a caller catches what an interrupting event sub-process throws, except that an escalation also reaches the boundary events of the interrupted sub-process.',
    source: 'CatchEventAnalyzer',
  },
  uncaughtErrorsEndPaths: {
    in: ['camunda7'],
    does: 'An uncaught error of an end event, an execution listener or a task’s code ends its path, without an incident.',
    source: 'the manual, "Unhandled BPMN Error"',
  },
  uncaughtWorkerErrorsEndPaths: {
    in: ['camunda7'],
    does: 'An uncaught error of an external task ends its path too.',
  },
  omitsDefaultErrorMessage: {
    in: ['camunda7'],
    does: 'The error of an end event has no message, unless the model gives one.',
  },
  errorsCarryCallResults: {
    in: ['camunda7'],
    does: '`camunda:out` also applies when an error or escalation leaves a call.',
  },
  errorVariablesGoToCatcher: {
    in: ['camunda8'],
    does: 'The variables of a worker’s BPMN error are the payload of the event that catches it.',
  },
  errorVariablesNeedMappings: {
    in: ['camunda8'],
    does: 'Those variables leave a boundary event only through its output mappings. They are dropped if nothing catches the error.',
    source: 'BpmnVariableMappingBehavior, JobThrowErrorProcessor',
  },

  storesJson: {
    in: ['camunda8'],
    does: 'The result of a mapping, script, decision or loop is stored as JSON. So a date, time or duration is text, a date and time has an offset in place of its zone, and a fraction has the digits of a double.',
    source: 'FeelToMessagePackTransformer',
  },
  checksResultTypes: {
    in: ['camunda8'],
    does: 'A correlation key that is a boolean fails the instance. So does a computed assignee or form that is no string, candidates that are no list of strings, a due date without a time, a priority outside 0 to 100, and a decision that aggregates anything but numbers. A key loses its fraction.',
    source: 'ExpressionProcessor, BpmnUserTaskBehavior, DecisionTableEvaluator',
  },
  mapsOnlyVariables: {
    in: ['camunda8'],
    does: 'In mappings and completion conditions, `payload`, `header` and `event` are ordinary variables.',
  },
  hasIndependentInputs: {
    in: ['camunda7'],
    does: 'The input mappings of an element do not see one another.',
  },
  mapsAllOrNothing: {
    in: ['camunda8'],
    does: 'Mappings run in order, each sees the results of those before it, and nothing is written unless all succeed. An input with a nested target has only the mapped properties, and such an output keeps the others.',
    source: 'BpmnVariableMappingBehavior',
  },
  eventsKeepPayload: {
    in: ['camunda8'],
    does: 'Only the mapped values leave an event that has output mappings.',
  },
  mapsEventSubProcessInputs: {
    in: ['camunda8'],
    does: 'The input mappings of an event sub-process set variables of its own scope.',
  },
  mapsInputsBeforePayload: {
    in: ['camunda8'],
    does: 'Those inputs do not see the payload of the start event. The payload is written afterwards, so an entry with the name of an input stays inside.',
    source: 'EventSubProcessProcessor',
  },
  mapsEventSubProcessOutputs: {
    in: ['camunda8'],
    does: 'The output mappings of an event sub-process see its inputs.',
  },
  payloadSetsInputs: {
    in: ['camunda7'],
    does: 'A message or signal for a boundary event overwrites the activity’s inputs of the same names, and those entries go no further.',
  },
  namesFailedMappings: {
    in: ['camunda8'],
    does: 'A mapping whose expression fails has the code `SUTRA.CORE.MAPPING_FAILED`, which the Camunda 8 API shows as `IO_MAPPING_ERROR`.',
    source: 'BpmnVariableMappingBehavior',
  },
  handsOutCurrentVariables: {
    in: ['camunda7', 'camunda8'],
    does: 'A worker gets the variables of the moment at which it gets the task, with all changes since the task began. Input mappings are not evaluated again.',
    source: 'LockedExternalTaskImpl (7), JobVariablesCollector (8)',
  },
  dropsNullScriptResults: { in: ['camunda7'], does: 'A script’s null result is not stored.' },
  keepsResultLocals: {
    in: CAMUNDA7_AND_FORKS,
    does: 'Only the task’s output mappings and error conditions see the `localVariables` of a completion.',
  },
  hasExecutionNames: {
    in: CAMUNDA7_AND_FORKS,
    does: 'Expressions see `execution`, and variables hide `header` and `event`. Expressions and workers see the counts of the nearest loop, such as `nrOfInstances`.',
  },
  keepsBusinessKeyOfCaller: {
    in: CAMUNDA7_AND_FORKS,
    does: '`variables="all"` does not copy the business key back from a called instance.',
  },

  rereadsSequentialLoops: {
    in: ['camunda7'],
    does: 'A sequential loop reads its collection again for each iteration.',
  },
  loopCountsAreVariables: {
    in: ['camunda7'],
    does: 'A write to a loop’s counts does not reach the process, and `nrOfInstances` changes the length of a sequential loop. Such a loop always counts one active iteration.',
  },
  convertsCardinality: {
    in: ['camunda7'],
    does: 'The cardinality of a loop may be a string of digits, and a fraction is truncated.',
  },
  dropsInputsOfEndedRuns: {
    in: ['camunda7'],
    does: 'A completion condition does not see the inputs of a sub-process, decision task, external task or receive task.',
  },
  loopOutputsStayInRun: {
    in: ['camunda8'],
    does: 'An output mapping in a loop writes to the iteration’s own variable, if it has one of that name.',
  },
  showsOutputsInLoop: {
    in: ['camunda8'],
    does: 'The expressions inside a loop see its output collection, with null for each iteration that has not completed. So do the jobs of a sequential loop.',
    source: 'MultiInstanceOutputCollectionBehavior',
  },
  countsStartedRuns: {
    in: ['camunda8'],
    does: 'In a sequential loop, `numberOfInstances` counts only the iterations that have begun.',
    source: 'MultiInstanceBodyProcessor',
  },
  testsLastRun: {
    in: ['camunda8'],
    does: 'A completion condition is also evaluated after the last iteration, where it can fail.',
    source: 'MultiInstanceBodyProcessor',
  },
  testsAdHocAtPathEnds: {
    in: ['camunda8'],
    does: 'The completion condition of an ad hoc sub-process is evaluated when a path in it ends, and not after each activity.',
    source: 'AdHocSubProcessProcessor',
  },
  ignoresLoopMarkers: {
    in: ['camunda7', 'camunda8'],
    does: 'An activity with a standard loop marker runs once.',
  },

  compensatesAllAtOnce: {
    in: ['camunda7', 'camunda8'],
    does: 'All compensation handlers start together.',
    source: 'CompensationUtil (7), BpmnCompensationSubscriptionBehaviour (8)',
  },
  compensatesWithoutSnapshots: {
    in: ['camunda8'],
    does: 'A handler sees the current variables of the throw event, and none of its activity. The handler of a loop runs once for all iterations. The handler of a sub-process runs in addition to those inside it, and an event sub-process that has ended is not compensated.',
    source: 'BpmnCompensationSubscriptionBehaviour',
  },
  compensatesInsideToo: {
    in: ['camunda7'],
    does: 'A task that compensates a sub-process runs in addition to the handlers inside that sub-process.',
  },
  compensatesTerminatedScopes: {
    in: ['camunda7', 'camunda8'],
    does: 'The completed activities of a sub-process can be compensated after a terminate event has ended it.',
  },
  hidesInputsFromHandlers: {
    in: ['camunda7'],
    does: 'A compensation handler sees no inputs and no loop item, except the last item of a sequential loop and, for most tasks, its last inputs.',
  },

  runsEndListenerOfProcess: {
    in: ['camunda8'],
    does: 'A process may have one end listener, which runs when the process completes.',
    source: 'ProcessProcessor',
  },
  keepsEmptyAssignee: {
    in: ['camunda7'],
    does: 'A user task whose computed assignee is an empty string counts as assigned.',
  },
  notesUserTasks: {
    in: CAMUNDA7_AND_FORKS,
    does: 'The history notes the settings of each user task when it begins and ends, so that clients can still ask who did it.',
  },
  keepsEndedUserTasks: {
    in: ['camunda8'],
    does: 'A user task that was cancelled can be found through the Camunda 8 API as long as its instance.',
  },
  namesTokensInHistory: {
    in: ['camunda8'],
    does: 'The history names the token that enters or leaves an element, so that an element instance keeps its key when it ends.',
  },
} as const satisfies Record<string, DialectRule>;

/** A key of `package.yaml` turns each of these rules on or off, for every dialect. */
export interface PackageRules {
  /**
   * `strict-conditions`: every condition that gives null fails the instance, unless an event waits for it.
   * Default: on, except in the files of other engines, whose dialect says which conditions are strict.
   */
  readonly stopsAtNullConditions?: boolean;
  /** `stable-keys`: an idempotency key follows from the place of its step, and not from the order of answers. */
  readonly hasStableKeys?: boolean;
  /** `audit`: every process is audited unless it says otherwise, and the history also has the values that stay in the instance. */
  readonly auditsPackage?: boolean;
}

export type Rules = Readonly<
  Record<keyof typeof dialectRules | keyof PackageRules | 'isOfOtherEngine', boolean>
>;

/** Whether a value that cannot be computed stops its step. The models of other engines rely on the null that it gives. */
export function stopsAtFailures(rules: Rules): boolean {
  return !rules.isOfOtherEngine;
}

/** Processes share their records, of which there are only a few dozen. */
const records = new Map<string, Rules>();

export function rulesOf(
  dialects: readonly RuleDialect[] = [],
  {
    stopsAtNullConditions = dialects.length === 0,
    hasStableKeys = true,
    auditsPackage = false,
  }: PackageRules = {},
): Rules {
  const key = [stopsAtNullConditions, hasStableKeys, auditsPackage, ...dialects].join();
  return getOrAdd(records, key, () => {
    const ofDialects = Object.entries<DialectRule>(dialectRules).map(([name, row]) => [
      name,
      dialects.some((dialect) => row.in.includes(dialect)),
    ]);
    const ofPackage = Object.entries({ stopsAtNullConditions, hasStableKeys, auditsPackage });
    const ofFile = ['isOfOtherEngine', dialects.length > 0];
    return Object.freeze(Object.fromEntries([...ofDialects, ...ofPackage, ofFile]) as Rules);
  });
}

/** A decision that no process calls has the rules of a process in the dialect of its file. */
export function rulesOfDecision({ sources, place }: Decision): Rules {
  const dialect = sources.find(({ file }) => file === place.file)?.dialect ?? 'standard';
  return rulesOf(dialect === 'standard' ? [] : [dialect]);
}
