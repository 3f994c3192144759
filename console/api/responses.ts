/** The parts of the API's responses that the console reads. `/openapi.json` describes them in full. */

export type Variables = Readonly<Record<string, unknown>>;

export type Page<Field extends string, Row> = Record<Field, readonly Row[]> & {
  readonly nextCursor: string | null;
};

export interface ValueSearch {
  variable: string | null;
  value: string;
  indexedPaths: readonly string[];
  isHidden: boolean;
  scannedCount: number;
  reachedAt: string | null;
  isComplete: boolean;
}

export interface Timing {
  count: number;
  p50Ms: number;
  p95Ms: number;
  trend: readonly { interval: number; p50Ms: number; p95Ms: number }[];
}

export interface ElementTiming extends Record<'duration' | 'waiting' | 'working', Timing | null> {
  elementId: string;
  name: string | null;
  kind: string;
}

export interface Timings {
  from: string;
  to: string;
  intervalMs: number;
  instanceCount: number;
  sampledCount: number;
  isSampled: boolean;
  isCut: boolean;
  duration: Timing | null;
  elements: readonly ElementTiming[];
}

export interface Owned {
  tenant: string;
  module: string;
}

/** The instance continues when its task is replayed or its result is recorded. */
export const SUSPENDED = 'SUTRA.CORE.SUSPENDED';
/** An administrator has stopped the instance. It can only be cancelled. */
export const BLOCKED = 'SUTRA.CORE.BLOCKED';

export interface ConnectionList {
  connections: readonly (Owned & {
    transport: string;
    channel: string;
    direction: string;
    bind: string;
    state: 'connecting' | 'up' | 'paused' | 'standby' | 'down';
    detail: string | null;
    since: string;
    waiting?: { count: number; oldestAt: string };
  })[];
}

export interface Failure {
  code: string;
  message: string | null;
  elementId: string | null;
}

export interface Instance extends Owned {
  id: string;
  deploymentId: string;
  processId: string;
  businessKey: string | null;
  elementIds: readonly string[] | null;
  status: 'running' | 'failed' | 'completed' | 'terminated';
  turn: number;
  createdAt: string;
  endedAt: string | null;
  failure: Failure | null;
}

export interface Token {
  id: number;
  scopeId: number;
  elementId: string;
  state: 'waiting' | 'joining' | 'failed';
  loop: { total: number | null; completed: number } | null;
}

export interface VariableScope {
  variables: Variables | null;
  hiddenVariables: readonly string[];
}

export interface InnerScope extends VariableScope {
  id: number;
  parentId: number | null;
  elementId: string;
  index: number | null;
  called: { deploymentId: string; processId: string } | null;
}

export interface Wait {
  id: number;
  kind: string;
  elementId: string;
  channel?: string;
  requestChannel?: string;
  dueAt?: string;
  purpose?: string;
  name?: string;
}

export interface InstanceDetail extends Instance, VariableScope {
  tokens: readonly Token[];
  scopes: readonly InnerScope[];
  waits: readonly Wait[];
  parts: { open: number; listed: number };
  aliases: readonly { name: string; value: string }[];
  openTasks: readonly Task[];
  deliveries: readonly Delivery[];
  interruptedCalls?: readonly InterruptedCall[];
}

export interface InterruptedCall {
  number: number;
  state: 'awaited' | 'succeeded' | 'failed' | 'unknown' | 'incident';
  elementId: string;
  channel: string;
  idempotencyKey: string;
  awaitedUntil: string | null;
}

export interface HistoryEntry {
  at: string;
  event: string;
  elementId: string | null;
  detail: Variables;
}

export interface CommandResult {
  status: Instance['status'];
}

export interface Preview extends CommandResult {
  preview: {
    failure: Failure | null;
    tokens: readonly Pick<Token, 'elementId' | 'state'>[];
    endedWaits: readonly Pick<Wait, 'kind' | 'elementId'>[];
    sends: readonly { elementId: string; channel: string }[];
    signals: readonly { name: string }[];
    stores: readonly string[];
    deadJoins: readonly string[];
  };
}

export interface Task extends Owned {
  id: string;
  channel: string;
  instanceId: string;
  deploymentId: string;
  processId: string;
  elementId: string;
  state: 'open' | 'failed' | 'blocked';
  attempts: number;
  retries: number;
  isHeld: boolean;
  isDelayed: boolean;
  lockOwner: string | null;
  lockExpiresAt: string | null;
  visibleAt: string;
  lastError: string | null;
  createdAt: string;
}

export interface Payload {
  body?: unknown;
  bodyBase64?: string;
  headers: Readonly<Record<string, string>>;
}

export interface Delivery {
  id: string;
  channel: string;
  elementId: string;
  state: 'open' | 'poisoned';
  attempts: number;
  lastError: string | null;
}

export interface IncidentCause {
  kind: 'instance-failed' | 'task-terminal' | 'delivery-poisoned' | 'dead-letter' | 'outcome-unknown';
  code: string;
  processId: string | null;
  elementId: string | null;
}

export interface Incident extends IncidentCause, Owned {
  id: string;
  instanceId: string | null;
  businessKey: string | null;
  subjectId: string | null;
  message: string;
  createdAt: string;
}

export interface IncidentGroup extends IncidentCause {
  count: number;
}

export interface IncidentSummary {
  groups: readonly IncidentGroup[];
  incidentCount: number;
  isCut: boolean;
}

export interface DeadLetter extends Owned {
  id: string;
  kind: string;
  channel: string | null;
  signalName: string | null;
  processId: string | null;
  contentType: string | null;
  code: string;
  message: string;
  attempts: number;
  createdAt: string;
}

export interface Deployment extends Owned {
  id: string;
  version: string;
  state: 'active' | 'draining' | 'retired';
  deployedAt: string;
}

export interface Channel {
  name: string;
  transport: string;
  direction: string;
  bind: string;
}

export interface DeploymentDetail extends Deployment {
  load: { liveInstances: number; openTasks: number; outboxRows: number };
  startTimers: readonly { processId: string; elementId: string; dueAt: string }[];
  channels: readonly Channel[] | null;
  processes: readonly { id: string; name: string | null }[] | null;
}

export interface Finding {
  code: string;
  severity: string;
  message: string;
  place: { file?: string; line?: number };
}

export interface Process extends Owned {
  id: string;
  name: string | null;
  version: string;
  deploymentId: string;
  state: 'active' | 'draining';
  startsById: boolean;
  startChannels: readonly string[];
  running: number;
  failed: number;
}

export interface ProcessList {
  processes: readonly Process[];
  isCut: boolean;
}

export interface ProcessDiagram {
  name: string | null;
  xml: string | null;
  elements: readonly {
    id: string;
    name: string | null;
    kind: string;
    parentId: string;
    outgoing: readonly string[];
  }[];
}

export interface ElementStatistics {
  elements: readonly { elementId: string; instances: number; incidents: number }[];
  uncounted: number;
  isCut: boolean;
}

export interface Queue extends Owned {
  channel: string;
  ready: number;
  locked: number;
  delayed: number;
  held: number;
  failed: number;
  oldestReadyAt: string | null;
}

export interface QueueList {
  queues: readonly Queue[];
  isCut: boolean;
}

export interface Throughput {
  from: string;
  intervalMs: number;
  started: readonly number[];
  ended: readonly number[];
  channels: readonly (Owned & { channel: string; completed: readonly number[] })[];
  isCut: boolean;
}

export interface Attempt {
  /** These three are of the receipts of an instance's tasks. */
  channel?: string;
  outcome?: string | null;
  reasonCode?: string | null;
  status: string;
  workerId: string;
  error: string | null;
  endedAt: string;
}

export interface UserTask extends Owned {
  id: string;
  name: string | null;
  elementId: string;
  instanceId: string;
  assignee: string | null;
  candidateUsers: readonly string[];
  candidateGroups: readonly string[];
  dueAt: string | null;
  priority: number;
  createdAt: string;
}

export interface ServicePolicy {
  policyVersion: number;
  policyPreset: string | null;
  retryPolicy: {
    maxAttempts: number;
    initialDelay: string;
    multiplier: number;
    maxDelay: string;
    jitterPercent: number;
  } | null;
  defaultTimeout: string | null;
  maxConcurrent: number | null;
  rateLimitPerMinute: number | null;
  circuit: { failures: number; openFor: string } | null;
}

export interface Service extends Owned {
  name: string;
  channels: readonly string[];
  status: string;
  reason: string | null;
  pauseReason: string | null;
  activeLocks: number | null;
  startedLastMinute: number | null;
  policy: ServicePolicy | null;
}
