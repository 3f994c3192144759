/**
 * People's requests and messages share the `dedup-key` of their channel or start. A person may have typed any key, so a message is not
 * taken for the repeat of a request. The request leaves a note in the inbox beside its key, and a message that finds it is refused.
 */
import { EngineError } from '../../base/engine-error.ts';
import type { InboxKey } from '../store/instances/inbox.ts';
import type { BufferPlan, TurnKey, TurnRequest } from './turn.ts';

const KEY_OF_REQUEST = 'SUTRA.INBOUND.KEY_OF_REQUEST';

interface KeyedTurn {
  readonly dedup: TurnKey | null;
  readonly buffer?: BufferPlan | null | undefined;
}

/** Returns null unless a person's request and a channel's message could both have this key. */
export function requestNoteOf(key: TurnKey | null): InboxKey | null {
  if (key?.isShared !== true) return null;
  const { tenant, module, channel, dedupKey } = key;
  return { tenant, module, channel: noteChannelOf(channel), dedupKey };
}

export function noteChannelOf(channel: string): string {
  return `/sutra/requests/${channel}`;
}

/** Lists the notes that refuse a message. A publication has a key in each module, which is looked up only when it arrives. */
export function refusingNotesOf({ dedup, buffer }: KeyedTurn): readonly InboxKey[] {
  const keys = buffer?.position === null && buffer.inboxKeys !== null ? buffer.inboxKeys : [dedup];
  return keys.map(requestNoteOf).filter((note) => note !== null);
}

export function isRequest({ targets: [target] }: Pick<TurnRequest, 'targets'>): boolean {
  return target?.kind === 'start' && target.request !== undefined;
}

export function isKeyOfRequest(refusal: { readonly code: string }): boolean {
  return refusal.code === KEY_OF_REQUEST;
}

export function takenByRequest(instanceId: string): EngineError {
  return new EngineError(
    KEY_OF_REQUEST,
    `A person's request has started instance ${instanceId} with the dedup key of this message, which may be about something else.`,
    { attributes: { instanceId, retryable: false } },
  );
}
