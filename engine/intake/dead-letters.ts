/**
 * Stores permanently refused messages as dead letters, and replays them at an operator's request.
 *
 * K1 A message is stored after its refusal. The sender gets the refusal either way, and sends again if it gets no answer.
 * K2 The commit of the replayed turn deletes the letter. Of two concurrent replays, one gets `NOT_FOUND`.
 * K3 A permanent refusal of a replay is recorded in the letter. A temporary refusal changes nothing.
 * K4 A letter outlives its key, so one whose key was taken is never replayed. A possible repeat is stored only if its sender gets no answer.
 */
import { EngineError } from '../../base/engine-error.ts';
import { parseWithValues } from '../../definitions/data/values/value-codec.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import type { TurnBudget } from '../../definitions/feel.ts';
import { sentMarksOf } from '../codec/sender-marks.ts';
import type { MessageReader } from '../codec/thread/message-reader.ts';
import { withheldText } from '../core/secrets/masking.ts';
import type { ChannelRoute, LiveDeployment } from '../deployments/routing.ts';
import { sameStart } from '../deployments/start-points.ts';
import type { InboundDelivery } from '../ports/transport.ts';
import { errorLabel } from '../scheduler/refusal.ts';
import { refusalKind } from '../scheduler/refusal.ts';
import { deleteWaiting, lockWaiting } from '../store/buffer/waiting.ts';
import {
  deleteDeadLetters,
  insertDeadLetters,
  readLetterRoom,
  refuseDeadLetter,
  resolveDeadLetterIncidents,
  type DeadLetterKind,
  type DeadLetterWrite,
} from '../store/dead-letters.ts';
import type { Database } from '../store/driver/database.ts';
import { readDeadLetter, type DeadLetterRow } from '../store/queries/dead-letters.ts';
import { deleteSent, lockSent, type SentRow } from '../store/send-queue.ts';
import { startTimeKey } from '../store/triggers/start-timers.ts';
import type { Log, Meter } from '../telemetry/observe.ts';
import { isOtherContent, mayBeRepeat } from '../turns/content-digest.ts';
import {
  isPermanentMessageRefusal,
  keyOfRefused,
  messageLetter,
  reasonOf,
  shownRefusal,
} from '../turns/dead-letter.ts';
import { isKeyOfRequest } from '../turns/request-note.ts';
import { busyError } from '../turns/turn-answers.ts';
import { turnFor, type SubmitTurn, type TurnAnswer, type TurnRequest } from '../turns/turn.ts';
import { commandCause, type Actor } from './command-cause.ts';
import { DeadLetterReport, type LetterCounts } from './dead-letter-report.ts';
import { unawaited } from './held/buffered-requests.ts';
import { startOf, startTarget } from './process-starts.ts';
import { secretOfRefusal, type LetterAddress } from './refused-secrets.ts';
import { deliveryOf } from './sent-messages.ts';

export interface DeadLettersOptions {
  readonly database: Database;
  readonly submit: SubmitTurn;
  /**
   * Builds the turn in the same way as for any message of the channel. A replay is refused, not buffered: the person who asked for it
   * gets the answer. @throws EngineError of the refusal.
   */
  readonly requestOf: (delivery: InboundDelivery, isCorrected: boolean) => Promise<TurnRequest>;
  readonly live: () => readonly LiveDeployment[];
  readonly reader: MessageReader;
  readonly budget: () => TurnBudget;
  readonly maxCount: number;
  readonly meter: Meter;
  readonly log: Log;
}

/** An operator's correction replaces parts of the message. An undefined member keeps the dead letter's value. */
export interface LetterCorrection {
  readonly body: Uint8Array | undefined;
  readonly contentType: string | undefined;
}

export interface ReplayedLetter {
  readonly instanceId: string;
  /** The message had already been accepted earlier, so the replay did nothing. */
  readonly isDuplicate: boolean;
}

export type SentJob = Pick<SentRow, 'id' | 'tenant' | 'module' | 'channel' | 'body'>;

/** Adds a job idempotently. The result's `instanceId` is the id of the job's run. @throws EngineError if the job is refused */
export type AddJob = (job: SentJob) => Promise<ReplayedLetter>;

type Replaced = 'kept' | 'busy' | 'full';

/** A replay reads its letter at most this often if the letter keeps changing. */
const MAX_READS = 3;

export class DeadLetters {
  readonly #options: DeadLettersOptions;
  readonly #report: DeadLetterReport;

  constructor(options: DeadLettersOptions) {
    this.#options = options;
    this.#report = new DeadLetterReport(options);
  }

  /** Reports the dead letters that a commit has written. */
  counted(counts: LetterCounts): void {
    this.#report.counted(counts);
  }

  /** Tells whether the tenant has room for a dead letter, and reports it if not. */
  async hasRoom(tenant: string, kind: DeadLetterKind): Promise<boolean> {
    const { hasRoom } = await readLetterRoom(this.#options.database, tenant, this.#options.maxCount);
    if (!hasRoom) this.counted({ kept: [], dropped: [kind] });
    return hasRoom;
  }

  /** Stores a dead letter if the channel keeps them. Returns the refusal to throw, with the letter's id if one was stored. */
  async keep(route: ChannelRoute, delivery: InboundDelivery, refusal: unknown): Promise<unknown> {
    const { channel } = route;
    if (
      !channel.keepsDeadLetters ||
      !(refusal instanceof EngineError) ||
      !isPermanentMessageRefusal(refusal) ||
      mayBeRepeat(refusal)
    ) {
      return refusal;
    }
    return this.store(route, delivery, refusal);
  }

  /** Stores a dead letter for any refusal, including those that `keep` would not store. */
  async store(route: ChannelRoute, delivery: InboundDelivery, refusal: EngineError): Promise<EngineError> {
    const { channel } = route;
    const { database, budget, maxCount, log } = this.#options;
    const letter = messageLetter(
      delivery,
      await keyOfRefused(route, delivery, this.#options.reader, budget()),
      withoutSecretKeys(refusal, delivery, this.#options.live()),
    );
    try {
      const [kept] = await insertDeadLetters(database, [letter], maxCount);
      if (kept === undefined) {
        this.counted({ kept: [], dropped: ['message'] });
        return refusal;
      }
      if (kept.attempts === 1) this.counted({ kept: ['message'], dropped: [] });
      return refusalOf(kept.id, refusal);
    } catch (error) {
      log.error('dead-letter.not-kept', {
        channel: channel.name,
        code: refusal.code,
        cause: errorLabel(error),
      });
      return refusal;
    }
  }

  /**
   * Replaces a row of the send queue with a dead letter of the same id. The letter gets no key, so it overwrites no other letter,
   * because its sender cannot send it again. Returns `busy` if the row is locked or gone.
   */
  keepSent(row: SentRow, refusal: EngineError): Promise<Replaced> {
    const { id, kind } = row;
    return this.#replace(
      { ...messageLetter(unawaited(deliveryOf(row)), null, refusal), id, kind },
      lockSent,
      deleteSent,
    );
  }

  /** Replaces a message that has waited for room with a dead letter. */
  keepWaiting(id: string, delivery: InboundDelivery, refusal: EngineError): Promise<Replaced> {
    return this.#replace({ ...messageLetter(delivery, null, refusal), id }, lockWaiting, deleteWaiting);
  }

  async #replace(
    letter: DeadLetterWrite,
    lock: typeof lockSent,
    remove: (...values: Parameters<typeof lockSent>) => Promise<unknown>,
  ): Promise<Replaced> {
    const { database, maxCount } = this.#options;
    const outcome = await database.transaction(async (transaction) => {
      if ((await lock(transaction, [letter.id])).length === 0) return 'busy';
      if ((await insertDeadLetters(transaction, [letter], maxCount)).length === 0) return 'full';
      await remove(transaction, [letter.id]);
      return 'kept';
    });
    if (outcome === 'kept') this.counted({ kept: [letter.kind], dropped: [] });
    return outcome;
  }

  /**
   * Processes a dead letter as if it had just arrived. Only messages and jobs can be corrected.
   * @throws EngineError SUTRA.DEAD_LETTER.NOT_FOUND, SUTRA.DEAD_LETTER.NOT_A_MESSAGE, SUTRA.DEAD_LETTER.START_GONE, or the
   * refusal of the message
   */
  async replay(
    id: string,
    correction: LetterCorrection | null,
    actor: Actor = null,
    addJob?: AddJob,
  ): Promise<ReplayedLetter> {
    for (let reads = 0; reads < MAX_READS; reads += 1) {
      const letter = await readDeadLetter(this.#options.database, id);
      if (letter === null) throw notFound(id);
      const isJob = letter.kind === 'job' && addJob !== undefined;
      // A correction can give another key to a job, and to a message whose key comes from its `dedup-key`.
      const mayHaveNewKey = correction !== null && (isJob || isKeyOfRequest(letter));
      if (mayBeRepeat(letter) || (hasTakenKey(letter) && !mayHaveNewKey)) throw takenKey(letter);
      if (lacksBody(letter) && correction?.body === undefined) throw missingBody(letter);
      if (correction !== null && letter.kind !== 'message' && !isJob) {
        throw new EngineError(
          'SUTRA.DEAD_LETTER.NOT_A_MESSAGE',
          `Dead letter ${id} is a ${letter.kind}; only the body of a message can be corrected.`,
          { attributes: { deadLetterId: id } },
        );
      }
      const replayed = await (isJob
        ? this.#replayJob(letter, correction, addJob)
        : this.#replay(letter, correction, actor));
      if (replayed === null) continue;
      const isCorrected = correction !== null;
      this.#options.log.info('dead-letter.replayed', { deadLetterId: id, ...replayed, isCorrected });
      return replayed;
    }
    throw busyError(id);
  }

  /** @throws EngineError SUTRA.DEAD_LETTER.NOT_FOUND */
  async discard(id: string): Promise<void> {
    const { database, meter, log } = this.#options;
    const [discarded] = await database.transaction(async (runner) => {
      const gone = await deleteDeadLetters(runner, [id]);
      if (gone.length > 0) await resolveDeadLetterIncidents(runner, [id]);
      return gone;
    });
    if (discarded === undefined) throw notFound(id);
    meter.add('sutra_dead_letters_discarded_total', 1, { kind: discarded.kind });
    log.info('dead-letter.discarded', { deadLetterId: id, kind: discarded.kind });
  }

  /** Returns null if the dead letter has gone or changed since it was read. */
  async #replay(
    letter: DeadLetterRow,
    correction: LetterCorrection | null,
    actor: Actor,
  ): Promise<ReplayedLetter | null> {
    const { id, attempts } = letter;
    try {
      const request = await this.#requestOf(letter, correction);
      const answer = await this.#options.submit({
        ...request,
        settles: { kind: 'deadLetter', id, attempts },
        cause: commandCause({ command: 'replay', reason: null, deadLetterId: id }, actor),
      });
      if (answer.kind === 'gone') return null;
      if (answer.kind === 'refused') throw answer.error;
      if (answer.kind === 'busy') throw busyError(id);
      const taken = takenAs(answer);
      if (taken === null) throw new Error(`the replay of letter ${id} was answered ${answer.kind}`);
      this.#count(taken.isDuplicate ? 'duplicate' : 'applied');
      return taken;
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      const refusal = withoutSecretKeys(error, letter, this.#options.live());
      if (isPermanentMessageRefusal(error)) await this.#noteRefusal(letter, refusal);
      throw refusalOf(id, forReader(refusal, letter));
    }
  }

  /** Adds the job first and deletes the letter afterwards. The job's idempotency key makes a second replay harmless. */
  async #replayJob(
    letter: DeadLetterRow,
    correction: LetterCorrection | null,
    addJob: AddJob,
  ): Promise<ReplayedLetter> {
    const { database } = this.#options;
    const { id, tenant, module, channel } = letter;
    const body = correction?.body ?? letter.body;
    try {
      const added = await addJob({ id, tenant, module, channel: channel ?? '', body });
      await database.transaction((transaction) =>
        Promise.all([deleteDeadLetters(transaction, [id]), resolveDeadLetterIncidents(transaction, [id])]),
      );
      this.#count(added.isDuplicate ? 'duplicate' : 'applied');
      return added;
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      if (refusalKind(error) === 'refused') await this.#noteRefusal(letter, error);
      throw refusalOf(id, error);
    }
  }

  async #requestOf(letter: DeadLetterRow, correction: LetterCorrection | null): Promise<TurnRequest> {
    const { tenant, module, channel, headers } = letter;
    if (letter.kind !== 'message' || channel === null) return this.#startOf(letter);
    const contentType = correction?.contentType ?? letter.contentType;
    const body = correction?.body ?? letter.body;
    return this.#options.requestOf(
      { tenant, module, channel, headers, contentType, body },
      correction !== null,
    );
  }

  /** The start is replayed in the active deployment, because that version may have removed the cause. */
  #startOf({
    tenant,
    module,
    processId,
    startEventId,
    trigger,
    signalName,
    headers,
    body,
  }: DeadLetterRow): TurnRequest {
    const wanted = { tenant, module, processId: processId ?? '', startEventId: startEventId ?? '' };
    const start = sameStart(this.#options.live(), { ...wanted, trigger: trigger ?? 0, signalName });
    if (start === null) {
      throw new EngineError(
        'SUTRA.DEAD_LETTER.START_GONE',
        `No active deployment of ${tenant}/${module} has the start event ${wanted.startEventId} of process ${wanted.processId} any more.`,
        { attributes: { ...wanted, retryable: false } },
      );
    }
    const signal = signalName === null ? {} : { signal: parseWithValues(body.toString('utf8')) as Value };
    const signalSecrets = sentMarksOf(headers);
    const given = { trigger: start.trigger, ...signal, ...(signalSecrets && { signalSecrets }) };
    const target = startTarget(start, startOf(start.startEventId, given));
    const at = headers['scheduled-at'];
    return { ...turnFor(target), dedup: at === undefined ? null : startTimeKey(start, Date.parse(at)) };
  }

  /** A letter without its body, or whose key was taken, keeps its code, because only that stops its replay (K4). */
  async #noteRefusal(letter: DeadLetterRow, error: EngineError): Promise<void> {
    this.#count('refused');
    if (!hasTakenKey(letter) && !lacksBody(letter))
      await refuseDeadLetter(this.#options.database, letter, reasonOf(error, letter.headers));
  }

  #count(outcome: 'applied' | 'duplicate' | 'refused'): void {
    this.#options.meter.add('sutra_dead_letters_replayed_total', 1, { outcome });
  }
}

function notFound(deadLetterId: string): EngineError {
  const message = `there is no dead letter ${deadLetterId}`;
  return new EngineError('SUTRA.DEAD_LETTER.NOT_FOUND', message, { attributes: { deadLetterId } });
}

function lacksBody({ code }: DeadLetterRow): boolean {
  return code === 'SUTRA.INBOUND.BODY_NOT_KEPT';
}

function missingBody({ id: deadLetterId, code }: DeadLetterRow): EngineError {
  const message = `The body of dead letter ${deadLetterId} was too large to keep. Retry it with a body, or discard it.`;
  return new EngineError(code, message, { attributes: { deadLetterId, retryable: false } });
}

function hasTakenKey(letter: DeadLetterRow): boolean {
  return isOtherContent(letter) || isKeyOfRequest(letter);
}

function takenKey({ id: deadLetterId, code }: DeadLetterRow): EngineError {
  const message = `Dead letter ${deadLetterId} has the key of a request that was accepted. Discard it, and if it is other work, send it under a new key.`;
  return new EngineError(code, message, {
    attributes: { deadLetterId, retryable: false },
  });
}

/** Returns null if the message was not taken. For a broadcast, the result names the first instance. */
function takenAs(answer: TurnAnswer): ReplayedLetter | null {
  if (answer.kind === 'duplicate') return { instanceId: answer.instanceId, isDuplicate: true };
  const first = answer.kind === 'applied' ? answer.instances[0] : undefined;
  return first === undefined ? null : { instanceId: first.instanceId, isDuplicate: false };
}

/** The operator who replays a letter is a reader. */
function forReader(refusal: EngineError, { headers }: DeadLetterRow): EngineError {
  const message = shownRefusal(refusal, headers);
  return message === refusal.message ? refusal : withMessage(refusal, message);
}

function withoutSecretKeys(
  refusal: EngineError,
  to: LetterAddress,
  live: readonly LiveDeployment[],
): EngineError {
  const secret = secretOfRefusal(refusal, to, live);
  return secret === undefined ? refusal : withMessage(refusal, withheldText(secret, 'reason'));
}

/** The attributes of a refusal may quote the body too. */
function withMessage({ code, attributes: { retryable } }: EngineError, message: string): EngineError {
  return new EngineError(code, message, { attributes: retryable === undefined ? {} : { retryable } });
}

/** Returns a copy of the refusal with the dead letter's id among its attributes. */
function refusalOf(deadLetterId: string, refusal: EngineError): EngineError {
  const { code, message, attributes, place } = refusal;
  return new EngineError(code, message, {
    attributes: { ...attributes, deadLetterId },
    ...(place === undefined ? {} : { place }),
    cause: refusal,
  });
}
