/** Handles SIGTERM, SIGINT and SIGHUP. The first signal asks for a graceful stop, and a second one for an immediate stop. */

const SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const;
/** Signals within this time count as one, because npx forwards a signal that the terminal has also sent directly. */
const SAME_SIGNAL_MS = 300;

export interface StopListeners {
  readonly onFirst: (signal: NodeJS.Signals) => void;
  readonly onSecond: () => void;
}

/** @returns the function that removes the listeners. */
export function listenForStop({ onFirst, onSecond }: StopListeners): () => void {
  let firstAt: number | null = null;
  const listener = (signal: NodeJS.Signals): void => {
    if (firstAt === null) {
      firstAt = performance.now();
      onFirst(signal);
    } else if (performance.now() - firstAt > SAME_SIGNAL_MS) {
      onSecond();
    }
  };
  for (const signal of SIGNALS) process.on(signal, listener);
  return () => {
    for (const signal of SIGNALS) process.off(signal, listener);
  };
}
