/** Compares each duplicate with the request that has taken its key: in an earlier commit, in the buffer, or earlier in this batch. */
import { compareContent, refusalOfContent, storedDigestOf } from '../../turns/content-digest.ts';
import type { BufferState } from '../read/buffer-state.ts';
import { inboxText } from './key-texts.ts';
import type { AppliedTurn, ReadyTurn } from './ready-turn.ts';

export interface KnownDigests {
  /** The digests that earlier commits have recorded, by the `inboxText` of their keys. */
  readonly recordedDigests: ReadonlyMap<string, string>;
  readonly buffer: BufferState | null;
}

export class RepeatedKeys {
  readonly #known: KnownDigests;
  readonly #applied = new Map<string, string | undefined>();
  /** These digests are of the messages that this batch buffers, by their ids. */
  readonly #buffered = new Map<string, string>();

  constructor(known: KnownDigests) {
    this.#known = known;
  }

  /** Returns the turn's answer, or a refusal if the turn is no true repeat. */
  check({ dedup, content }: ReadyTurn, answer: AppliedTurn): AppliedTurn {
    if (content === undefined || dedup === null) return answer;
    const text = inboxText(dedup);
    if (answer.kind === 'applied') this.#applied.set(text, storedDigestOf(content));
    if (answer.kind !== 'duplicate' && answer.kind !== 'buffered') return answer;
    if (answer.kind === 'buffered' && !answer.isDuplicate) {
      this.#buffered.set(answer.messageId, content.digest);
      return answer;
    }
    const first =
      answer.kind === 'duplicate'
        ? (this.#known.recordedDigests.get(text) ?? this.#applied.get(text))
        : this.#bufferedDigest(text, answer.messageId);
    const mismatch = compareContent(content, first);
    if (mismatch === null) return answer;
    const named =
      answer.kind === 'duplicate' ? { instanceId: answer.instanceId } : { messageId: answer.messageId };
    return { kind: 'refused', error: refusalOfContent(mismatch, named) };
  }

  /** An expired message may have passed its key on to one of this batch. */
  #bufferedDigest(text: string, messageId: string): string | null | undefined {
    const stored = this.#known.buffer?.duplicates.get(text);
    return stored?.id === messageId ? stored.contentDigest : this.#buffered.get(messageId);
  }
}
