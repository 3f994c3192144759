/** The API's responses and their parts, under the console's names. `npm run docs` generates each schema that is named here. */
import type * as api from './generated/schemas.ts';

/** An instance with this failure code continues when its task is retried, or when the task's result is recorded. */
export const SUSPENDED = 'SUTRA.CORE.SUSPENDED';
/** An administrator has stopped the instance. It can only be abandoned. */
export const BLOCKED = 'SUTRA.CORE.BLOCKED';

export type Variables = Readonly<Record<string, unknown>>;

export type Page<Field extends string, Row> = Record<Field, readonly Row[]> & {
  readonly nextCursor: string | null;
  readonly warnings?: readonly string[];
};

export type ValueSearch = api.ValueSearch;
export type RetriedLetter = api.ReplayDeadLetterAnswer;
export type People = api.People;
export type Retention = api.Retention;
export type TeamFigures = api.TeamFigures;
export type Reassignment = api.Reassignment;
export type RequestForm = api.RequestForm;
export type RequestFormList = api.RequestFormList;
export type OwnRequest = api.OwnRequest;
export type OwnRequestDetail = api.OwnRequestDetail;
export type Timing = api.Timing;
export type ElementTiming = Timings['elements'][number];
export type Timings = api.Timings;
export type Owned = Pick<Instance, 'tenant' | 'module'>;
export type ConnectionList = api.ConnectionList;
export type Failure = NonNullable<Instance['failure']>;
export type Instance = api.Instance;
export type Token = InstanceDetail['tokens'][number];
export type RevealedInstance = api.RevealedInstance;
export type Wait = api.Wait;
export type InstanceDetail = api.InstanceDetail;
export type InterruptedCall = NonNullable<InstanceDetail['interruptedCalls']>[number];
export type HistoryEntry = api.History['entries'][number];
export type CommandResult = Pick<api.CommandAnswer, 'status'>;
export type RetryResult = Required<Pick<api.CommandAnswer, 'retriedCount' | 'leftCount'>>;
export type Preview = Required<Pick<api.CommandAnswer, 'status' | 'preview'>>;
export type RerunAnswer = api.RerunAnswer;
export type StreamEvent = api.StreamEvent;
export type ListedRun = api.ListedRun;
export type Task = api.Task;
export type Payload = Pick<api.DeadLetterDetail, 'body' | 'bodyBase64' | 'headers'>;
export type Delivery = api.OpenDelivery;
export type FailingChannelList = api.FailingChannelList;
export type FailingChannel = FailingChannelList['channels'][number];
export type IncidentCause = Omit<IncidentGroup, 'count'>;
export type Incident = api.Incident;
export type IncidentGroup = api.IncidentGroup;
export type IncidentSummary = api.IncidentSummary;
export type DeadLetter = api.DeadLetter;
export type Deployment = api.Deployment;
export type Channel = api.Channel;
export type DeploymentDetail = api.DeploymentDetail;
export type Finding = api.FindingList['findings'][number];
export type Process = ProcessList['processes'][number];
export type ProcessList = api.ProcessList;
export type ProcessDiagram = api.ProcessDiagram;
export type ElementStatistics = api.ElementStatistics;
export type Queue = QueueList['queues'][number];
export type QueueList = api.QueueList;
export type Throughput = api.Throughput;
export type Attempt = Pick<Step['executions'][number], 'status' | 'workerId' | 'error' | 'endedAt'> &
  Partial<Pick<api.Attempts['attempts'][number], 'channel' | 'outcome' | 'reasonCode'>>;
export type UserTask = api.UserTask;
export type ServicePolicy = NonNullable<Service['policy']>;
export type Service = api.Service;
export type AuditEntry = api.AuditEntry;
export type Refusal = Ceiling['refused'][number];
export type Ceiling = api.CeilingList['ceilings'][number];
export type Reload = NonNullable<api.CeilingList['lastReload']>;
export type DrawnTable = NonNullable<DecisionStep['table']>;
export type DecisionStep = Decision['steps'][number];
export type Decision = api.MadeDecision;
export type Hold = api.Hold;
export type SplitStatus = api.SplitStatus;
export type Operation = api.Operation;
export type SubjectErasure = api.SubjectErasure;
export type OperationDryRun = api.OperationDryRun;
export type OperationItem = api.OperationItem;
export type Principal = api.Principal;
export type Key = api.Key;
export type Backlog = api.Backlog;
export type ReplayPreview = api.ReplayPreview;
export type Run = api.RunSummary;
export type Step = api.Step;
export type Schedule = api.Schedule;
export type Setting = NonNullable<api.SettingList['settings']>[number];
export type UserTaskDetail = api.UserTaskDetail;
export type UserTaskPage = api.UserTaskPage;
export type Worker = api.Worker;
export type TimerStart = api.TimerStart;
