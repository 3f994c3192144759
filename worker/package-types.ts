/** Checks a program against the types that `sutra types` writes. Nothing here exists at run time. */
import type { BpmnError } from './errors.ts';
import type { TaskResult } from './http/body.ts';
import type { ChannelOptions, WorkerOptions } from './options/worker-options.ts';
import type { HandlerContext, Task } from './task.ts';

/** The shape of a generated `Types`. An intersection adds another package, or the channels of jobs. */
export interface PackageTypes {
  /** For the name of each pull channel, this has `{ input, result }`, and `errors` if the channel declares them. */
  readonly tasks: object;
  /** For the path of each inbound HTTP channel, this has its body. */
  readonly messages: object;
  /** For the name of each inbound channel, this has its body. */
  readonly inbound: object;
  /** For the id of each process, this has its variables. */
  readonly variables: object;
  /** The variables of the processes that can be started by their id. */
  readonly starts: object;
  /** For the id of each user task, this has the variables that complete it. */
  readonly userTasks: object;
  /** Its keys are the names of the signals that the package catches. */
  readonly signals: object;
}

export type InputOf<Channel> = Channel extends { readonly input: infer Input } ? Input : never;
export type ResultOf<Channel> = Channel extends { readonly result: infer Result } ? Result : never;

type Returned<Channel> = ResultOf<Channel> | TaskResult;

/** The handler gets a `BpmnError` that takes only the `errors` of its channel, or any code if that declares none. */
type CheckedHandler<Channel> = (
  task: Task<InputOf<Channel>>,
  context: HandlerContext & {
    readonly BpmnError: new (
      code: Channel extends { readonly errors: infer Code } ? Code : string,
      variables?: Readonly<Record<string, unknown>> | null,
      message?: string,
    ) => BpmnError;
  },
) => Returned<Channel> | Promise<Returned<Channel>>;

type HandlerOf<Channel> =
  | CheckedHandler<Channel>
  | (Omit<ChannelOptions<InputOf<Channel>>, 'handler'> & { readonly handler: CheckedHandler<Channel> });

/**
 * Handlers for some or all of the channels. Each one's context has the `BpmnError` of its channel. Use
 * `Required<CheckedHandlers<Types>>` to demand all.
 */
export type CheckedHandlers<Types extends PackageTypes> = {
  readonly [Name in keyof Types['tasks']]?: HandlerOf<Types['tasks'][Name]>;
};

/** This is `never` unless `Types` is generated, so that `Worker<Bodies>` keeps its meaning. */
export type TypedWorkerOptions<Types> = Types extends PackageTypes
  ? Omit<WorkerOptions, 'channels'> & { readonly channels: CheckedHandlers<Types> }
  : never;
