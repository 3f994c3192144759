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
  /** Ends the process once `stop` has resolved, even if a handler that ignores its signal still runs. Default: false. */
  readonly exit?: boolean;
}

const SIGNALS = ['SIGTERM', 'SIGINT'] as const;

/**
 * On the first SIGTERM or SIGINT the worker drains; afterwards the signals have their usual effect again, so that a second one
 * ends the process at once. Without `exit`, the process ends when nothing else keeps it.
 * @param given the options, or a source of signals in the place of the runtime's `process`. @throws Error where there is none.
 * @returns what listens no more.
 */
export function stopOnSignals(
  worker: Stoppable | { stop(): Promise<unknown> },
  given: SignalSource | StopOptions = {},
): () => void {
  const source = 'on' in given ? given : runtimeProcess();
  const exits = !('on' in given) && exitsBy(given);
  const forget = (): void => {
    for (const name of SIGNALS) source.off(name, onSignal);
  };
  function onSignal(): void {
    forget();
    const stopped = worker.stop();
    // A rejection stays unhandled, so the runtime reports it and ends with a code of its own.
    if (exits) void stopped.then(() => runtimeProcess().exit(0));
  }
  for (const name of SIGNALS) source.on(name, onSignal);
  return forget;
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
