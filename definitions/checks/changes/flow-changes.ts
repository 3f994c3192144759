/** Compares the part of a channel's contract that only its flows show: the fields that they need, and their replies. */
import { quoteText } from '../../../base/quote-text.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { normalForm } from '../../model/variables/normal-form.ts';
import { expressionsOf } from '../../model/variables/reads-and-writes.ts';
import { neededFields, type NeededFields } from '../nulls/needed-fields.ts';
import { causeInType } from '../nulls/null-search.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { mismatch, type Mismatch } from './compare-schemas.ts';
import type { Route } from './receivers.ts';
import { replyChanges } from './reply-changes.ts';

export class FlowChanges {
  readonly #facts: readonly [before: PackageFacts, after: PackageFacts];
  #needs: readonly (NeededFields | null)[] | undefined;
  #forms: ReadonlySet<string> | undefined;

  constructor(before: PackageModel, after: PackageModel) {
    this.#facts = [new PackageFacts(before), new PackageFacts(after)];
  }

  ofReplies(route: Route): readonly Mismatch[] {
    const found = replyChanges(...this.#facts, route);
    return this.#facts.some(({ isExhausted }) => isExhausted) ? this.#tooLarge() : found;
  }

  /** @param mayLack tells whether an old message may lack the field */
  ofNeeds({ old, next }: Route, mayLack: (path: readonly string[]) => boolean): readonly Mismatch[] {
    const [, after] = this.#facts;
    const [was, is] = (this.#needs ??= this.#facts.map(({ parts }) => neededFields(parts)));
    if (!was || !is) return this.#tooLarge();
    const known = new Set(old.flatMap(({ source }) => was.get(source) ?? []).map((path) => path.join('.')));
    return next.flatMap(({ source }) => {
      const type = source && after.payloads.ofSource(source);
      return (is.get(source) ?? [])
        .filter((path) => type !== null && (type.kind === 'any' || causeInType(type, { lack: 'null', path })))
        .filter((path) => !known.has(path.join('.')) && mayLack(path))
        .map((path) => mismatch('unknown', `may lack ${quoteText(path.join('.'))}, which a step now needs`));
    });
  }

  /** A package of any size has no finding while its expressions stay as they are. */
  #tooLarge(): readonly Mismatch[] {
    this.#forms ??= new Set(
      this.#facts.map(({ parts }) => normalForm([...parts.processes.values()].map(expressionsOf))),
    );
    return this.#forms.size > 1 ? [mismatch('unknown', 'depends on flows that are too large to follow')] : [];
  }
}
