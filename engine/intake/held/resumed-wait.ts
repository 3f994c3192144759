/**
 * Lets the sender of an accepted message wait for its reply again, after a hold has ended.
 *
 * The sender repeats the message, so its credentials and its content are checked as those of any duplicate. But the repetition can
 * have no effect. A plain one would count as new once its key has expired, is computed in another way, or was freed by a dead letter.
 */
import { EngineError } from '../../../base/engine-error.ts';
import type { BufferedOutcome, InboundOutcome } from '../../ports/transport.ts';
import { readBufferedMessage } from '../../store/buffer/messages.ts';
import type { Database } from '../../store/driver/database.ts';
import type { TurnRequest } from '../../turns/turn.ts';
import type { BufferedRequests } from './buffered-requests.ts';

export interface ResumedWait {
  readonly request: TurnRequest;
  /** This is null if the channel holds no sender. */
  readonly requestId: string | null;
  readonly take: (request: TurnRequest) => Promise<InboundOutcome | BufferedOutcome>;
}

/**
 * @param acceptedAs the id that the first answer gave, of an instance or of a buffered message
 * @throws EngineError SUTRA.INBOUND.MESSAGE_FORGOTTEN
 */
export async function resumeWait(
  database: Database,
  held: BufferedRequests,
  { request, requestId, take }: ResumedWait,
  acceptedAs: string,
): Promise<InboundOutcome | BufferedOutcome> {
  const { buffer: _buffer, mail: _mail, ...unstored } = request;
  const { dedup } = request;
  if (dedup === null) throw forgotten();
  const { tenant, module, channel, dedupKey } = dedup;
  const key = { tenant, module, channel, dedupKey };
  // The buffer is read first, because an instance may take its message at this very moment.
  const stored = await readBufferedMessage(database, acceptedAs);
  const isStored =
    stored?.tenant === tenant &&
    stored.module === module &&
    stored.channel === channel &&
    stored.dedupKey === dedupKey;
  if (isStored) {
    const outcome = { instanceId: null, messageId: acceptedAs, isDuplicate: true };
    return requestId === null ? outcome : { answered: held.answerTo({ id: acceptedAs, ...key }), ...outcome };
  }
  // A turn without targets is either a duplicate, or is refused.
  try {
    return await take({ ...unstored, targets: [], isBroadcast: false });
  } catch (refusal) {
    const isUnknown = refusal instanceof EngineError && refusal.code === 'SUTRA.INBOUND.NOT_CORRELATED';
    throw isUnknown ? forgotten(refusal) : refusal;
  }
}

function forgotten(cause?: unknown): EngineError {
  return new EngineError(
    'SUTRA.INBOUND.MESSAGE_FORGOTTEN',
    'The channel no longer has the key of this message, so its reply cannot be found. It was not taken again.',
    { cause },
  );
}
