/**
 * These checks need the whole package: they find models and channels that do not fit together.
 *
 * Every channel that a model names must exist and have the right direction; signals need none. Every schema that a channel names
 * must exist. A message type may start only one process, unless its channel has `broadcast`. A call with `q:retry` must be able
 * to fail in a way that is retried, and a model must keep to its channels' contracts. A called process that the package lacks is
 * only a warning, because it may be in another package.
 */
import type { Finding, Place } from '../../base/engine-error.ts';
import { nearestHint } from '../../base/nearest-name.ts';
import { quoteText } from '../../base/quote-text.ts';
import { calledIdsOf } from '../checks/lint/called-processes.ts';
import { TurnBudget } from '../feel.ts';
import { checkExpression } from '../feel/check/check-expression.ts';
import { anyType } from '../feel/check/static-type.ts';
import { requestExpressionsOf } from '../model/connector.ts';
import { messageTypesOverlap } from '../model/message-types.ts';
import {
  type CallActivity,
  type FlowNode,
  messageTriggersOf,
  type ProcessDefinition,
  type SendDefinition,
  type ServiceTask,
  type SourceDefinition,
  startPointsOf,
  type ThrowDefinition,
} from '../model/model.ts';
import type { ChannelDefinition, PackageModel } from '../model/package-model.ts';
import { http, transportKindOf } from '../notations/channels/transports.ts';
import { checkRequests } from '../notations/forms/check-requests.ts';

/** A call throws this error if its answer does not come in time. */
const TIMEOUT = 'SUTRA.CALL.TIMEOUT';

type Channels = PackageModel['channels'];

/** One way in which a model uses a channel. */
interface Use {
  readonly channel: string;
  readonly needs: 'inbound' | 'outbound';
  readonly place: Place;
}

export function crossCheck(
  channels: Channels,
  processes: ReadonlyMap<string, ProcessDefinition>,
  schemas: PackageModel['schemas'],
  maxRetries = Infinity,
): Finding[] {
  const findings: Finding[] = [];
  for (const process of processes.values()) {
    for (const node of process.nodes.values()) {
      for (const use of usesOf(node)) checkUse(use, channels, findings);
      checkContracts(node, channels, findings);
      for (const { source } of messageTriggersOf(node)) checkType(source, channels, findings);
      if (node.kind === 'serviceTask' || node.kind === 'businessRuleTask') {
        checkAnswer(node, channels, findings);
        checkRetry(node, process, channels, findings);
        checkTaskRetry(node, channels, maxRetries, findings);
        checkConnectorInput(node, channels, findings);
        checkJob(node, channels, maxRetries, findings);
      }
      if (node.kind === 'callActivity') checkCall(process, node, processes, findings);
    }
  }
  checkStarts(channels, processes, findings);
  findings.push(...checkRequests(processes, channels));
  for (const channel of channels.values()) {
    if ((channel.folder?.xsd ?? null) === null) checkSchema(channel, channel.schemaName, schemas, findings);
    checkInputSchema(channel, schemas, findings);
  }
  return findings;
}

function report(findings: Finding[], code: string, message: string, place: Place): void {
  findings.push({ code, severity: 'error', message: `${message}.`, place });
}

function usesOf(node: FlowNode): Use[] {
  const takes = messageTriggersOf(node).map(({ source }): Use => ({
    channel: source.channel,
    needs: 'inbound',
    place: source.place,
  }));
  return [...takes, ...sendsOf(node)];
}

function sendsOf(node: FlowNode): Use[] {
  switch (node.kind) {
    case 'intermediateThrowEvent':
    case 'endEvent':
      return node.results.flatMap(thrownBy);
    case 'sendTask':
      return sends(node.send);
    case 'serviceTask':
    case 'businessRuleTask':
      if (node.implementation.kind === 'template' && node.implementation.send !== null)
        return sends(node.implementation.send);
      return node.implementation.kind === 'channel'
        ? [{ channel: node.implementation.channel, needs: 'outbound', place: node.place }]
        : [];
    default:
      return [];
  }
}

function thrownBy(result: ThrowDefinition): Use[] {
  return result.kind === 'message' ? sends(result.send) : [];
}

function sends(send: SendDefinition): Use[] {
  const channel = send.channel ?? constantDestination(send);
  return channel === null ? [] : [{ channel, needs: 'outbound', place: send.place }];
}

/** Evaluates a destination that names no variable. Returns null for any other, which is known only at run time. */
function constantDestination(send: SendDefinition): string | null {
  if (send.destination === null || send.destination.names.length > 0) return null;
  try {
    const value = send.destination.evaluate(() => undefined, new TurnBudget(0));
    return typeof value === 'string' ? value : null;
  } catch {
    return null;
  }
}

function checkUse(use: Use, channels: Channels, findings: Finding[]): void {
  const channel = channels.get(use.channel);
  if (channel === undefined) {
    const hint =
      channels.size === 0
        ? '; channels.yaml declares none'
        : nearestHint(use.channel, [...channels.keys()], quoteText);
    report(
      findings,
      'SUTRA.PACKAGE.CHANNEL_UNKNOWN',
      `There is no channel ${quoteText(use.channel)}${hint}`,
      use.place,
    );
    return;
  }
  if (channel.direction === 'both' || channel.direction === use.needs) return;
  const action = use.needs === 'inbound' ? 'takes messages from' : 'sends to';
  const message = `The model ${action} channel ${quoteText(channel.name)}, which is ${channel.direction}`;
  report(findings, 'SUTRA.PACKAGE.CHANNEL_DIRECTION', message, use.place);
}

function checkType(
  { channel, messageType, place }: SourceDefinition,
  channels: Channels,
  findings: Finding[],
): void {
  const xsd = channels.get(channel)?.folder?.xsd ?? null;
  if (xsd === null) return;
  const names = [...xsd.typeNames, ...xsd.qualifiedTypes];
  if (messageType.kind !== 'exact' || names.length === 0 || names.includes(messageType.value)) return;
  const hint = nearestHint(messageType.value, names, quoteText);
  const message = `The schemas of channel ${quoteText(channel)} have no element ${quoteText(messageType.value)}, so no such message comes${hint}.`;
  findings.push({ code: 'SUTRA.PACKAGE.SCHEMA_UNKNOWN', severity: 'warning', message, place });
}

/** A call without a response channel is answered on the request's own channel, or by the HTTP answer itself. */
function checkAnswer(node: ServiceTask, channels: Channels, findings: Finding[]): void {
  if (node.implementation.kind !== 'channel' || node.responseSource !== null) return;
  const channel = channels.get(node.implementation.channel);
  if (channel?.direction !== 'outbound' || transportKindOf(channel)?.bindForm === 'address') return;
  const message = `No answer can come to this call: channel ${quoteText(channel.name)} is outbound, and there is no q:source for the answer`;
  report(findings, 'SUTRA.PACKAGE.CHANNEL_DIRECTION', message, node.place);
}

/** Reports names that a connector reads and the call's input lacks. Such a parameter or header would silently be left out. */
function checkConnectorInput(
  { id, implementation, params, hasNoInput, place }: ServiceTask,
  channels: Channels,
  findings: Finding[],
): void {
  const channel = implementation.kind === 'channel' ? channels.get(implementation.channel) : undefined;
  if (channel?.connector === undefined || (params.length === 0 && !hasNoInput)) return;
  const names = new Map(['payload', ...params.map(({ name }) => name)].map((name) => [name, anyType]));
  const missing = requestExpressionsOf(channel.connector).flatMap(({ tree, text }) =>
    checkExpression(tree, { names, unknownNames: 'error' }).findings.flatMap(({ code, from, to }) =>
      code === 'SUTRA.FEEL.NAME_UNKNOWN' ? [text.slice(from, to)] : [],
    ),
  );
  for (const name of new Set(missing)) {
    const message = `The request of channel ${quoteText(channel.name)} reads ${quoteText(name)}, which is not in the input of ${quoteText(id)}`;
    report(findings, 'SUTRA.PACKAGE.REQUEST_INPUT_MISSING', message, place);
  }
}

function checkJob(
  { id, implementation, job, place }: ServiceTask,
  channels: Channels,
  maxRetries: number,
  findings: Finding[],
): void {
  if (job === undefined || implementation.kind !== 'channel') return;
  const channel = channels.get(implementation.channel);
  const [header] = Object.keys(job.headers);
  if (
    channel !== undefined &&
    transportKindOf(channel)?.hasWorkers !== true &&
    (header !== undefined || job.type !== null)
  ) {
    const what =
      header === undefined
        ? 'a computed job type'
        : `the header ${quoteText(header)}, which HTTP cannot carry`;
    const message = `Task ${quoteText(id)} has ${what}, so channel ${quoteText(channel.name)} must be a pull channel`;
    report(findings, 'SUTRA.DIALECT.VALUE_INVALID', message, place);
  }
  if (Number(job.retries?.text) > maxRetries) {
    const message = `Task ${quoteText(id)} has ${job.retries?.text ?? ''} retries; sutra.external-task.max-retries is ${maxRetries}`;
    report(findings, 'SUTRA.DIALECT.VALUE_INVALID', message, place);
  }
}

function checkContracts(node: FlowNode, channels: Channels, findings: Finding[]): void {
  const contradicted = 'SUTRA.PACKAGE.CONTRACT_CONTRADICTED';
  const call = 'implementation' in node && node.implementation.kind !== 'template' ? node : null;
  const uses =
    call?.implementation.kind === 'registered'
      ? [{ channel: `registered:${call.implementation.name}`, place: node.place }]
      : sendsOf(node);
  for (const { channel, place } of uses) {
    const { task, effect = task?.contract?.terms.effect } = channels.get(channel) ?? {};
    const [id, name] = [quoteText(node.id), quoteText(channel)];
    if (call === null && task?.contract?.terms.onTerminal === 'suspend') {
      const message = `Channel ${name} has on-terminal: suspend, but ${id} only sends to it, so no call waits that could be suspended`;
      report(findings, contradicted, message, place);
    }
    if (call !== null && call.retry !== null && effect === 'once') {
      const message = `Channel ${name} has effect: once, but the q:retry of ${id} would repeat the work under a new idempotency key`;
      report(findings, contradicted, message, place);
    }
  }
}

interface MessageStart {
  readonly source: SourceDefinition;
  readonly processId: string;
  readonly nodeId: string;
}

/**
 * Reports a `q:retry` that can never apply. A pull channel's request is always delivered, so only a timeout can fail an attempt,
 * and not even that if the model catches the timeout or lists it as not retryable.
 */
function checkRetry(
  { id, implementation, retry, timeoutMs, boundaryEventIds, place }: ServiceTask,
  { nodes }: ProcessDefinition,
  channels: Channels,
  findings: Finding[],
): void {
  if (retry === null || implementation.kind !== 'channel') return;
  if (!transportKindOf(channels.get(implementation.channel))?.hasWorkers) return;
  const isRouted = boundaryEventIds.some((boundaryId) => {
    const boundary = nodes.get(boundaryId);
    return (
      boundary?.kind === 'boundaryEvent' &&
      boundary.triggers.some((trigger) => trigger.kind === 'error' && trigger.errorCode === TIMEOUT)
    );
  });
  const reason =
    timeoutMs === null
      ? 'it has no q:timeout'
      : isRouted
        ? `a boundary event catches ${TIMEOUT}`
        : retry.nonRetryableCodes.includes(TIMEOUT)
          ? `${TIMEOUT} is among its nonRetryableCodes`
          : null;
  if (reason === null) return;
  const message = `The q:retry of ${quoteText(id)} is never used: of a call on a pull channel only the timeout can fail, and ${reason}; to retry a worker's failures, write attempts in place of maxAttempts`;
  report(findings, 'SUTRA.PACKAGE.RETRY_UNUSED', message, place);
}

function checkTaskRetry(
  { id, implementation, taskRetry, place }: ServiceTask,
  channels: Channels,
  maxRetries: number,
  findings: Finding[],
): void {
  if (taskRetry === undefined) return;
  const channel = implementation.kind === 'channel' ? channels.get(implementation.channel) : undefined;
  if (
    channel !== undefined &&
    channel.transport !== http.name &&
    transportKindOf(channel)?.hasWorkers !== true
  ) {
    const message = `The q:retry of ${quoteText(id)} is for the failures of a worker or of an HTTP request, but channel ${quoteText(channel.name)} has no workers and is not http. The engine retries its deliveries by itself; to repeat the whole call after a refusal or a timeout, write maxAttempts`;
    report(findings, 'SUTRA.PACKAGE.RETRY_UNUSED', message, place);
  }
  const { maxAttempts = 0 } = taskRetry;
  if (maxAttempts > maxRetries) {
    const message = `The q:retry of ${quoteText(id)} has ${maxAttempts} attempts; the operator's ceiling is ${maxRetries} (sutra.external-task.max-retries)`;
    findings.push({
      code: 'SUTRA.CHANNELS.CEILING_EXCEEDED',
      severity: 'error',
      message: `${message}.`,
      place,
    });
  }
}

function checkStarts(
  channels: Channels,
  processes: ReadonlyMap<string, ProcessDefinition>,
  findings: Finding[],
): void {
  const earlier: MessageStart[] = [];
  for (const start of [...processes.values()].flatMap(messageStartsOf)) {
    if (channels.get(start.source.channel)?.isBroadcast === true) continue;
    const rival = earlier.find(
      ({ source }) =>
        source.channel === start.source.channel &&
        messageTypesOverlap(source.messageType, start.source.messageType),
    );
    if (rival !== undefined) {
      const message =
        `${quoteText(rival.nodeId)} of process ${quoteText(rival.processId)} and ${quoteText(start.nodeId)} of ` +
        `process ${quoteText(start.processId)} are started by the same messages of channel ${quoteText(start.source.channel)}, which is no broadcast`;
      report(findings, 'SUTRA.PACKAGE.START_AMBIGUOUS', message, start.source.place);
    }
    earlier.push(start);
  }
}

function messageStartsOf(process: ProcessDefinition): MessageStart[] {
  return startPointsOf(process).flatMap(({ nodeId, event }) =>
    event.kind === 'message' ? [{ source: event.source, processId: process.id, nodeId }] : [],
  );
}

/** An unknown process gets only a warning, because a process of another package is looked up when it is called. */
function checkCall(
  caller: ProcessDefinition,
  node: CallActivity,
  processes: ReadonlyMap<string, ProcessDefinition>,
  findings: Finding[],
): void {
  findings.push(...inheritedKeyFindings(caller, node, processes));
  for (const processId of new Set(calledIdsOf(node))) {
    if (processes.has(processId)) continue;
    const aboutKey =
      caller.marks?.keyPassingIds.has(node.id) === true
        ? ` ${quoteText(node.id)} passes all variables, so that process sees the caller's business key; in Camunda 7 it sees null.`
        : '';
    const hint = nearestHint(processId, [...processes.keys()], quoteText);
    const message = `The package has no process ${quoteText(processId)}, which must come from another package of the tenant${hint}.${aboutKey}`;
    findings.push({
      code: 'SUTRA.PACKAGE.CALLED_PROCESS_ELSEWHERE',
      severity: 'warning',
      message,
      place: node.place,
    });
  }
}

/** Warns where a called process reads a business key that it has only because the key is a variable here, and all were passed. */
export function inheritedKeyFindings(
  caller: ProcessDefinition,
  call: FlowNode,
  processes: ReadonlyMap<string, ProcessDefinition>,
): readonly Finding[] {
  if (call.kind !== 'callActivity' || caller.marks?.keyPassingIds.has(call.id) !== true) return [];
  const readerIds = calledIdsOf(call).flatMap((id) => processes.get(id)?.marks?.keyReaderIds ?? []);
  return readerIds.map((id) => ({
    code: 'SUTRA.DIALECT.BEHAVIOUR_DIFFERS',
    severity: 'warning',
    message: `${quoteText(id)} reads the caller's business key, because ${quoteText(call.id)} passes all variables; in Camunda 7 it reads null unless the call names a key`,
    place: call.place,
  }));
}

function checkSchema(
  channel: ChannelDefinition,
  schemaName: string | null,
  schemas: PackageModel['schemas'],
  findings: Finding[],
): void {
  if (schemaName === null || schemas.has(schemaName)) return;
  const folder = schemaName.replace(/^urn:/, '');
  const nearest = schemas.has(folder)
    ? `; schema takes the name of the folder alone, ${quoteText(folder)}`
    : nearestHint(schemaName, [...schemas.keys()], quoteText);
  const hint = schemas.size === 0 ? '; the package has no schemas' : nearest;
  const message = `There is no folder schemas/${schemaName} for channel ${quoteText(channel.name)}${hint}`;
  report(findings, 'SUTRA.PACKAGE.SCHEMA_UNKNOWN', message, channel.place);
}

/** A task's input has no message type by which one of several schemas could be chosen. */
function checkInputSchema(
  channel: ChannelDefinition,
  schemas: PackageModel['schemas'],
  findings: Finding[],
): void {
  const name = channel.task?.contract?.inputSchemaName ?? null;
  checkSchema(channel, name, schemas, findings);
  const folder = name === null ? undefined : schemas.get(name);
  if (folder === undefined || folder.size <= 1 || folder.has('default')) return;
  const message = `The input of channel ${quoteText(channel.name)} needs one schema, but schemas/${name ?? ''} has several and no default.json`;
  report(findings, 'SUTRA.PACKAGE.SCHEMA_UNKNOWN', message, channel.place);
}
