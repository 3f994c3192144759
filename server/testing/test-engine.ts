/** The types of the test engine. They are public, so this file imports nothing of the engine. */
import type { Task, WorkerOptions } from '../../worker/index.ts';
import type { RegisteredFunction } from '../registered-function.ts';

export interface TestEngineOptions<Handlers = WorkerOptions['channels']> extends Pick<
  WorkerOptions,
  'classify' | 'parseJson' | 'stringify'
> {
  /** Package folders, deployed in this order. Jobs need none. */
  readonly packages?: readonly (string | URL)[];
  /** The engine's `client` gets these, so that its jobs find the channels of that package. */
  readonly tenant?: string;
  readonly module?: string;
  /** This takes the same handlers as a worker's `channels`. Tasks of other channels stay open. */
  readonly handlers?: Handlers;
  /** This takes the same functions as `startEngine`. */
  readonly registered?: Readonly<Record<string, RegisteredFunction>>;
  /** The virtual clock starts at this time. Default: 2030-01-07T09:00:00Z, a Monday. */
  readonly at?: string | Date;
  /** This function stands in for the services that outbound channels call. By default, every request gets 202. */
  readonly fetch?: typeof fetch;
  /** `context.credential(slot)` returns the value under that slot. */
  readonly credentials?: Readonly<Record<string, string>>;
  /** Settings, by the names of their environment variables. The process's own environment is not read. */
  readonly env?: Readonly<Record<string, string>>;
}

export interface TaskFailure {
  readonly task: Task;
  /** This is the error that the handler threw, or the engine's refusal of its result. */
  readonly error: unknown;
  /** No attempt is left. */
  readonly isTerminal: boolean;
}

export interface SentMessage {
  readonly channel: string;
  readonly headers: Readonly<Record<string, string>>;
  /** The body is parsed if it is JSON, and is a string otherwise. */
  readonly body: unknown;
}

/** A method that changes something resolves when the engine has done all the resulting work that needs no time to pass. */
export interface TestEngine<Client> {
  /** `waitForResult`, `waitForInstance` and `sendAndWait` let virtual time pass, up to their `timeout`. `follow` does no work, and only watches. */
  readonly client: Client;
  /** The engine's HTTP API listens here, on loopback. After your own call to it, `advance('PT0S')` does the work that follows. */
  readonly url: string;
  /** The virtual time. A handler's own `Date.now()` stays real. */
  readonly now: Date;
  /** Every failed attempt so far, in order. */
  readonly failures: readonly TaskFailure[];
  /** This lists the messages that processes have sent on channels without workers, in order. */
  readonly sent: readonly SentMessage[];
  /** Lets an ISO-8601 duration such as `P1M` pass, and does all work that falls due, in order. */
  advance(duration: string): Promise<void>;
  /** Completes the oldest open user task at the element, as a person does. Its form checks the variables. */
  completeUserTask(
    elementId: string,
    variables?: Readonly<Record<string, unknown>>,
    options?: { readonly user?: string },
  ): Promise<void>;
  /** Calls any route of the HTTP API, and gives its JSON answer. @throws CallError */
  request<Answer = unknown>(method: string, path: string, body?: unknown): Promise<Answer>;
  /** Aborts handlers that still run, and frees everything. May be called again. */
  stop(): Promise<void>;
}

/** A worker has locked this task. Each method ends the attempt, and resolves when the work that follows is done. */
export interface HeldTask {
  readonly task: Task;
  /** Runs the channel's handler now, and reports its outcome. */
  run(): Promise<void>;
  /** Reports this result, as if the handler had returned it. */
  complete(result?: unknown): Promise<void>;
  /** Reports this error, as if the handler had thrown it. It may be a `BpmnError`. */
  fail(error: Error): Promise<void>;
  /** Lets the lock run out. With `afterWork` the handler runs too, but its report is lost. */
  loseLock(options?: { readonly afterWork?: boolean }): Promise<void>;
}

export interface ExploreOptions {
  /** This many orders are tried. Default: 50. */
  readonly runs?: number;
  /** The same seed gives the same orders. Default: 1. */
  readonly seed?: number;
  /** At most this many attempts of a run fail before their handler begins. Default: 1. */
  readonly failures?: number;
  /** At most this many locks of a run are lost, before or after the work. Default: 1. */
  readonly lostLocks?: number;
  /** At most this many times in a run, the clock moves to the next timer or timeout while tasks are under way. Default: 0. */
  readonly timers?: number;
  /** At most this many attempts of a run do their work and then fail with a `TimeoutError`. Default: 0. */
  readonly timeouts?: number;
  /** Only this order is tried. A failed exploration prints it. */
  readonly replay?: string;
}

/** These members of a test engine let tasks be under way at the same time. */
export interface RaceControls<Client> {
  /** From now on, tasks of exactly these channels are locked and put into `held`. A channel needs no handler for that. */
  hold(...channels: string[]): Promise<void>;
  /** This lists the held tasks that the test has not ended yet, oldest first. */
  readonly held: readonly HeldTask[];
  /**
   * Runs `test` many times, each time on a new, empty engine whose tasks end in another order.
   * @throws Error with the shortest order found in which `test` throws
   */
  explore(test: (engine: TestEngine<Client>) => unknown, options?: ExploreOptions): Promise<void>;
}
