/** Collects every obstacle to a migration, so that an operator can remove them all at once. */
import { howToAccept, type MigrationCode } from '../../../base/operate/acceptable.ts';
import type { RefusalReason } from '../state/effect.ts';
import type { Graph } from '../state/graph.ts';

/** A refused migration lists at most this many reasons. It is a guess: more than anyone reads, yet cheap to store and send. */
export const MAX_REASONS = 100;

/** A warning refuses the migration, unless its code is accepted. Its message has names from the models, and no data. */
export interface MigrationWarning {
  readonly processId: string;
  readonly elementId: string;
  readonly message: string;
}

export function keyWarning({ process }: Graph, elementId: string, message: string): MigrationWarning {
  return { processId: process.id, elementId, message };
}

/** Drops the repetitions that the runs of a loop cause. */
export function distinct<Item>(items: readonly Item[]): readonly Item[] {
  return [...new Map(items.map((item) => [JSON.stringify(item), item])).values()];
}

export class MigrationReasons {
  readonly #reasons: RefusalReason[] = [];

  isEmpty(): boolean {
    return this.#reasons.length === 0;
  }

  /** The message of the first reason, the number of other reasons, and the codes to accept if no other obstacle remains. */
  get summary(): string {
    const [first] = this.#reasons;
    const others = this.#reasons.length - 1;
    const text = `${first?.message ?? ''}${others > 0 ? `, and ${others} more reasons` : ''}`;
    if (this.#reasons.some(({ code }) => code === undefined)) return text;
    return `${text}; ${howToAccept([...new Set(this.#reasons.flatMap(({ code }) => code ?? []))])}`;
  }

  addWarnings(code: MigrationCode, warnings: readonly MigrationWarning[]): void {
    for (const { elementId, message } of warnings)
      this.#reasons.push({ elementId, tokenId: null, message, code });
  }

  /** Adds a reason to refuse the migration. `elementId` is from the old model, or null if no single element is concerned. */
  add(elementId: string | null, tokenId: number | null, message: string): void {
    this.#reasons.push({ elementId, tokenId, message });
  }

  /** Returns at most `MAX_REASONS` reasons. If there are more, the last entry says how many were left out. */
  get capped(): readonly RefusalReason[] {
    const reasons = this.#reasons;
    if (reasons.length <= MAX_REASONS) return reasons;
    const shown = reasons.slice(0, MAX_REASONS - 1);
    const message = `and ${reasons.length - shown.length} more reasons`;
    return [...shown, { elementId: null, tokenId: null, message }];
  }
}
