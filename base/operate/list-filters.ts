/**
 * The filters of the operators' lists. Each row becomes a query parameter of the list's route, an option of its commands, a field
 * in the console and a condition of its statement. This file imports nothing, because the console bundles it.
 */

/** A `path` leads into an instance's variables, and `uuids` have commas between them. A list of words is a choice among them. */
export type FilterType = 'text' | 'uuid' | 'uuids' | 'instant' | 'flag' | 'path' | readonly string[];

export interface ListFilter<Type extends FilterType = FilterType> {
  readonly type: Type;
  /** The label of the filter's field in the console. */
  readonly label: string;
  /** The filter's command-line option. It is null where one option sets several filters. */
  readonly option: string | null;
  /** A sentence for OpenAPI and for the help of the commands. */
  readonly meaning: string;
  /** The option that asks for the opposite of a flag. */
  readonly opposite?: string;
}

export type ListFilters = Readonly<Record<string, ListFilter>>;

type ValueOf<Type> = Type extends readonly (infer Word)[]
  ? Word
  : Type extends 'instant'
    ? Date
    : Type extends 'flag'
      ? boolean
      : Type extends 'uuids'
        ? readonly string[]
        : string;

/** The value of each filter, once it has been parsed. */
export type FilterValues<Filters extends ListFilters> = {
  readonly [Name in keyof Filters]: ValueOf<Filters[Name]['type']>;
};

function filter<const Type extends FilterType>(
  type: Type,
  label: string,
  option: string | null,
  meaning: string,
): ListFilter<Type> {
  return { type, label, option, meaning };
}

const tenant = filter('text', 'Tenant', '--tenant <name>', 'Only of this tenant.');
const module = filter('text', 'Module', '--module <name>', 'Only of this module.');
const channel = filter('text', 'Channel', '--channel <name>', 'Only on this channel.');
const name = filter('text', 'Name', '--name <name>', 'Only with this name.');
const deploymentId = filter('text', 'Deployment', '--deployment <id>', 'Only of this deployment.');
const processId = filter('text', 'Process', '--process <id>', 'Only of this process.');
const elementId = filter(
  'text',
  'Element',
  '--element <id>',
  'Only at this element, given by its id or a path such as `review/check`.',
);
const instanceId = filter('uuid', 'Instance', '--instance <id>', 'Only of this instance.');

const idSuffix = filter(
  'text',
  'Short id',
  '--short-id <text>',
  'Only those whose id ends in this text, such as the short id in the console. Give at least six characters.',
);

const created = {
  createdAfter: filter(
    'instant',
    'Created after',
    '--created-after <instant>',
    'Only created after this instant.',
  ),
  createdBefore: filter(
    'instant',
    'Created before',
    '--created-before <instant>',
    'Only created before this instant.',
  ),
};

const endedAfter = filter(
  'instant',
  'Ended after',
  '--ended-after <instant>',
  'Only those that ended after this instant. The latest end then comes first.',
);

const byValue = {
  variable: filter(
    'path',
    'In variable',
    '--variable <path>',
    'Where to look for the value or the range: a path into the variables, such as `order.orderId`.',
  ),
  value: filter(
    'text',
    'Value',
    '--value <text>',
    'Only with this value in a variable, or as the business key or a correlation key. With `variable`, only there. A page may be short or empty before the last one.',
  ),
  valueFrom: filter(
    'text',
    'Value from',
    '--value-from <bound>',
    'Only with at least this number, date or instant in `variable`. An instant needs an offset.',
  ),
  valueTo: filter(
    'text',
    'Value up to',
    '--value-to <bound>',
    'Only with at most this number, date or instant in `variable`. A date includes its whole day in UTC.',
  ),
};

export const instances = {
  status: filter(
    ['running', 'completed', 'terminated', 'failed'],
    'State',
    '--status <status>',
    'Only in this status.',
  ),
  stuck: filter('flag', 'Stuck', '--stuck', 'Only with an open incident.'),
  paused: filter('flag', 'Paused', '--paused', 'Only those that an operator has paused.'),
  processId,
  deploymentId,
  tenant,
  module,
  ...created,
  aliasName: filter(
    'text',
    'Correlation key name',
    null,
    'Only with an alias of this name; needs `aliasValue`. An instance that has ended has none.',
  ),
  aliasValue: filter(
    'text',
    'Correlation key value',
    null,
    'Only with this value of the alias; needs `aliasName`.',
  ),
  key: filter(
    'text',
    'Key',
    '--key <value>',
    'Only with this business key, or with a correlation key of this value.',
  ),
  elementId: filter(
    'text',
    'At element',
    '--at <id>',
    'Only with a token at this element of their own process, or at a step of a called flow such as `review/check`.',
  ),
  failureCode: filter('text', 'Failed with', '--code <code>', 'Only failed with this code.'),
  failureElement: filter(
    'text',
    'Failed at',
    '--element <id>',
    'Only failed at this element, given by its id or a path such as `review/check`.',
  ),
  ends: filter(
    'text',
    'Ended at',
    '--ends <end>',
    'Only those that have ended and reached the end with this name, code or id. `approve/rejected` names an end of the process `approve`, also where it was called.',
  ),
  endedAfter,
  ids: filter('uuids', 'Ids', '--ids <id,id>', 'Only among these, with commas between the ids.'),
  idSuffix,
  ...byValue,
};

export const exported = {
  tenant,
  module,
  processId,
  endedAfter: { ...endedAfter, meaning: 'Only those that ended after this instant.' },
};

export const operations = {
  state: filter(
    ['running', 'paused', 'cancelled', 'done'],
    'State',
    '--state <state>',
    'Only in this state.',
  ),
};

export const tasks = {
  channel,
  state: filter(
    ['open', 'failed', 'blocked', 'terminal', 'locked', 'held', 'waiting'],
    'State',
    '--state <state>',
    'Only in this state; `failed` and `terminal` both mean out of attempts, and `open` includes `locked`, `held` and `waiting`.',
  ),
  instanceId,
  deploymentId,
  processId,
  elementId,
  locked: { ...filter('flag', 'Locked', '--locked', 'Only with an unexpired lock.'), opposite: '--unlocked' },
  idSuffix,
};

export const userTasks = {
  title: filter('text', 'Title', '--title <text>', 'Only with this text in the title, in any case.'),
  assignee: filter('text', 'Assignee', '--assignee <user>', 'Only assigned to this user.'),
  assigned: {
    ...filter('flag', 'Assigned', '--assigned', 'Only with an assignee.'),
    opposite: '--unassigned',
  },
  candidateUser: filter(
    'text',
    'Candidate user',
    '--candidate-user <user>',
    'Only with this candidate user.',
  ),
  candidateGroup: filter(
    'text',
    'Candidate group',
    '--candidate-group <group>',
    'Only with this candidate group.',
  ),
  mine: filter(
    'flag',
    'Mine',
    '--mine',
    'Only those assigned to the principal, and the unassigned ones that are offered to it or its groups.',
  ),
  completed: filter(
    'flag',
    'Completed',
    '--completed',
    'The completed tasks in place of the open ones, the latest first. With `mine`, those that the principal has completed.',
  ),
  completedBy: filter(
    'text',
    'Completed by',
    '--completed-by <user>',
    'Only those that this user has completed.',
  ),
  processId,
  elementId,
  instanceId,
  tenant,
  module,
  overdue: filter(
    'flag',
    'Overdue',
    '--overdue',
    'Only those whose due time has passed, or had passed at their completion.',
  ),
  ownerless: filter(
    'flag',
    'Ownerless',
    '--ownerless',
    'Only those with neither an assignee nor candidates.',
  ),
  dueBefore: filter('instant', 'Due before', '--due-before <instant>', 'Only due before this instant.'),
  dueAfter: filter('instant', 'Due after', '--due-after <instant>', 'Only due after this instant.'),
  ids: filter('uuids', 'Ids', '--ids <id,id>', 'Only among these, with commas between the ids.'),
  ...byValue,
};

export const incidents = {
  kind: filter(
    ['instance-failed', 'task-terminal', 'delivery-poisoned', 'dead-letter', 'outcome-unknown'],
    'Kind',
    '--kind <kind>',
    'Only of this kind.',
  ),
  tenant,
  module,
  processId,
  elementId,
  instanceId,
  code: filter('text', 'Code', '--code <code>', 'Only with this code.'),
  ...created,
};

export const deliveries = {
  state: filter(
    ['open', 'poisoned'],
    'State',
    '--state <state>',
    'Only in this state; `poisoned` means out of attempts.',
  ),
  failing: filter('flag', 'Failing', '--failing', 'Only those that have failed and are still being tried.'),
  channel,
  instanceId,
  elementId,
  tenant,
  module,
};

export const deadLetters = {
  kind: filter(['message', 'signal', 'timer', 'job'], 'Kind', '--kind <kind>', 'Only of this kind.'),
  tenant,
  module,
  channel,
  code: filter('text', 'Code', '--code <code>', 'Only refused with this code, the last time.'),
  ...created,
};

export const bufferedMessages = {
  correlationKey: filter('text', 'Correlation key', '--key <value>', 'Only with this correlation key.'),
  instanceId: { ...instanceId, meaning: 'Only those that this instance has queued.' },
  channel,
  tenant,
  module: { ...module, meaning: 'Only of this module. This leaves out Camunda 8 publications.' },
};

export const runs = {
  status: filter(['RUNNING', 'SUCCEEDED', 'FAILED'], 'State', '--status <status>', 'Only in this status.'),
  name,
  tenant,
  module,
  endedAfter,
  idSuffix,
};

const skipping = filter(
  'flag',
  'Skipping',
  '--skipping',
  'Only those that have skipped their last time, and would again.',
);

export const schedules = { name, channel, tenant, module, skipping };

export const timerStarts = { processId, elementId, tenant, module, skipping };

export const contracts = { tenant, module };

export const deployments = {
  state: filter(['active', 'draining', 'retired'], 'State', '--state <state>', 'Only in this state.'),
  tenant,
  module,
};

export const timings = { deploymentId, tenant, module };

export const releases = {
  digest: filter('text', 'Digest', '--digest <digest>', 'Only with this digest.'),
  tenant,
  module,
};

export const workers = {
  kind: filter(['registered', 'polling', 'streaming'], 'Kind', '--kind <kind>', 'Only of this kind.'),
  present: {
    ...filter('flag', 'Present', '--present', 'Only those that have called within a minute or hold a lock.'),
    opposite: '--absent',
  },
  status: filter(
    ['active', 'revoked', 'silent', 'registered', 'polling', 'streaming'],
    'State',
    '--status <status>',
    'Only in this status; an `active` worker is `silent`, or present as one of the three kinds.',
  ),
  release: filter(
    'text',
    'Release',
    '--release <id or digest>',
    'Only of the release with this id or digest.',
  ),
  channel,
  tenant,
  module,
};

export const auditEntries = {
  actor: filter('text', 'Actor', '--actor <principal>', 'Only those by the principal with this name or id.'),
  action: filter(
    'text',
    'Route',
    '--action <route>',
    'Only this method and route, such as `POST /admin/deployments`.',
  ),
  target: filter(
    'text',
    'Target contains',
    '--target <text>',
    'Only those whose target or detail contains this text, such as an instance id.',
  ),
  tenant: { ...tenant, meaning: 'Only those that concern this tenant.' },
  after: filter('instant', 'After', '--after <instant>', 'Only those after it.'),
  before: filter('instant', 'Before', '--before <instant>', 'Only those before it.'),
};
