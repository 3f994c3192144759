/** What a worker asks of its engine, call by call, as its own `fetch` sees it. */
import { callKindOf, type CallKind } from '../support/fault-proxy.ts';

export interface MadeCall {
  readonly kind: CallKind;
  readonly path: string;
  /** As it is on the wire. */
  readonly body: string;
  /** The worker has hung up on it. */
  isAbandoned: boolean;
  /** Until its answer began, or there was none; 0 so far. */
  tookMs: number;
}

export class CallRecord {
  readonly made: MadeCall[] = [];

  /** For the option of that name: the runtime's own, and it keeps what was asked. */
  readonly fetch: typeof fetch = async (input, init) => {
    const { pathname: path } = new URL(input instanceof Request ? input.url : input);
    const body = typeof init?.body === 'string' ? init.body : '';
    const call: MadeCall = { kind: callKindOf(path), path, body, isAbandoned: false, tookMs: 0 };
    this.made.push(call);
    const startedAt = performance.now();
    try {
      return await fetch(input, init);
    } finally {
      call.tookMs = performance.now() - startedAt;
      call.isAbandoned = init?.signal?.aborted === true;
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
