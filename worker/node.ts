/**
 * Stops a worker when the process is asked to end. It takes the runtime's `process` where there is one (Node, Bun, Deno 2),
 * so that nothing has to be imported for it.
 */

export interface SignalSource {
  on(name: string, listener: () => void): unknown;
  off(name: string, listener: () => void): unknown;
}

export interface Stoppable {
  stop(): Promise<void>;
}

export interface StopOptions {
  /** Ends the process once every `stop` has resolved, even if a handler that ignores its signal still runs. Default: false. */
  readonly exit?: boolean;
}

const SIGNALS = ['SIGTERM', 'SIGINT'] as const;

interface Registration {
  readonly target: { stop(): Promise<unknown> };
  readonly source: SignalSource;
  readonly exits: boolean;
  readonly forget: () => void;
}

/** A program may load the SDK twice, as `sutra-worker` and as `sutra-engine/worker`, so the copies share their registrations. */
const REGISTRATIONS = Symbol.for('sutra.stopOnSignals');

function registrations(): Set<Registration> {
  return ((globalThis as { [REGISTRATIONS]?: Set<Registration> })[REGISTRATIONS] ??= new Set());
}

/**
 * Stops a worker, an engine or anything else with a `stop` on the first SIGTERM or SIGINT. Afterwards the signals have their
 * usual effect again, so a second one ends the process at once. Without `exit`, the process ends when nothing else keeps it.
 *
 * If a program calls this several times, its workers stop first, then everything else, and only then does the process exit.
 * @param given the options, or a source of signals in the place of the runtime's `process`.
 * @throws Error where there is none.
 * @returns a function that undoes this call.
 * @example
 * stopOnSignals(worker, { exit: true });
 * await worker.start();
 */
export function stopOnSignals(
  worker: Stoppable | { stop(): Promise<unknown> },
  given: SignalSource | StopOptions = {},
): () => void {
  const source = 'on' in given ? given : runtimeProcess();
  const exits = !('on' in given) && exitsBy(given);
  // A rejection stays unhandled, so the runtime reports it and ends with a code of its own.
  const onSignal = (): void => void stopAll(source);
  const forget = (): void => {
    registrations().delete(registration);
    for (const name of SIGNALS) source.off(name, onSignal);
  };
  const registration = { target: worker, source, exits, forget };
  registrations().add(registration);
  for (const name of SIGNALS) source.on(name, onSignal);
  return forget;
}

/** Workers stop first, because their handlers and results still need the engine and the program's other resources. */
async function stopAll(source: SignalSource): Promise<void> {
  const all = [...registrations()].filter((each) => each.source === source);
  for (const { forget } of all) forget();
  const workers = all.filter(({ target }) => isWorker(target));
  const others = all.filter(({ target }) => !isWorker(target));
  if (workers.length > 0) await Promise.all(workers.map(({ target }) => target.stop()));
  await Promise.all(others.map(({ target }) => target.stop()));
  if (all.some(({ exits }) => exits)) runtimeProcess().exit(0);
}

/** The shape decides, because the worker may come from another copy of the SDK. */
function isWorker(target: object): boolean {
  return 'start' in target && 'on' in target;
}

function exitsBy({ exit = false, ...others }: StopOptions): boolean {
  if (typeof exit === 'boolean' && Object.keys(others).length === 0) return exit;
  throw new TypeError('the only option of stopOnSignals is exit, which is true or false');
}

type RuntimeProcess = SignalSource & { exit(code: number): void };

function runtimeProcess(): RuntimeProcess {
  const { process } = globalThis as { readonly process?: Partial<SignalSource> };
  if (typeof process?.on !== 'function' || typeof process.off !== 'function') {
    throw new Error('this runtime has no process whose signals can be listened for');
  }
  return process as RuntimeProcess;
}
