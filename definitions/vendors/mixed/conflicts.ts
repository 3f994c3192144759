/**
 * Lists the settings that the translators pass over, or that switch off another, where ours and a vendor's meet.
 *
 * The first row that fits a setting counts. `test/definitions/vendors/mixed-settings.test.ts` removes each setting in turn,
 * and fails if that changes nothing although no row names it.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { attributeOf } from '../../data/xml/document.ts';
import type { Setting } from './written-settings.ts';

export interface Conflict {
  /** The keys of the settings that are reported (`written-settings.ts`). */
  readonly settings: readonly string[];
  /** The element has one of these too. */
  readonly beside?: readonly string[];
  /** The element has none of these. */
  readonly without?: readonly string[];
  /** Matches the kind of the element. */
  readonly on?: RegExp;
  /** The row holds only in a file that runs by these rules. */
  readonly onlyIn?: 'sutra' | 'camunda7';
  /** Tells whether the row does not hold after all. */
  readonly unless?: (setting: Setting, other: Setting, all: readonly Setting[]) => boolean;
  /** The setting is executed, and changes what the element does otherwise. */
  readonly isSideEffect?: true;
  /** Continues the sentence after the setting's name. @param other the name of the setting beside it */
  readonly says: (other: string) => string;
}

const camunda = (...names: string[]): string[] => names.map((name) => `camunda:${name}`);
const zeebe = (...names: string[]): string[] => names.map((name) => `zeebe:${name}`);
const versionOf = (called: string): string[] =>
  camunda(`${called}Binding`, `${called}Version`, `${called}VersionTag`);

const CODE = camunda('class', 'delegateExpression', 'expression', 'connector');
const CAMUNDA_WORK = [...camunda('type', 'decisionRef'), ...CODE];
const ZEEBE_WORK = zeebe('taskDefinition', 'calledDecision/decisionId', 'script/expression');
const WORK = [...ZEEBE_WORK, ...CAMUNDA_WORK];
const RESULT = camunda('resultVariable', 'resultVariableName');
const ASSIGNMENT = camunda(
  'assignee',
  'candidateUsers',
  'candidateGroups',
  'dueDate',
  'followUpDate',
  'priority',
  'formKey',
  'formRef',
);
const ZEEBE_ASSIGNMENT = zeebe(
  'assignmentDefinition',
  'taskSchedule',
  'priorityDefinition',
  'formDefinition',
);
const CALL_MAPPINGS = camunda('in', 'out');
const WORKING = /^(?:service|send|businessRule)Task$|Event$/;

const replaced = (other: string): string =>
  `is ignored, because ${other} takes its place; say it there, or remove ${other}`;
const instead = (ours: string) => (): string => `is ignored here; use ${ours} instead`;

const wordsRead = new WeakMap<readonly Setting[], ReadonlySet<string>>();

/** Tells whether a mapping of the same element reads the variable that a setting writes, so that it is meant to be local. */
function isRead({ element }: Setting, all: readonly Setting[]): boolean {
  const target =
    attributeOf(element, 'target') ?? attributeOf(element, 'name') ?? attributeOf(element, 'variable');
  const wordsOf = ({ element: other }: Setting): readonly string[] =>
    (attributeOf(other, 'expression') ?? attributeOf(other, 'source') ?? other.text).split(/[^\p{L}\d_]+/u);
  return getOrAdd(wordsRead, all, () => new Set(all.flatMap(wordsOf))).has(target?.split('.')[0] ?? '');
}

export const conflicts: readonly Conflict[] = [
  // In these rows, our setting wins.
  {
    settings: [...ASSIGNMENT, ...ZEEBE_ASSIGNMENT, 'camunda:formData', 'potentialOwner', 'humanPerformer'],
    beside: ['q:userTask'],
    says: replaced,
  },
  {
    settings: [
      ...versionOf('calledElement'),
      ...versionOf('decisionRef'),
      ...camunda('mapDecisionResult', 'sameDeployment'),
      ...zeebe(
        'calledElement/bindingType',
        'calledElement/versionTag',
        'calledDecision/bindingType',
        'calledDecision/versionTag',
      ),
      ...zeebe('calledElement/propagateAllParentVariables', 'calledElement/propagateAllChildVariables'),
    ],
    beside: ['q:call'],
    says: replaced,
  },
  {
    settings: [
      'camunda:in/variables',
      'camunda:inheritVariables',
      'zeebe:calledElement/propagateAllParentVariables',
    ],
    beside: ['q:param', 'q:call/input'],
    without: ['camunda:in/target'],
    says: replaced,
  },
  {
    settings: ['camunda:out/variables', 'zeebe:calledElement/propagateAllChildVariables'],
    beside: ['q:output', 'q:noOutput', 'q:call/output'],
    without: ['camunda:out/target'],
    says: replaced,
  },
  {
    settings: [...camunda('collection', 'elementVariable'), 'zeebe:loopCharacteristics'],
    beside: ['q:loop'],
    says: replaced,
  },
  { settings: ['zeebe:subscription'], beside: ['q:source'], says: instead('q:alias') },
  {
    settings: [...WORK, 'camunda:topic'],
    beside: ['q:send'],
    on: /Event$/,
    unless: (_, send) => send.isOnDefinition === true,
    says: replaced,
  },
  {
    settings: ['zeebe:taskDefinition/retries'],
    beside: ['q:retry/attempts', 'q:retry/preset'],
    says: replaced,
  },

  // In these rows, the vendor's setting wins.
  { settings: ['implementation', 'script'], beside: WORK, says: replaced },
  { settings: ['q:send'], beside: WORK, unless: (send) => send.isOnDefinition !== true, says: replaced },
  { settings: ['calledElement'], beside: ['zeebe:calledElement/processId'], says: replaced },
  { settings: ['q:call/input'], beside: ['camunda:in/target'], says: replaced },
  { settings: ['q:call/output'], beside: ['camunda:out/target'], says: replaced },
  { settings: [...CAMUNDA_WORK, 'camunda:topic'], beside: ZEEBE_WORK, says: replaced },
  { settings: ASSIGNMENT, beside: ZEEBE_ASSIGNMENT, says: replaced },

  // These settings are read only with their vendor's own kind of work.
  {
    settings: ['camunda:topic'],
    without: ['camunda:type'],
    says: instead('the channel of implementation or q:send'),
  },
  {
    settings: ['camunda:taskPriority'],
    without: CAMUNDA_WORK,
    on: WORKING,
    says: instead("the priority of the channel's task"),
  },
  {
    settings: ['zeebe:jobPriorityDefinition'],
    without: ['zeebe:taskDefinition'],
    on: /Task$|Event$/,
    says: instead("the priority of the channel's task"),
  },
  { settings: ['camunda:field'], without: CAMUNDA_WORK, says: instead('q:header') },
  {
    settings: ['zeebe:taskHeaders/header'],
    without: ['zeebe:taskDefinition'],
    on: /(?<!user)Task$|Event$/,
    says: instead('q:header'),
  },
  { settings: ['camunda:errorEventDefinition'], without: ['camunda:type'], says: instead('q:throw') },
  {
    settings: camunda('externalWorkerInParameter', 'doNotIncludeVariables'),
    without: ['camunda:type'],
    says: instead('q:param'),
  },
  { settings: ['camunda:externalWorkerOutParameter'], without: ['camunda:type'], says: instead('q:output') },
  { settings: RESULT, without: ['camunda:decisionRef', ...CODE], on: WORKING, says: instead('q:output') },
  {
    settings: [...versionOf('decisionRef'), 'camunda:mapDecisionResult'],
    without: ['camunda:decisionRef'],
    says: instead('q:call'),
  },
  {
    settings: [
      'drools:ruleFlowGroup',
      'drools:serviceimplementation',
      'drools:serviceinterface',
      'drools:serviceoperation',
    ],
    beside: ['implementation'],
    says: replaced,
  },
  { settings: ['camunda:failedJobRetryTimeCycle'], says: instead('q:retry') },

  // These settings are read only in their vendor's files.
  { settings: RESULT, on: /^scriptTask$/, onlyIn: 'sutra', says: instead('q:output') },
  {
    settings: camunda('businessKey', 'inheritBusinessKey'),
    without: CALL_MAPPINGS,
    onlyIn: 'sutra',
    says: instead('q:param'),
  },
  {
    settings: [
      'camunda:initiator',
      'camunda:formData',
      'camunda:formKey',
      'camunda:formRef',
      'zeebe:formDefinition',
    ],
    on: /^(?:startEvent|process)$/,
    onlyIn: 'sutra',
    says: instead('q:inputs'),
  },
  {
    settings: camunda('candidateStarterGroups', 'candidateStarterUsers', 'potentialStarter'),
    onlyIn: 'sutra',
    says: instead("the engine's roles"),
  },
  { settings: ['camunda:jobPriority'], onlyIn: 'sutra', says: instead("the priority of the channel's task") },
  { settings: ['drools:priority'], onlyIn: 'sutra', says: instead('the order of the flows') },

  // These settings change which variables go in or come out.
  {
    settings: [
      'camunda:inputOutput/inputParameter',
      'zeebe:ioMapping/input',
      'camunda:externalWorkerInParameter',
    ],
    beside: ['q:param', 'q:noInput'],
    unless: (input, _, all) => isRead(input, all),
    isSideEffect: true,
    says: (other) =>
      `sets only a local variable, because ${other} says what is passed; pass the value with q:param instead`,
  },
  {
    settings: ['zeebe:ioMapping/output', 'camunda:externalWorkerOutParameter', 'camunda:out/local'],
    beside: ['q:output'],
    unless: (_, output, all) => isRead(output, all),
    on: /Task$|^callActivity$/,
    isSideEffect: true,
    says: (other) =>
      `keeps the variable of ${other} inside the step, where later steps do not see it; remove one of the two`,
  },
  {
    settings: ['camunda:in'],
    without: ['camunda:out', 'q:call', 'q:output', 'q:noOutput'],
    on: /^callActivity$/,
    onlyIn: 'sutra',
    isSideEffect: true,
    says: () => 'also keeps all variables from coming back; use q:param instead, or add camunda:out',
  },
  {
    settings: ['camunda:out'],
    without: ['camunda:in', 'camunda:inheritVariables', 'q:call', 'q:param'],
    onlyIn: 'sutra',
    isSideEffect: true,
    says: () => 'also keeps all variables from going in; use q:output instead, or add camunda:in',
  },
  {
    settings: ['q:call'],
    without: ['q:call/input', 'q:param', 'camunda:in', 'camunda:inheritVariables'],
    on: /^callActivity$/,
    onlyIn: 'camunda7',
    isSideEffect: true,
    says: () => 'passes all variables in, where Camunda 7 passes none; give it input="none" or input="all"',
  },
  {
    settings: ['q:call'],
    without: ['q:call/output', 'q:output', 'q:noOutput', 'camunda:out'],
    on: /^callActivity$/,
    onlyIn: 'camunda7',
    isSideEffect: true,
    says: () => 'takes all variables back, where Camunda 7 takes none; give it output="none" or output="all"',
  },
];
