/**
 * The q: vocabulary as a table: every element, where it stands, its attributes and their types.
 *
 * Q1 What is not in this table does not exist, and a file that uses it is refused.
 * Q2 What is in it and is not executed is refused with its own code, never ignored.
 */
import type { ExpressionRole } from '../../model/expression-use.ts';
import type { UserTaskSetting } from '../../model/user-task.ts';

export type QAttributeKind =
  /** Any text that is not blank. */
  | 'text'
  /** The name of a process variable. */
  | 'variable'
  /** Names of fields or dotted paths, with spaces between them. */
  | 'fields'
  /** The name of a channel. */
  | 'channel'
  | 'header-name'
  | 'media-type'
  /** A folder of `schemas/`, as `urn:<folder>`. */
  | 'schema'
  | 'boolean'
  /** A FEEL expression, which the element's reader compiles. */
  | 'expression'
  /** A literal value, or FEEL after `=`. The element's reader checks it. */
  | 'setting'
  /** An ISO 8601 duration greater than zero. */
  | 'duration'
  | 'positive-integer'
  /** A decimal number of at least 1. */
  | 'coefficient'
  | 'on-conflict'
  | 'on-validation'
  | 'reply-mode'
  | 'on-no-match'
  | 'binding'
  | 'result-form'
  | 'all-or-none'
  | 'loop-scope'
  | 'exit-scope'
  | 'exit-status'
  | 'overlap'
  | 'finding'
  | 'ack';

export interface QAttributeRow {
  readonly kind: QAttributeKind;
  readonly isRequired: boolean;
  /** The BPMN elements on which the attribute is allowed. With null, it is allowed wherever its q element is. */
  readonly owners: readonly string[] | null;
  /** Lint checks the type of an expression by its role. */
  readonly role?: ExpressionRole;
}

export interface QElementRow {
  readonly isExecuted: boolean;
  /** The BPMN elements whose `extensionElements` may contain this element, or null for all. */
  readonly owners: readonly string[] | null;
  /** The q elements that may contain this element. */
  readonly parents: readonly string[];
  /** The BPMN elements on which this element may occur more than once. */
  readonly repeatableOn: readonly string[] | 'all';
  /** If this is null, the element's attributes are not checked. */
  readonly attributes: Readonly<Record<string, QAttributeRow>> | null;
  /** Pairs of attributes that must not be used together. */
  readonly exclusive: readonly (readonly [string, string])[];
}

/** An expression cannot be declared without its role. */
type ValueForm = Exclude<QAttributeKind, 'expression'> | Required<Pick<QAttributeRow, 'kind' | 'role'>>;

function feel(role: ExpressionRole): ValueForm {
  return { kind: 'expression', role };
}

function setting(role: ExpressionRole): ValueForm {
  return { kind: 'setting', role };
}

function optional(value: ValueForm, more: Partial<Pick<QAttributeRow, 'owners'>> = {}): QAttributeRow {
  return {
    ...(typeof value === 'string' ? { kind: value } : value),
    isRequired: false,
    owners: null,
    ...more,
  };
}

function required(value: ValueForm): QAttributeRow {
  return { ...optional(value), isRequired: true };
}

const ROW: QElementRow = {
  isExecuted: true,
  owners: [],
  parents: [],
  repeatableOn: [],
  attributes: {},
  exclusive: [],
};

/** This row is for an element that is not executed, so its attributes are not checked. */
const UNREAD: QElementRow = {
  ...ROW,
  isExecuted: false,
  owners: null,
  repeatableOn: 'all',
  attributes: null,
};

/** The tasks that make calls. A business rule task can call a worker just as a service task does. */
const CALLS = ['serviceTask', 'businessRuleTask'];
const CATCHES = ['startEvent', 'intermediateCatchEvent', 'boundaryEvent'];
const THROWS = ['intermediateThrowEvent', 'endEvent'];
/** Event definitions can have their own q elements. The readers refuse one that is on the wrong kind of definition. */
const MESSAGE = 'messageEventDefinition';
const SIGNAL = 'signalEventDefinition';
const WAITS = [...CATCHES, MESSAGE, 'receiveTask', 'userTask', ...CALLS];
const TASKS = [...CALLS, 'sendTask', 'receiveTask', 'userTask', 'scriptTask', 'task', 'manualTask'];
const SUB_PROCESSES = ['subProcess', 'transaction', 'adHocSubProcess'];
const GATEWAYS = [
  'exclusiveGateway',
  'inclusiveGateway',
  'parallelGateway',
  'eventBasedGateway',
  'complexGateway',
];

/** A rule for messages stands in or beside a `q:source`. On the process, it applies to all sources without their own. */
const RULE: QElementRow = { ...ROW, owners: ['process', ...WAITS], parents: ['source'] };

const userTaskSettings: Readonly<Record<UserTaskSetting, QAttributeRow>> = {
  title: optional(setting('taskText')),
  description: optional(setting('taskText')),
  assignee: optional(setting('taskText')),
  candidateUsers: optional(setting('taskNames')),
  candidateGroups: optional(setting('taskNames')),
  excludedUsers: optional(setting('taskNames')),
  due: optional(setting('taskTime')),
  followUp: optional(setting('taskTime')),
  priority: optional(setting('taskPriority')),
  formKey: optional(setting('taskText')),
};

export const qElements: Readonly<Record<string, QElementRow>> = {
  source: {
    ...ROW,
    owners: WAITS,
    attributes: {
      channel: required('channel'),
      name: optional('variable'),
      merge: optional('boolean'),
      messageTypeValue: optional('text'),
      messageTypePattern: optional('text'),
      dedupKey: optional(feel('dedupKey')),
      ack: optional('ack'),
      dataClass: optional('text'),
      queue: optional('boolean'),
    },
    exclusive: [
      ['messageTypeValue', 'messageTypePattern'],
      ['name', 'merge'],
    ],
  },
  alias: {
    ...ROW,
    owners: WAITS,
    repeatableOn: 'all',
    attributes: {
      name: required('text'),
      expression: required(feel('alias')),
      message: optional(feel('messageAlias')),
      unique: optional('boolean'),
      onConflict: optional('on-conflict'),
      multi: optional('boolean'),
    },
  },
  send: {
    ...ROW,
    owners: [...THROWS, MESSAGE, 'sendTask', 'serviceTask'],
    attributes: {
      channel: optional('channel'),
      destination: optional(feel('destination')),
      mode: optional('reply-mode'),
      contentType: optional('media-type'),
      body: optional(feel('value')),
    },
    exclusive: [['channel', 'destination']],
  },
  reply: {
    ...ROW,
    owners: [...TASKS, 'callActivity', ...THROWS],
    attributes: {
      contentType: optional('media-type'),
      body: optional(feel('value')),
      continue: optional('boolean'),
      mode: optional('reply-mode'),
      schema: optional('schema'),
    },
  },
  header: {
    ...ROW,
    owners: CALLS,
    parents: ['send', 'reply'],
    repeatableOn: 'all',
    attributes: { name: required('header-name'), value: required(feel('header')) },
  },
  param: {
    ...ROW,
    owners: [...CALLS, 'callActivity'],
    repeatableOn: 'all',
    attributes: { name: required('text'), expression: required(feel('value')) },
  },
  output: {
    ...ROW,
    owners: [...CALLS, 'scriptTask', 'userTask', 'callActivity', ...CATCHES, SIGNAL],
    repeatableOn: ['callActivity'],
    attributes: {
      variable: required('variable'),
      expression: optional(feel('calledResult'), { owners: ['callActivity'] }),
      result: optional('boolean', { owners: ['callActivity'] }),
    },
    exclusive: [['expression', 'result']],
  },
  signal: { ...ROW, owners: [...THROWS, SIGNAL], attributes: { body: required(feel('value')) } },
  loop: {
    ...ROW,
    owners: ['multiInstanceLoopCharacteristics'],
    attributes: {
      collection: optional(feel('collection')),
      item: optional('variable'),
      output: optional('variable'),
      outputItem: optional('variable'),
      atOnce: optional('positive-integer'),
      scope: optional('loop-scope'),
    },
  },
  collect: {
    ...ROW,
    parents: ['loop'],
    repeatableOn: 'all',
    attributes: { output: required('variable'), outputItem: required('variable') },
  },
  onMaximum: {
    ...ROW,
    owners: ['standardLoopCharacteristics'],
    attributes: { errorCode: required('text') },
  },
  terminate: {
    ...ROW,
    owners: ['terminateEventDefinition'],
    attributes: { scope: required('exit-scope'), status: optional('exit-status') },
  },
  exclusive: { ...ROW, owners: ['subProcess'] },
  noInput: { ...ROW, owners: ['serviceTask'] },
  schedule: { ...ROW, owners: ['startEvent'], attributes: { overlap: required('overlap') } },
  calendar: { ...ROW, owners: ['timerEventDefinition'], attributes: { name: required('text') } },
  request: {
    ...ROW,
    owners: ['startEvent'],
    attributes: {
      form: optional('text'),
      candidateGroups: optional('text'),
      startedBy: optional('variable'),
    },
  },
  noOutput: { ...ROW, owners: [...CALLS, 'callActivity'] },
  call: {
    ...ROW,
    owners: ['callActivity', 'businessRuleTask'],
    attributes: {
      binding: optional('binding'),
      version: optional(feel('version')),
      versionTag: optional(feel('version')),
      input: optional('all-or-none', { owners: ['callActivity'] }),
      output: optional('all-or-none', { owners: ['callActivity'] }),
      result: optional('result-form', { owners: ['businessRuleTask'] }),
    },
  },
  userTask: {
    ...ROW,
    owners: ['userTask'],
    attributes: {
      ...userTaskSettings,
      form: optional('text'),
      completedBy: optional('variable'),
    },
    exclusive: [['form', 'formKey']],
  },
  local: { ...ROW, owners: [...TASKS, 'callActivity'] },
  caught: {
    ...ROW,
    owners: ['errorEventDefinition', 'escalationEventDefinition'],
    attributes: {
      code: optional('variable'),
      message: optional('variable', { owners: ['errorEventDefinition'] }),
    },
  },
  throw: {
    ...ROW,
    owners: CALLS,
    repeatableOn: 'all',
    attributes: { code: required('text'), when: required(feel('throwCondition')) },
  },
  compensate: {
    ...ROW,
    owners: ['compensateEventDefinition'],
    attributes: {
      inside: optional('text'),
      keep: optional('text'),
      snapshot: optional('boolean'),
    },
  },
  timeout: { ...ROW, owners: CALLS, attributes: { duration: required('duration') } },
  rethrow: { ...ROW, owners: ['errorEventDefinition'], attributes: { from: required('text') } },
  inputs: { ...ROW, owners: ['process'] },
  input: {
    ...ROW,
    parents: ['inputs'],
    repeatableOn: 'all',
    attributes: { name: required('variable'), type: required('text'), optional: optional('boolean') },
  },
  result: { ...ROW, owners: ['process'] },
  field: {
    ...ROW,
    parents: ['result'],
    repeatableOn: 'all',
    attributes: { name: required('text'), expression: required(feel('value')) },
  },
  variables: { ...ROW, owners: ['process'] },
  variable: {
    ...ROW,
    parents: ['variables'],
    repeatableOn: 'all',
    attributes: {
      name: required('variable'),
      type: optional('text'),
      transient: optional('boolean'),
      sensitive: optional('boolean'),
      shows: optional('fields'),
      subjectKey: optional('boolean'),
      shared: optional('boolean'),
      perRun: optional('boolean'),
    },
    exclusive: [
      ['transient', 'perRun'],
      ['subjectKey', 'perRun'],
      ['shared', 'perRun'],
    ],
  },
  retry: {
    ...ROW,
    owners: CALLS,
    attributes: {
      // These attributes, and `maxDelay`, are the task's retry policy. read/retry.ts checks their values.
      preset: optional('text'),
      attempts: optional('text'),
      delay: optional('text'),
      multiplier: optional('text'),
      jitter: optional('text'),
      maxAttempts: optional('positive-integer'),
      initialDelay: optional('duration'),
      backoffCoefficient: optional('coefficient'),
      maxDelay: optional('duration'),
      nonRetryableCodes: optional('text'),
    },
  },
  store: {
    ...ROW,
    owners: ['dataStoreReference'],
    attributes: {
      key: required(feel('recordKey')),
      forUpdate: optional('boolean'),
      field: optional('text'),
      expect: optional(feel('value')),
    },
  },
  dispatch: {
    ...ROW,
    owners: ['callActivity'],
    attributes: { default: optional('text'), onNoMatch: optional('on-no-match') },
    exclusive: [['default', 'onNoMatch']],
  },
  case: {
    ...ROW,
    parents: ['dispatch'],
    repeatableOn: 'all',
    attributes: { when: required(feel('condition')), calledElement: required('text') },
  },
  audit: {
    ...ROW,
    owners: ['process', ...CATCHES, ...THROWS, ...TASKS, 'callActivity', ...SUB_PROCESSES],
    attributes: { payload: required('boolean') },
  },
  intended: {
    ...ROW,
    owners: ['process', ...CATCHES, ...THROWS, ...TASKS, 'callActivity', ...SUB_PROCESSES, ...GATEWAYS],
    repeatableOn: 'all',
    attributes: { finding: required('finding') },
  },
  validators: RULE,
  complexValidator: {
    ...ROW,
    parents: ['validators'],
    repeatableOn: 'all',
    attributes: { source: required('text') },
  },
  simpleValidator: UNREAD,
  redactors: RULE,
  redactor: { ...ROW, parents: ['redactors'], repeatableOn: 'all', attributes: { ref: required('text') } },
  onValidation: { ...RULE, attributes: { mode: required('on-validation'), errorCode: optional('text') } },
  process: UNREAD,
  coverage: {
    ...ROW,
    owners: ['process'],
    repeatableOn: 'all',
    attributes: { path: required('text'), flows: required('setting') },
  },
};

export function qElementRow(localName: string): QElementRow | null {
  return Object.hasOwn(qElements, localName) ? (qElements[localName] ?? null) : null;
}
