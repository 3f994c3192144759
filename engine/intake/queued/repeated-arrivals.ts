/**
 * Refuses a queued message that has no key from its sender, and may or may not be a repeat. A person decides about its dead letter.
 * The consumer's mark is a header, so that it is stored with a message that has to wait.
 *
 * R1 A first delivery gets a key of its own, so that a try after a commit with an unknown outcome is a duplicate.
 * R2 A redelivery without a key is refused. An answer to a call is not, because the call takes only one.
 * R3 A file is refused if another claim has taken its name and content. Its own claim, as after a kill, is a duplicate.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { newId } from '../../../base/new-id.ts';
import { sha256 } from '../../../base/sha256.ts';
import { ARRIVAL_HEADER } from '../../codec/decode.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { InboundDelivery } from '../../ports/transport.ts';
import { findBufferedDuplicates } from '../../store/buffer/messages.ts';
import { findInboxRows } from '../../store/instances/inbox.ts';
import { isOwnRepeat, SUBMISSION_HEADER } from '../../store/instances/submissions.ts';
import { echoesCall } from '../../turns/buffer-plan.ts';
import type { TurnRequest } from '../../turns/turn.ts';

type Headers = InboundDelivery['headers'];

const FIRST_PREFIX = 'first:';

export function deliveryMark(isRedelivered: boolean): Headers {
  return { [ARRIVAL_HEADER]: isRedelivered ? 'redelivered' : FIRST_PREFIX + newId() };
}

/** @param claim a name that stays the same until the file has left the folder */
export function fileMark(claim: string): Headers {
  const claimId = sha256(claim)
    .toString('hex', 0, 16)
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  return { [ARRIVAL_HEADER]: 'file', [SUBMISSION_HEADER]: claimId };
}

/** Returns the key of a first delivery (R1). */
export function ownKeyOf({ headers }: InboundDelivery): string | null {
  const mark = headers[ARRIVAL_HEADER];
  return mark?.startsWith(FIRST_PREFIX) === true ? mark : null;
}

/** @throws EngineError SUTRA.INBOUND.REDELIVERED (R2) */
export function refuseRedelivery({ headers }: InboundDelivery, { dedup, targets }: TurnRequest): void {
  if (headers[ARRIVAL_HEADER] !== 'redelivered' || dedup !== null) return;
  if (targets.length > 0 && targets.every(echoesCall)) return;
  throw new EngineError(
    'SUTRA.INBOUND.REDELIVERED',
    'The broker has delivered this message again, and it has no key that tells whether it was taken the first time.',
    { attributes: { retryable: false } },
  );
}

/** Returns the message's key if only a file's name and content make it. */
export function fileKeyOf({ headers }: InboundDelivery, { dedup }: TurnRequest): TurnRequest['dedup'] {
  return headers[ARRIVAL_HEADER] === 'file' && dedup?.dedupKey === headers['idempotency-key'] ? dedup : null;
}

export function repeatedFile(): EngineError {
  return new EngineError(
    'SUTRA.INBOUND.FILE_REPEATED',
    'An earlier file with this name and content was taken. If this one is new work, give it another name.',
    { attributes: { retryable: false } },
  );
}

/** Checks a waiting message before its turn, whose commit would delete a duplicate. @throws EngineError SUTRA.INBOUND.FILE_REPEATED */
export async function refuseRepeatedFile(
  runner: StatementRunner,
  delivery: InboundDelivery,
  request: TurnRequest,
): Promise<void> {
  const key = fileKeyOf(delivery, request);
  if (key === null) return;
  // The buffer is read first, because its message may be delivered at this very moment.
  const buffered = (await findBufferedDuplicates(runner, [key])).find(({ isExpired }) => !isExpired);
  const isTaken = buffered !== undefined || (await findInboxRows(runner, [key], [])).rows.length > 0;
  if (isTaken && !(await isOwnRepeat(runner, request, buffered?.id))) throw repeatedFile();
}

/** The dead letter of a repeated file has its claim as its key, so that a retry takes it as new work. */
export function asLetter(delivery: InboundDelivery, { code }: EngineError): InboundDelivery {
  const { [SUBMISSION_HEADER]: claimId, 'line-number': line } = delivery.headers;
  if (code !== 'SUTRA.INBOUND.FILE_REPEATED' || claimId === undefined) return delivery;
  const key = line === undefined ? claimId : `${claimId} ${line}`;
  return { ...delivery, headers: { ...delivery.headers, 'idempotency-key': key } };
}
