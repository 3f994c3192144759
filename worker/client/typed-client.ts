/**
 * `new Client<Types>(…)`. The class itself has no type parameter: its methods must go on taking any string, also in
 * programs that extend it. So the exported constructor has a second signature, which returns a stricter view of it.
 */
import type { ClientOptions } from '../options.ts';
import type { InputOf, PackageTypes, ResultOf } from '../package-types.ts';
import type * as T from './client-types.ts';
import { Client as UntypedClient } from './client.ts';
import type { TransactionClient } from './transaction-client.ts';

/** A job that remembers the type of its result. The property is never there. */
interface Job<Result> extends T.StepReference {
  readonly '~result'?: Result;
}

/** `processId` tells the alternatives apart. */
type InstanceOf<Types extends PackageTypes> = {
  [Id in keyof Types['variables']]: T.Instance<Types['variables'][Id]> & { readonly processId: Id };
}[keyof Types['variables']];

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

interface TypedMethods<Types extends PackageTypes> {
  inTransaction(...given: Parameters<UntypedClient['inTransaction']>): TypedTransactionClient<Types>;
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

/** A `Client` whose channels, bodies, results and variables are checked against `Types`. */
export interface TypedClient<Types extends PackageTypes>
  extends TypedMethods<Types>, Omit<UntypedClient, keyof TypedMethods<Types>> {}

/** Without a type argument it matches no call. It stands first, because `InstanceType` takes the last signature. */
type TypedConstructor = new <Types extends PackageTypes>(
  options: PackageTypes extends Types ? never : ClientOptions,
) => TypedClient<Types>;

export type Client = UntypedClient;
export const Client = UntypedClient as TypedConstructor & typeof UntypedClient;
