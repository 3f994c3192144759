/** A turn that is ready to be applied, and the steps that apply it. */
import { EngineError } from '../../../base/engine-error.ts';
import type { AdvanceResult } from '../../core/state/effect.ts';
import type { Stimulus } from '../../core/state/stimulus.ts';
import type { PlaceInSequence } from '../../ports/transport.ts';
import type { AliasKey } from '../../store/instances/aliases.ts';
import type { InboxKey } from '../../store/instances/inbox.ts';
import type { KeyContent } from '../../turns/content-digest.ts';
import type { PartChoice } from '../../turns/instance-parts.ts';
import type { InstanceWork, JournalEntry } from '../../turns/instance-work.ts';
import type { DryTurn } from '../../turns/turn-preview.ts';
import type {
  BufferedAnswer,
  InstanceTarget,
  Mail,
  StartTarget,
  Target,
  BufferPlan,
  TurnKey,
} from '../../turns/turn.ts';

/** A turn that has locked the row that it settles, and whose targets are known. */
export interface ReadyTurn {
  readonly index: number;
  readonly targets: readonly Target[];
  readonly isBroadcast: boolean;
  /** No instance gets a stimulus, so the turn only settles its row. */
  readonly settlesOnly: boolean;
  readonly dedup: TurnKey | null;
  readonly content?: KeyContent | undefined;
  /** The turn's own settlement removes the delivery that the message answers. */
  readonly settlesDelivery: boolean;
  /** The part of the snapshot that the turn concerns, if the stimulus does not name it. Otherwise it is null. */
  readonly partId: number | null;
  /** The journal records this as the cause of the turn. */
  readonly cause: JournalEntry | null;
  readonly isDry: boolean;
  /** This is null if the turn's message is never buffered. */
  readonly buffer: BufferPlan | null;
  /** What a mailbox needs to keep the turn's message. A message without it is taken at once or refused. */
  readonly mail?: Mail | undefined;
  readonly sequence?: PlaceInSequence | undefined;
}

export type AppliedTurn =
  | {
      readonly kind: 'applied';
      readonly instanceIds: readonly string[];
      readonly callId?: number | undefined;
    }
  | { readonly kind: 'duplicate'; readonly instanceId: string }
  | BufferedAnswer
  | { readonly kind: 'previewed'; readonly turn: DryTurn }
  | { readonly kind: 'busy' }
  | { readonly kind: 'refused'; readonly error: EngineError };

/** An accepted attempt holds the result of a stimulus. The instance does not change until the attempt is committed. */
export interface AcceptedAttempt {
  readonly kind: 'accepted';
  readonly work: InstanceWork;
  readonly stimulus: Stimulus;
  readonly result: Extract<AdvanceResult, { kind: 'advanced' }>;
  readonly choice: PartChoice;
}

export type Attempt =
  | AcceptedAttempt
  | { readonly kind: 'busy' }
  | { readonly kind: 'refused'; readonly error: EngineError };

/** One pass over a batch, as the rules for buffered messages and publications use it. */
export interface TurnSteps {
  /** Applies the turn by the rules of its channel. */
  route(turn: ReadyTurn): AppliedTurn;
  /** Turns the answer of a duplicate into a refusal if it may have other content. */
  compare(turn: ReadyTurn, answer: AppliedTurn): AppliedTurn;
  attempt(target: StartTarget | InstanceTarget, turn: ReadyTurn): Attempt;
  commit(attempts: readonly AcceptedAttempt[], turn: ReadyTurn): AppliedTurn;
  /** The instance that has received the message with this key. */
  recordedFor(key: InboxKey): string | undefined;
  record(key: InboxKey, instanceId: string): void;
  /** The instances that had the alias when the batch read it, oldest first. */
  holdersOf(key: AliasKey): readonly string[];
  /** The instance that holds the unique alias, or null. */
  uniqueHolder(key: AliasKey): string | null;
  /** Returns null if the batch has not locked the instance. */
  workOf(instanceId: string): InstanceWork | null;
}

export function notCorrelated(): EngineError {
  return new EngineError(
    'SUTRA.INBOUND.NOT_CORRELATED',
    'No waiting instance matches the message: it does not exist, has ended, or does not wait on this channel now.',
    { attributes: { retryable: false } },
  );
}
