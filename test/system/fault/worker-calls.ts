/** What a worker asks of its engine, call by call, as its own `fetch` sees it. */
import { callKindOf, type CallKind } from '../../support/fault-proxy.ts';

export interface MadeCall {
  readonly kind: CallKind;
  readonly path: string;
  /** As it is on the wire. */
  readonly body: string;
  /** Why the worker has hung up on it; null: it has not. */
  abandonedFor: string | null;
  readonly startedAt: number;
  /** When its answer began, or there was none, by the monotonic clock; null so far. */
  endedAt: number | null;
}

export class CallRecord {
  readonly made: MadeCall[] = [];

  /** For the option of that name: the runtime's own, and it keeps what was asked. */
  readonly fetch: typeof fetch = async (input, init) => {
    const { pathname: path } = new URL(input instanceof Request ? input.url : input);
    const body = typeof init?.body === 'string' ? init.body : '';
    const call: MadeCall = {
      kind: callKindOf(path),
      path,
      body,
      abandonedFor: null,
      startedAt: performance.now(),
      endedAt: null,
    };
    this.made.push(call);
    try {
      return await fetch(input, init);
    } finally {
      call.endedAt = performance.now();
      if (init?.signal?.aborted === true) call.abandonedFor = String(init.signal.reason);
    }
  };

  /** By path, so by task; in order. */
  ofKind(kind: CallKind): ReadonlyMap<string, readonly MadeCall[]> {
    const byPath = new Map<string, MadeCall[]>();
    for (const call of this.made) {
      if (call.kind === kind) byPath.set(call.path, [...(byPath.get(call.path) ?? []), call]);
    }
    return byPath;
  }
}
