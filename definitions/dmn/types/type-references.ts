/** Resolves references to types, and explains those that cannot be resolved. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { nearestName } from '../../../base/nearest-name.ts';
import { shown } from '../../data/xml/shown.ts';
import type { DmnCode } from '../codes.ts';
import type { DmnModel, TypeReference } from '../model.ts';
import type { FoundType, TypeNames } from './item-names.ts';
import { anyItem } from './item-types.ts';

/** Only this many unknown types get a "did you mean" suggestion, because searching for one is expensive. */
const MAX_SUGGESTIONS = 100;

/** Numeric type names of other engines. The error message suggests `number` for them. */
const numbersElsewhere: ReadonlySet<string> = new Set([
  'integer',
  'int',
  'long',
  'double',
  'float',
  'decimal',
]);

export type KnownType = Exclude<FoundType, { readonly kind: 'uncertain' }>;

const any: KnownType = { kind: 'feel', item: anyItem };

export class TypeReferences {
  readonly names: TypeNames;
  #suggestionCount = 0;

  constructor(names: TypeNames) {
    this.names = names;
  }

  /** Resolves a type reference. Returns `Any` if there is no reference, the type is unknown, or its imported model is missing. */
  find(reference: TypeReference | null, model: DmnModel, report: (finding: Finding) => void): KnownType {
    if (reference === null) return any;
    const found = this.names.find(reference, model);
    if (found?.kind === 'uncertain') return any;
    if (found !== null) return found;
    // Camunda checks nothing against a type that it does not know.
    if (model.dialect !== 'standard') return any;
    const message = `there is no type ${shown(reference.text)}${this.#suggest(reference.text, model)}`;
    report(findingOf('SUTRA.DMN.TYPE_UNKNOWN', reference.place, message));
    return any;
  }

  #suggest(text: string, model: DmnModel): string {
    const name = text.slice(text.indexOf(':') + 1);
    if (numbersElsewhere.has(name)) return '; write number';
    this.#suggestionCount += 1;
    if (this.#suggestionCount > MAX_SUGGESTIONS) return '';
    const nearest = nearestName(name, this.names.namesIn(model));
    return nearest === null ? '' : `; did you mean ${shown(nearest)}?`;
  }
}

export function findingOf(code: DmnCode, place: Place, message: string): Finding {
  return { code, severity: 'error', message, place };
}
