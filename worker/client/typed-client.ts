/** The type of `createClient<Types>(…)`: a stricter view of a `Client`. Nothing here exists at run time. */
import type { InputOf, PackageTypes, ResultOf } from '../package-types.ts';
import type * as T from './client-types.ts';
import type { Client } from './client.ts';
import type { AnyTransaction } from './sql-libraries.ts';
import type { TransactionClient, TransactionOptions } from './transaction-client.ts';

/** A job that carries the type of its result. The property does not exist at run time. */
interface Job<Result> extends T.StepReference {
  readonly '~result'?: Result;
}

/** `processId` tells the alternatives apart. */
type InstanceOf<
  Types extends PackageTypes,
  Ids extends keyof Types['variables'] = keyof Types['variables'],
> = {
  [Id in Ids]: T.Instance<Types['variables'][Id]> & { readonly processId: Id };
}[Ids];

/** The types of a package have `replies` if the replies on one of its paths have schemas. */
type ReplyOf<Types, Path> = Types extends { readonly replies: infer Replies }
  ? Path extends keyof Replies
    ? Replies[Path]
    : unknown
  : unknown;

/** The types of a package have `requiredInputs` if one of its processes has an input that is not optional. */
type IdsWithRequiredInputs<Types> = Types extends { readonly requiredInputs: infer Inputs }
  ? keyof Inputs
  : never;

/** A check of `elementId` tells the alternatives apart. */
type UserTaskAt<Element> = Element extends string ? T.UserTask & { readonly elementId: Element } : never;

interface TypedTransactionClient<Types extends PackageTypes> {
  send<Channel extends keyof Types['inbound']>(
    channel: Channel,
    body: Types['inbound'][Channel],
    options?: Parameters<TransactionClient['send']>[2],
  ): Promise<void>;
  enqueue<Channel extends keyof Types['tasks']>(
    channel: Channel,
    input: InputOf<Types['tasks'][Channel]>,
    options?: Parameters<TransactionClient['enqueue']>[2],
  ): Promise<void>;
  sendMany<Channel extends keyof Types['inbound']>(
    channel: Channel,
    messages: readonly (T.MessageItem<Types['inbound'][Channel]> & T.Place)[],
  ): Promise<void>;
  enqueueMany<Channel extends keyof Types['tasks']>(
    channel: Channel,
    jobs: readonly T.JobItem<InputOf<Types['tasks'][Channel]>>[],
  ): Promise<void>;
}

interface TypedMethods<Types extends PackageTypes> {
  inTransaction(transaction: AnyTransaction, options?: TransactionOptions): TypedTransactionClient<Types>;
  send<Path extends keyof Types['messages']>(
    path: Path,
    body: Types['messages'][Path],
    options?: T.SendOptions,
  ): Promise<T.Sent<ReplyOf<Types, Path>>>;
  sendAndWait<Path extends keyof Types['messages']>(
    path: Path,
    body: Types['messages'][Path],
    options?: T.SendAndWaitOptions,
  ): Promise<T.Sent<ReplyOf<Types, Path>>>;
  sendMany<Path extends keyof Types['messages']>(
    path: Path,
    messages: readonly T.MessageItem<Types['messages'][Path]>[],
    options?: T.CallOptions,
  ): Promise<T.Sent<ReplyOf<Types, Path>>[]>;
  start<Id extends Exclude<keyof Types['starts'], IdsWithRequiredInputs<Types>>>(
    processId: Id,
    variables?: Types['starts'][Id],
    options?: T.StartOptions,
  ): Promise<T.Started>;
  start<Id extends keyof Types['starts']>(
    processId: Id,
    variables: Types['starts'][Id],
    options?: T.StartOptions,
  ): Promise<T.Started>;
  enqueue<Channel extends keyof Types['tasks']>(
    channel: Channel,
    input: InputOf<Types['tasks'][Channel]>,
    options?: T.EnqueueOptions,
  ): Promise<T.Enqueued & Job<ResultOf<Types['tasks'][Channel]>>>;
  enqueueMany<Channel extends keyof Types['tasks']>(
    channel: Channel,
    jobs: readonly T.JobItem<InputOf<Types['tasks'][Channel]>>[],
    options?: T.CallOptions,
  ): Promise<(T.Enqueued & Job<ResultOf<Types['tasks'][Channel]>>)[]>;
  setSchedule<Channel extends keyof Types['tasks']>(
    name: string,
    options: Omit<T.ScheduleOptions, 'channel' | 'input'> & {
      readonly channel: Channel;
      readonly input: InputOf<Types['tasks'][Channel]>;
    },
  ): Promise<T.Schedule>;
  getInstance(id: string, options?: T.CallOptions): Promise<InstanceOf<Types>>;
  getInstanceByKey<Id extends keyof Types['variables']>(
    key: string,
    options?: Omit<T.InstanceKeyOptions, 'processId'> & { readonly processId?: Id },
  ): Promise<InstanceOf<Types, Id> | null>;
  waitForInstance(id: string, options?: T.WaitOptions): Promise<InstanceOf<Types>>;
  getStep<Result>(job: Job<Result>, options?: T.CallOptions): Promise<T.Step<Result>>;
  waitForResult<Result>(job: Job<Result>, options?: T.WaitOptions): Promise<Result>;
  findInstances<Id extends keyof Types['variables']>(
    key: string,
    options?: Omit<T.InstanceFilter, 'processId'> & { readonly processId?: Id },
  ): Promise<T.InstancePage<T.InstanceSummary & { readonly processId: Id }>>;
  listUserTasks<Element extends keyof Types['userTasks']>(
    options?: Omit<T.UserTaskFilter, 'processId' | 'elementId'> & {
      readonly processId?: keyof Types['variables'];
      readonly elementId?: Element;
    },
  ): Promise<T.UserTaskPage<UserTaskAt<Element>>>;
  completeUserTask<Element extends keyof Types['userTasks']>(
    task: string | { readonly id: string; readonly elementId?: Element },
    variables: Types['userTasks'][Element],
    options?: T.CompleteOptions,
  ): Promise<T.ChangedInstance>;
  sendSignal(
    name: keyof Types['signals'],
    payload?: unknown,
    options?: T.SignalOptions,
  ): Promise<T.Signalled>;
}

/** A client whose calls are checked against the `Types` that `sutra types` writes. */
export interface ClientFor<Types extends PackageTypes>
  extends TypedMethods<Types>, Omit<Client, keyof TypedMethods<Types>> {}
