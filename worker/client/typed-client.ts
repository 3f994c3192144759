/**
 * These types make `new Client<Types>(…)` work. The class itself has no type parameter, because its methods must go on taking any string, also
 * in programs that extend it. So the exported constructor has further signatures, which return a stricter view of it.
 */
import type { ClientOptions } from '../options.ts';
import type { InputOf, PackageTypes, ResultOf } from '../package-types.ts';
import type * as T from './client-types.ts';
import { Client as UntypedClient } from './client.ts';
import type { AnyTransaction, SqlTransaction } from './sql-libraries.ts';
import type { TransactionClient, TransactionOptions } from './transaction-client.ts';

/** A job that carries the type of its result. The property does not exist at run time. */
interface Job<Result> extends T.StepReference {
  readonly '~result'?: Result;
}

/** `processId` tells the alternatives apart. */
type InstanceOf<Types extends PackageTypes> = {
  [Id in keyof Types['variables']]: T.Instance<Types['variables'][Id]> & { readonly processId: Id };
}[keyof Types['variables']];

/** Types that an earlier release wrote lack some members, and then allow anything in their place. */
type MemberOf<Types, Name extends string, Fallback> =
  Types extends Record<Name, infer Member> ? Member : Record<string, Fallback>;

/** The types of a package with `edition: 4` have its labels, by `tenant/module`. */
interface Labelled<Modules = object> {
  readonly modules: Modules;
}

type FormsOf<Types> = MemberOf<Types, 'userTasks', Readonly<Record<string, unknown>>>;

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
}

type SqlArguments = [transaction: SqlTransaction, options?: TransactionOptions | undefined];

interface TypedMethods<Types extends PackageTypes> {
  inTransaction(...given: SqlArguments): TypedTransactionClient<Types>;
  send<Path extends keyof Types['messages']>(
    path: Path,
    body: Types['messages'][Path],
    options?: T.SendOptions,
  ): Promise<T.Sent>;
  start<Id extends keyof Types['starts']>(
    processId: Id,
    variables?: Types['starts'][Id],
    options?: T.StartOptions,
  ): Promise<T.Started>;
  enqueue<Channel extends keyof Types['tasks']>(
    channel: Channel,
    input: InputOf<Types['tasks'][Channel]>,
    options?: T.EnqueueOptions,
  ): Promise<T.Enqueued & Job<ResultOf<Types['tasks'][Channel]>>>;
  setSchedule<Channel extends keyof Types['tasks']>(
    name: string,
    options: Omit<T.ScheduleOptions, 'channel' | 'input'> & {
      readonly channel: Channel;
      readonly input: InputOf<Types['tasks'][Channel]>;
    },
  ): Promise<T.Schedule>;
  getInstance(id: string, options?: T.CallOptions): Promise<InstanceOf<Types>>;
  waitForInstance(id: string, options?: T.WaitOptions): Promise<InstanceOf<Types>>;
  getStep<Result>(job: Job<Result>, options?: T.CallOptions): Promise<T.Step<Result>>;
  waitForResult<Result>(job: Job<Result>, options?: T.WaitOptions): Promise<Result>;
}

interface FurtherMethods<Types extends PackageTypes> extends Pick<
  Client,
  'cancelInstance' | 'cancelJob' | 'getUserTask'
> {
  inTransaction(transaction: AnyTransaction, options?: TransactionOptions): TypedTransactionClient<Types>;
  findInstances<Id extends keyof Types['variables']>(
    key: string,
    options?: Omit<T.InstanceFilter, 'processId'> & { readonly processId?: Id },
  ): Promise<T.InstancePage<T.InstanceSummary & { readonly processId: Id }>>;
  listUserTasks<Element extends keyof FormsOf<Types>>(
    options?: Omit<T.UserTaskFilter, 'processId' | 'elementId'> & {
      readonly processId?: keyof Types['variables'];
      readonly elementId?: Element;
    },
  ): Promise<T.UserTaskPage<UserTaskAt<Element>>>;
  completeUserTask<Element extends keyof FormsOf<Types>>(
    task: string | { readonly id: string; readonly elementId?: Element },
    variables: FormsOf<Types>[Element],
    options?: T.CompleteOptions,
  ): Promise<T.ChangedInstance>;
  sendSignal(
    name: keyof MemberOf<Types, 'signals', unknown>,
    payload?: unknown,
    options?: T.SignalOptions,
  ): Promise<T.Signalled>;
}

interface TypedTransactionLists<Types extends PackageTypes> extends TypedTransactionClient<Types> {
  sendMany<Channel extends keyof Types['inbound']>(
    channel: Channel,
    messages: readonly (T.MessageItem<Types['inbound'][Channel]> & T.Place)[],
  ): Promise<void>;
  enqueueMany<Channel extends keyof Types['tasks']>(
    channel: Channel,
    jobs: readonly T.JobItem<InputOf<Types['tasks'][Channel]>>[],
  ): Promise<void>;
}

/** These methods came after release 0.4.0. They stand first in an intersection, so that a call finds this `inTransaction`. */
export interface LaterMethods<Types extends PackageTypes> extends Pick<Client, 'follow'> {
  inTransaction(transaction: AnyTransaction, options?: TransactionOptions): TypedTransactionLists<Types>;
  sendMany<Path extends keyof Types['messages']>(
    path: Path,
    messages: readonly T.MessageItem<Types['messages'][Path]>[],
    options?: T.CallOptions,
  ): Promise<T.Sent[]>;
  enqueueMany<Channel extends keyof Types['tasks']>(
    channel: Channel,
    jobs: readonly T.JobItem<InputOf<Types['tasks'][Channel]>>[],
    options?: T.CallOptions,
  ): Promise<(T.Enqueued & Job<ResultOf<Types['tasks'][Channel]>>)[]>;
}

/** @deprecated Use `ClientFor`. This part of it never grows, because programs of release 0.3.0 may implement it. */
export interface TypedClient<Types extends PackageTypes>
  extends
    TypedMethods<Types>,
    Omit<Client, keyof TypedMethods<Types> | keyof FurtherMethods<Types> | keyof LaterMethods<Types>> {}

/** @deprecated Use `ClientFor`. This type lacks `follow` and the methods for lists, because programs of release 0.4.0 may implement it. */
export interface PackageClient<Types extends PackageTypes> extends TypedClient<Types>, FurtherMethods<Types> {
  inTransaction(...given: SqlArguments): TypedTransactionClient<Types>;
  inTransaction(transaction: AnyTransaction, options?: TransactionOptions): TypedTransactionClient<Types>;
}

/** @deprecated Use `ClientFor`, which also checks that a start has its required inputs. */
export type FollowingClient<Types extends PackageTypes> = LaterMethods<Types> & PackageClient<Types>;

/** The types of a package have this member if one of its processes has an input that is not optional. */
interface WithRequiredInputs {
  readonly requiredInputs: object;
}

/** The typed client of a package with required inputs. It cannot start such a process without variables. */
export interface InputCheckingClient<Types extends PackageTypes>
  extends LaterMethods<Types>, PackageClient<Types> {
  inTransaction(transaction: AnyTransaction, options?: TransactionOptions): TypedTransactionLists<Types>;
  inTransaction(...given: SqlArguments): TypedTransactionClient<Types>;
  start<Id extends Exclude<keyof Types['starts'], keyof MemberOf<Types, 'requiredInputs', never>>>(
    processId: Id,
    variables?: Types['starts'][Id],
    options?: T.StartOptions,
  ): Promise<T.Started>;
  start<Id extends keyof Types['starts']>(
    processId: Id,
    variables: Types['starts'][Id],
    options?: T.StartOptions,
  ): Promise<T.Started>;
}

/** The types of a package have this member if the replies on one of its paths have schemas. */
interface WithReplies {
  readonly replies: object;
}

type RepliesOf<Types> = MemberOf<Types, 'replies', never>;

/** These signatures stand first in an intersection. A path without a typed reply finds the plain ones behind them. */
export interface ReplyMethods<Types extends PackageTypes> {
  send<Path extends keyof Types['messages'] & keyof RepliesOf<Types>>(
    path: Path,
    body: Types['messages'][Path],
    options?: T.SendOptions,
  ): Promise<T.Sent<RepliesOf<Types>[Path]>>;
  sendMany<Path extends keyof Types['messages'] & keyof RepliesOf<Types>>(
    path: Path,
    messages: readonly T.MessageItem<Types['messages'][Path]>[],
    options?: T.CallOptions,
  ): Promise<T.Sent<RepliesOf<Types>[Path]>[]>;
}

/**
 * The type of `new Client<Types>(…)`. In generic code the compiler replaces a tested type by its constraint, so the second parameter
 * is tested instead of `Types`.
 */
export type ClientFor<Types extends PackageTypes, Tested = Types> = Tested extends WithReplies
  ? ReplyMethods<Types> &
      (Tested extends WithRequiredInputs ? InputCheckingClient<Types> : FollowingClient<Types>)
  : Tested extends WithRequiredInputs
    ? InputCheckingClient<Types>
    : FollowingClient<Types>;

/** It is an interface, so that a program can add members to it as it can to a class. */
// oxlint-disable-next-line typescript/no-empty-object-type
export interface Client extends UntypedClient {}

declare const ClientBase: new (options: ClientOptions) => Client;

/** Only a class has a `prototype` that the compiler does not compare with that of a typed subclass. */
declare class ClientClass extends ClientBase {}

/** The compiler compares a subclass with `typeof Client` by putting `any` for `Types`. This is then `any` too, so the subclass fits. */
type Constructed<Types extends PackageTypes, IsComplete> = (IsComplete extends true
  ? ClientFor<Types>
  : PackageClient<Types>) &
  (unknown extends Types ? Types : unknown);

type PlainConstructor = typeof ClientClass;

/**
 * These signatures match no call without a type argument. The plain one comes last, where `InstanceType` looks. They are
 * overloads of one interface, because no subclass would be assignable to an intersection of them.
 */
interface TypedConstructor<IsComplete> extends PlainConstructor {
  new <Types extends PackageTypes>(
    options: PackageTypes extends Types ? never : ClientOptions,
    ...unlessLabelled: PackageTypes extends Types ? [] : Types extends Labelled ? [never] : []
  ): Constructed<Types, IsComplete>;
  new <Types extends PackageTypes>(
    options: Types extends Labelled<infer Modules> ? ClientOptions & Modules[keyof Modules] : never,
  ): Constructed<Types, IsComplete>;
}

// oxlint-disable-next-line typescript/no-empty-object-type
export interface ClientConstructor extends TypedConstructor<false> {}

export const Client: TypedConstructor<true> = UntypedClient;
