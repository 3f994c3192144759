/** Says where in a package each behaviour from edition 4 on can make a difference, and how to keep the earlier one. */
import type { Place } from '../../base/engine-error.ts';
import { isSigned } from '../../base/http/channel-auth.ts';
import { CHOICE_TYPES, editableFieldsOf } from '../../base/operate/form-fields.ts';
import { hasPlainReferences } from '../data/formats/plain-references.ts';
import type { Decision } from '../dmn/decisions.ts';
import type { Behaviour, behaviours } from '../edition.ts';
import type { CompiledExpression } from '../feel.ts';
import { childExpressions, type Expression } from '../feel/ast.ts';
import { constantOf } from '../feel/compile/constants.ts';
import { channelUsesOf, isUsedByProcess, sendsOf } from '../model/channel-uses.ts';
import { requestExpressionsOf, type Connector } from '../model/connector.ts';
import { lostJobDefaults } from '../model/job-defaults.ts';
import { isActivity, messageTriggersOf, type FlowNode, type ProcessDefinition } from '../model/model.ts';
import type { ChannelDefinition, PackageModel } from '../model/package-model.ts';
import { isReply, ReplyPairs, SPARE_REPLY } from '../model/paths.ts';
import { dialectRules, rulesOfDecision, type DialectRule, type Rules } from '../model/rules.ts';
import { DEFAULT_TERMS, editionTermsOf, type TaskTerms } from '../model/task-contract.ts';
import { canBeInterrupted, startsParallelPath, undoableCallsOf } from '../model/undoable-calls.ts';
import { computedPeopleOf } from '../model/user-task.ts';
import { expressionsIn, namesWrittenBy, readsAndWrites } from '../model/variables/reads-and-writes.ts';
import { ANY_JOB_TYPE } from '../model/vendor-model.ts';
import { http, transportKindOf } from '../notations/channels/transports.ts';
import { isCalledOverHttp, repeatsInDoubt } from './calls/doubtful-requests.ts';
import { servicesWithCircuit } from './calls/spending-probes.ts';
import { givesZone, mayGiveZone, nodesSendingZones } from './omissions/sent-zones.ts';
import { GITHUB_ID, namesSignatureOfGitHub } from './omissions/webhook-keys.ts';
import { formOf } from './types/form-types.ts';

/** @param moved the package under the later edition, or the same model if that edition refuses it */
type FindPlaces = (model: PackageModel, moved: PackageModel) => readonly Place[];

export interface EditionPlaces {
  readonly find: FindPlaces;
  /** This imperative clause says how to keep the earlier behaviour. Without it, no edit does. */
  readonly edit?: string;
}

type LaterBehaviour = {
  [Name in Behaviour]: (typeof behaviours)[Name]['since'] extends 4 | 5 | 6 ? Name : never;
}[Behaviour];

const LIST_FUNCTIONS = /\b(?:concatenate|union|distinct values|flatten)\s*\(/;

const atNodes =
  (matches: (node: FlowNode, process: ProcessDefinition, model: PackageModel) => boolean): FindPlaces =>
  (model) =>
    [...model.processes.values()].flatMap((process) =>
      [...process.nodes.values()].filter((node) => matches(node, process, model)).map(({ place }) => place),
    );

const atChannels =
  (matches: (channel: ChannelDefinition, model: PackageModel) => boolean): FindPlaces =>
  (model) =>
    [...model.channels.values()].filter((channel) => matches(channel, model)).map(({ place }) => place);

const atProcesses =
  (differ: (process: ProcessDefinition, moved: ProcessDefinition) => boolean): FindPlaces =>
  (model, moved) =>
    [...model.processes.values()]
      .filter((each) => differ(each, moved.processes.get(each.id) ?? each))
      .map(({ place }) => place);

/** A route evaluates any decision, also one that no process calls. */
const atDecisions =
  (matches: (decision: Decision, rules: Rules) => boolean): FindPlaces =>
  ({ decisions, edition }) =>
    decisions.models
      .flatMap((each) => each.decisions)
      .map((each) => each.byCamunda ?? each)
      .filter((each) => each.kind !== 'knowledge-model' && matches(each, rulesOfDecision(edition, each)))
      .map(({ place }) => place);

/** Finds the channels with such an expression, unless only other engines' processes could evaluate it. */
const atChannelExpressions = (matches: (expression: CompiledExpression) => boolean): FindPlaces =>
  atChannels(
    (channel, { processes }) =>
      stepExpressionsOf(channel).some(matches) &&
      [...processes.values()].some(({ rules }) => !rules.isOfOtherEngine),
  );

/** Finds the processes that gain all the rules which the behaviour gives to their dialect. */
function gainingRules(behaviour: Behaviour): FindPlaces {
  const names = Object.entries<DialectRule>(dialectRules).flatMap(([name, row]) =>
    row.in.some((dialect) => behaviour.startsWith(dialect)) ? [name] : [],
  );
  const hasAll = ({ rules }: ProcessDefinition): boolean =>
    Object.entries(rules).every(([name, isOn]) => isOn || !names.includes(name));
  return atProcesses((process, moved) => !hasAll(process) && hasAll(moved));
}

const atInterruptibleCalls: FindPlaces = (_, moved) =>
  [...moved.processes.values()].flatMap((process) =>
    [...undoableCallsOf(process)].flatMap(([id, [call]]) =>
      call && mayBeCutShort(moved, process, id) ? [call.place] : [],
    ),
  );

const atInterruptibleUndoing = atNodes(
  (node, process, model) =>
    (node.kind === 'intermediateThrowEvent' || node.kind === 'endEvent') &&
    node.results.some(({ kind }) => kind === 'compensation') &&
    mayBeCutShort(model, process, node.id),
);

const atLenientConditions: FindPlaces = (model, moved) =>
  processesGaining('stopsAtNullConditions', model, moved).flatMap(lenientConditionsOf);

const atFallibleExpressions: FindPlaces = (model, moved) => [
  ...processesGaining('stopsAtFailedExpressions', model, moved)
    .filter((process) => !process.rules.isOfOtherEngine && computesValues(process))
    .map(({ place }) => place),
  ...atChannels(({ connector }) => connector !== undefined && computesResponse(connector))(model, moved),
  // To a channel, an absent field of the step's input is a plain null.
  ...atChannelExpressions(({ tree }) => tree.kind !== 'name' && !isLiteral(tree))(model, moved),
  ...atDecisions((_, rules) => !rules.isOfOtherEngine || rules.checksResultTypes)(model, moved),
];

const atSentZones: FindPlaces = (model, moved) => [
  ...[...model.processes.values()].flatMap(nodesSendingZones).map(({ place }) => place),
  ...atChannelExpressions(givesZone)(model, moved),
  ...atDecisions((decision, rules) => !rules.isOfOtherEngine && mayGiveZone(decision))(model, moved),
];

const atProcessesThatSend: FindPlaces = (model, moved) =>
  processesGaining('hasStableKeys', model, moved)
    .filter(({ nodes }) => [...nodes.values()].some(issuesKeys))
    .map(({ place }) => place);

const atFreeLostLocks: FindPlaces = (model, moved) => {
  const uses = channelUsesOf(model);
  const beginsToSpend = (name: string): boolean =>
    lostLockOf(model, name) === 'free' && lostLockOf(moved, name) === 'spends';
  // A channel that no process uses has only jobs, which spend already.
  const atUsedChannels = atChannels(
    (channel) =>
      transportKindOf(channel)?.hasWorkers === true &&
      (uses.isOpen || channel.name === ANY_JOB_TYPE || isUsedByProcess(uses, channel.name)) &&
      beginsToSpend(channel.name),
  );
  const atFunctions = atNodes(
    (node) =>
      'implementation' in node &&
      node.implementation.kind === 'registered' &&
      beginsToSpend(`registered:${node.implementation.name}`),
  );
  return [...atUsedChannels(model, moved), ...atFunctions(model, moved)];
};

/** A row is null if the behaviour is reported in another way, or changes nothing that a process does. */
export const editionPlaces: Readonly<Record<LaterBehaviour, EditionPlaces | null>> = {
  'late-results-undone': { find: atInterruptibleCalls },
  'unknown-outcome-incidents': { find: atInterruptibleCalls },
  'unanswered-attempts': { find: atInterruptibleCalls },
  'results-after-a-stop': { find: atInterruptibleCalls },
  'quiet-wait-for-reports': { find: atInterruptibleCalls },
  'interrupted-undo-incidents': { find: atInterruptibleUndoing },
  'deadlines-outlive-failures': { find: atNodes(isDeadline) },
  'failures-of-workers': {
    find: atNodes(readsTerminalError),
    edit: 'set those variables in the first step of the handler',
  },
  'replies-to-own-path': {
    find: atNodes(mayAnswerLosers),
    edit: 'let this branch set a variable, and reply after the branches have met',
  },
  'every-list-limited': {
    find: atNodes((node) => readsAndWrites(node).expressions.some(({ text }) => LIST_FUNCTIONS.test(text))),
    edit: 'set sutra.feel.max-list-size above the length of its longest list',
  },
  'job-defaults': {
    find: atChannels(
      (channel, model) =>
        lostJobDefaults(model, channel) !== null && !isUsedByProcess(channelUsesOf(model), channel.name),
    ),
    edit: 'give its task lost-lock: free and bad-result: refuse, unless it has those keys',
  },
  'registered-task-options': {
    find: atChannels(({ name, task }) => name.startsWith('registered:') && task !== null),
    edit: 'remove the attempts, delays, timeout, lock duration and effect from its task and service',
  },
  'strict-cloud-events': {
    find: atChannels(
      ({ cloudEvent, eventMode = 'none' }) => cloudEvent !== undefined || eventMode !== 'none',
    ),
  },
  'ignored-schema-keywords': {
    find: (model, moved) =>
      atChannels(
        ({ schemaName: name }) => name !== null && schemaText(model, name) !== schemaText(moved, name),
      )(model, moved),
    edit: 'move each $ref that has keywords beside it into an allOf, and name draft-07 instead of draft-06',
  },
  'camunda8-execution': { find: gainingRules('camunda8-execution') },
  'camunda8-clients': { find: gainingRules('camunda8-execution') },
  'current-task-variables': { find: gainingRules('current-task-variables') },
  'flowable-order': { find: gainingRules('flowable-order') },
  'uncaught-worker-errors': { find: gainingRules('uncaught-worker-errors') },
  'camunda7-scope-listeners': {
    find: atProcesses(
      (process, moved) => process.isCamunda7 === true && process.nodes.size !== moved.nodes.size,
    ),
    edit: 'remove those listeners',
  },
  'default-strict-conditions': {
    find: atLenientConditions,
    edit: 'write strict-conditions: false in package.yaml',
  },
  'failed-expressions': {
    find: atFallibleExpressions,
    edit: 'guard each value that may be missing, as in: if x = null then null else x.y, and give each table a last rule',
  },
  'sent-offsets': {
    find: atSentZones,
    edit: 'send the time as a text, which string() makes',
  },
  'held-buffered-requests': {
    find: atChannels(({ name, bufferMs, ackMode }, { processes }) => {
      const triggers = [...processes.values()].flatMap(({ nodes }) =>
        [...nodes.values()].flatMap(messageTriggersOf),
      );
      const holdsStart = triggers.some(
        ({ source }) => source.channel === name && source.ack === 'on-complete',
      );
      return bufferMs !== undefined && (ackMode === 'on-complete' || holdsStart);
    }),
    edit: 'write ack-mode: on-persist, if no sender needs a reply',
  },
  'nested-replies': { find: atNodes(mayLeaveEarlierRequests) },
  'one-content-for-a-key': {
    find: atChannels((channel, model) =>
      transportKindOf(channel)?.hasWorkers === true
        ? !isUsedByProcess(channelUsesOf(model), channel.name)
        : channel.dedupKey === null && transportKindOf(channel) === http && channel.direction !== 'outbound',
    ),
  },
  'own-answers': {
    find: atNodes(
      (node, _, { forms }) =>
        node.kind === 'userTask' &&
        editableFieldsOf(formOf(node, forms)?.schema ?? {}).some(
          ({ type, path }) => CHOICE_TYPES.includes(type) && path.includes('.'),
        ),
    ),
    edit: 'send every answer with the completion',
  },
  'tasks-for-somebody': {
    find: atNodes(
      (node, { rules }) =>
        node.kind === 'userTask' && !rules.isOfOtherEngine && computedPeopleOf(node).length > 0,
    ),
  },
  'default-stable-keys': { find: atProcessesThatSend, edit: 'write stable-keys: false in package.yaml' },
  'default-lost-lock': {
    find: atFreeLostLocks,
    edit: "write lost-lock: free under the channel's task, which then holds for its jobs too",
  },
  'free-probes': { find: (model) => servicesWithCircuit(model).map(({ place }) => place) },
  'chained-tasks': null,
  'successes-complete-calls': {
    find: atChannels((channel, model) => channel.connector === undefined && isCalledOverHttp(channel, model)),
    edit: 'if the service acknowledges with another status than 202 and responds later, map that status to wait under response.statuses',
  },
  'doubt-of-requests': {
    find: atChannels(repeatsInDoubt),
    edit: 'map each status that means work not done by its number under response.statuses',
  },
  'default-key-lifetime': {
    find: atChannels(
      (channel, model) =>
        repeatsInDoubt(channel) && channel.keyLifetimeMs === undefined && isCalledOverHttp(channel, model),
    ),
    edit: 'give the channel a longer key-lifetime, if its service remembers keys for longer',
  },
  'acknowledged-dead-letters': {
    find: atChannels(({ auth, keepsDeadLetters }) => keepsDeadLetters && isSigned(auth?.kind)),
    edit: 'remove dead-letters, if the sender should repeat a refused event',
  },
  'signed-webhook-keys': {
    find: atChannels((channel) => channel.dedupKey === null && namesSignatureOfGitHub(channel)),
    edit: `write dedup-key: =get value(header, "${GITHUB_ID}"), so that earlier events are still known as repeats`,
  },
  'timer-run-parameters': null,
  'schema-references': {
    find: atChannels(
      ({ codec, schemas }) =>
        [null, 'xml', 'csv', 'form'].includes(codec) &&
        ![...(schemas?.values() ?? [])].every(hasPlainReferences),
    ),
    edit: 'allow only a string behind that reference wherever a value must stay text',
  },
  // `stepChangesOf` finds these places.
  'flows-as-programs': null,
  // Lint has findings for these, under one edition or the other.
  'stated-dialects': null,
  'new-findings-count': null,
  'newer-findings-count': null,
  'newest-findings-count': null,
  'computed-values-hidden': null,
  'unrecognised-secrets': null,
  // These refuse a message or a command, and name the cause.
  'exact-schema-numbers': null,
  'xsd-exact-numbers': null,
  'migrations-check-variables': null,
  // These concern only messages, generated types and tests.
  'named-elements': null,
  'typed-labels': null,
  'typed-forms-and-errors': null,
  'test-engine-aborts': null,
};

/** Whether a process of the package may call this one. */
export function isCalled({ processes }: PackageModel, { id }: ProcessDefinition): boolean {
  return [...processes.values()].some(({ nodes }) =>
    [...nodes.values()].some(
      (node) =>
        node.kind === 'callActivity' && (node.called.kind !== 'process' || node.called.processId === id),
    ),
  );
}

function processesGaining(
  rule: keyof Rules,
  model: PackageModel,
  moved: PackageModel,
): readonly ProcessDefinition[] {
  return [...model.processes.values()].filter(
    ({ id, rules }) => !rules[rule] && moved.processes.get(id)?.rules[rule] === true,
  );
}

function computesValues({ nodes, flows, result = [] }: ProcessDefinition): boolean {
  const computes = (node: FlowNode): boolean =>
    ('implementation' in node && node.implementation.kind === 'decision') ||
    readsAndWrites(node).expressions.some(({ names, tree }) => names.length > 0 || !isLiteral(tree));
  return (
    result.length > 0 ||
    [...nodes.values()].some(computes) ||
    [...flows.values()].some(({ condition }) => condition !== null)
  );
}

function isLiteral(tree: Expression): boolean {
  const isNested = tree.kind === 'list' || tree.kind === 'context';
  return isNested ? childExpressions(tree).every(isLiteral) : constantOf(tree) !== undefined;
}

/** Returns the channel's expressions that a step evaluates when it sends. */
function stepExpressionsOf({
  connector,
  cloudEvent,
  computedTarget,
  task,
}: ChannelDefinition): readonly CompiledExpression[] {
  const request = connector === undefined || connector.isOfModel ? [] : requestExpressionsOf(connector);
  return expressionsIn([request, cloudEvent, computedTarget, task?.priority, task?.fairnessKey]);
}

function computesResponse({ isOfModel, result, statuses }: Connector): boolean {
  const hasVariables = [...statuses.values()].some(
    (rule) => rule.kind === 'error' && rule.variables !== null,
  );
  return isOfModel !== true && (result !== null || hasVariables);
}

/** Returns the places of the conditions for which null counts as false. */
function lenientConditionsOf({ flows, nodes, rules }: ProcessDefinition): readonly Place[] {
  const choices = [
    ...[...flows.values()].filter(({ condition }) => condition !== null),
    ...[...nodes.values()].filter(hasCompletionCondition),
  ];
  const others = [...nodes.values()].filter(hasOwnCondition);
  return (rules.hasStrictConditions ? others : [...choices, ...others]).map(({ place }) => place);
}

function hasOwnCondition(node: FlowNode): boolean {
  if (node.kind === 'complexGateway') return node.activationCondition !== null;
  return (
    (isActivity(node) && node.loop?.kind === 'standard' && node.loop.condition !== null) ||
    ('throws' in node && node.throws.length > 0) ||
    (node.kind === 'callActivity' && node.called.kind === 'dispatch')
  );
}

function hasCompletionCondition(node: FlowNode): boolean {
  return (
    (isActivity(node) && node.loop?.kind === 'multiInstance' && node.loop.completionCondition !== null) ||
    (node.kind === 'subProcess' && node.variant.kind === 'adHoc' && node.variant.completionCondition !== null)
  );
}

/** A called process gets stable keys from its caller. */
function issuesKeys(node: FlowNode): boolean {
  const isCall = 'implementation' in node && ['channel', 'registered'].includes(node.implementation.kind);
  return isCall || node.kind === 'callActivity' || sendsOf(node).length > 0;
}

function lostLockOf(model: PackageModel, channel: string): TaskTerms['lostLock'] {
  const own = model.channels.get(channel)?.task?.contract?.terms;
  return (own ?? editionTermsOf(model) ?? DEFAULT_TERMS).lostLock;
}

function mayBeCutShort(model: PackageModel, process: ProcessDefinition, nodeId: string): boolean {
  return canBeInterrupted(process, nodeId) || isCalled(model, process);
}

function isDeadline(node: FlowNode, { id }: ProcessDefinition): boolean {
  const isHandler = node.kind === 'boundaryEvent' || (node.kind === 'startEvent' && node.parentId !== id);
  return (
    isHandler &&
    node.isInterrupting &&
    node.triggers.some(({ kind }) => kind === 'timer' || kind === 'message')
  );
}

function readsTerminalError(node: FlowNode): boolean {
  const triggers = 'triggers' in node ? node.triggers : [];
  const catches = triggers.some(
    (each) => each.kind === 'error' && each.errorCode === 'SUTRA.EXTERNAL_TASK.TERMINAL',
  );
  return catches && namesWrittenBy(node).after.length > 0;
}

/** Whether the node replies on a branch that need not have taken a message, while a sender may wait on another. */
function mayAnswerLosers(reply: FlowNode, process: ProcessDefinition, model: PackageModel): boolean {
  if (!isReply(reply) || !hasLaterSenders(model)) return false;
  const earlier = new Set<FlowNode>([reply]);
  for (const node of earlier) {
    if (messageTriggersOf(node).length > 0) continue;
    if (startsParallelPath(node) || (isActivity(node) && node.loop?.kind === 'multiInstance')) return true;
    const origin = node.kind === 'boundaryEvent' ? node.attachedToId : node.parentId;
    const ids =
      node.incoming.length === 0
        ? [origin]
        : node.incoming.flatMap((id) => process.flows.get(id)?.sourceId ?? []);
    for (const source of ids.flatMap((id) => process.nodes.get(id) ?? [])) earlier.add(source);
  }
  return isCalled(model, process);
}

/** The reply that is left over may be one of a caller. */
function mayLeaveEarlierRequests(reply: FlowNode, process: ProcessDefinition, model: PackageModel): boolean {
  if (!isReply(reply) || !hasLaterSenders(model)) return false;
  const pairs = new ReplyPairs((id) => model.processes.get(id), false);
  return pairs.after(process, reply) === SPARE_REPLY || isCalled(model, process);
}

/** Whether a sender waits for a reply to a message that starts no instance. */
function hasLaterSenders(model: PackageModel): boolean {
  const hasWaitingSender = (node: FlowNode, { id }: ProcessDefinition): boolean =>
    (node.kind !== 'startEvent' || node.parentId !== id) &&
    messageTriggersOf(node).some(
      ({ source }) => model.channels.get(source.channel)?.ackMode === 'on-complete',
    );
  return atNodes(hasWaitingSender)(model, model).length > 0;
}

function schemaText({ schemas }: PackageModel, name: string): string {
  return JSON.stringify([...(schemas.get(name) ?? [])]);
}
