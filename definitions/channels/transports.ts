/** The transports as data, so that packages are checked without loading one. Other code asks this table and compares no names. */

export interface TransportKind {
  readonly name: string;
  /** Other systems send messages to its channels, and the engine sends to theirs. */
  readonly isRemote: boolean;
  /** A send parks as a task that workers fetch. */
  readonly hasWorkers: boolean;
  readonly defaultAck: 'on-persist' | 'on-complete';
  /** The keys of `channels.yaml` that only some transports accept. */
  readonly keys: readonly (
    | 'auth'
    | 'buffer'
    | 'dead-letters'
    | 'task'
    | 'request'
    | 'response'
    | 'cloudevents'
    | 'max-concurrent-instances'
  )[];
  /** An HTTP path or URL, or derived from the package's labels; see bind.ts. */
  readonly bindForm: 'address' | 'derived';
}

export const http: TransportKind = {
  name: 'http',
  isRemote: true,
  hasWorkers: false,
  defaultAck: 'on-complete',
  keys: ['auth', 'buffer', 'dead-letters', 'request', 'response', 'cloudevents', 'max-concurrent-instances'],
  bindForm: 'address',
};
const internal = { isRemote: false, defaultAck: 'on-persist', bindForm: 'derived' } as const;
export const pull: TransportKind = { name: 'pull', hasWorkers: true, keys: ['task'], ...internal };
export const local: TransportKind = {
  name: 'local',
  hasWorkers: false,
  keys: ['buffer', 'max-concurrent-instances'],
  ...internal,
};
export const transportKinds: readonly TransportKind[] = [http, pull, local];

/** Undefined without a channel, or for an unknown transport. */
export function transportKindOf(
  channel: { readonly transport: string } | undefined,
): TransportKind | undefined {
  return transportKinds.find(({ name }) => name === channel?.transport);
}
