/** A secret that comes and goes within one turn is in neither snapshot. So the turn remembers it, to find its quotations. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isContext, ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';

export class ReplacedSecrets {
  readonly #byName = new Map<string, Set<Value>>();
  /** A loop may replace a long list in each round, whose items are walked only once. */
  readonly #walked = new WeakSet<Context>();

  /** Notes what a variable's old value has under the names, at any depth, unless the new one has it at the same place. */
  note(names: ReadonlySet<string>, key: string, old: Value, now: Value | undefined): void {
    if (old === now || old === null) return;
    if (Array.isArray(old)) {
      const items: readonly Value[] = Array.isArray(now) ? now : [];
      for (const [index, item] of (old as readonly Value[]).entries())
        this.note(names, key, item, items[index]);
    } else if (names.has(key)) {
      getOrAdd(this.#byName, key, () => new Set()).add(old);
    } else if (isContext(old) && !this.#walked.has(old)) {
      this.#walked.add(old);
      for (const [field, inner] of Object.entries(old))
        this.note(names, field, inner, isContext(now) ? ownProperty(now, field) : undefined);
    }
  }

  /** Returns a list of the values under each name. */
  asVariables(): Readonly<Record<string, readonly Value[]>> {
    return Object.fromEntries([...this.#byName].map(([name, values]) => [name, [...values]]));
  }
}
