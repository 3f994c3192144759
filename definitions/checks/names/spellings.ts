/**
 * Finds a name that a package has only once, and that is one key away from a related name. Names are related if they share a
 * _topic_, such as the fields of one variable or the inputs of one channel. Comparing all names would find too many real words.
 */
import type { Place } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { PackageFacts } from '../types/package-facts.ts';
import type { Suspect } from './suspect.ts';
import { isLikelyTypo, isOneKeyApart, mayBeTypo } from './typos.ts';

export interface Spelling {
  readonly what: 'variable' | 'field' | 'alias' | 'group' | 'code' | 'word';
  readonly name: string;
  readonly topic: string;
  readonly place: Place;
  /** These are related too: the key and the field in `amount: =order.amount`, or a word and the values that it is compared with. */
  readonly related?: readonly string[];
  /** These stand beside the name in one list, so the author means them to differ. */
  readonly siblings?: { has(name: string): boolean };
}

export class Spellings {
  readonly #uses: Spelling[] = [];
  readonly #counts = new Map<string, number>();
  readonly #used = new Map<string, Set<string>>();
  readonly #confirmed = new Map<string, Set<string>>();

  /** Adds a name that may be misspelt. */
  add(use: Spelling): void {
    this.#uses.push(use);
    this.mention(use.topic, use.name);
  }

  /** Adds a name that another check judges. */
  mention(topic: string, name: string): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
    getOrAdd(this.#used, topic, () => new Set()).add(name);
  }

  /** Adds names that are right, because a schema or a scenario has them. */
  confirm(topic: string, names: Iterable<string>): void {
    for (const name of names) getOrAdd(this.#confirmed, topic, () => new Set()).add(name);
  }

  *suspects(facts: PackageFacts): Generator<Suspect> {
    for (const use of this.#uses) {
      const meant = facts.isExhausted ? undefined : this.#meantBy(use, facts);
      if (meant === undefined) continue;
      const { what, name, place } = use;
      const message = `The ${what} ${quoteText(name)} is spelt almost like ${quoteText(meant)}, which the package has too; if they are the same, give both one spelling`;
      yield { code: 'SUTRA.LINT.NAME_MISSPELT', name, place, message };
    }
  }

  #meantBy({ what, name, topic, related = [], siblings }: Spelling, facts: PackageFacts): string | undefined {
    const confirmed = this.#confirmed.get(topic) ?? new Set();
    if (related.includes(name)) return undefined;
    facts.spend(related.length);
    const inOtherCase = related.find((other) => other.toLowerCase() === name.toLowerCase());
    if (what === 'word' && inOtherCase !== undefined) return inOtherCase;
    if (confirmed.has(name)) return undefined;
    const isSingle = this.#counts.get(name) === 1;
    const others = [...confirmed, ...(isSingle ? [...related, ...(this.#used.get(topic) ?? [])] : [])];
    facts.spend(others.length);
    return others.find((other) => {
      if (siblings?.has(other) === true) return false;
      if (what === 'variable' && other !== name && other.toLowerCase() === name.toLowerCase()) return true;
      // Less likeness is enough for a field that the samples lack, and among a package's few aliases.
      const isTelling = isSingle && (what === 'alias' || (what === 'field' && confirmed.has(other)));
      if (isTelling) return isOneKeyApart(name, other);
      return what === 'field' && related.includes(other) ? mayBeTypo(name, other) : isLikelyTypo(name, other);
    });
  }
}
