/**
 * Resolves the type names in decision models.
 *
 * - A name is first looked up as written: in the model, then among FEEL's types. After that its prefix decides where to look.
 * - A prefix is an XML prefix, as in DMN 1.1 (`ns1:tLoan`), or an import's name and a dot (`loans.tLoan`). The longest matching
 *   import name wins. A type of a nested import needs both import names.
 * - An import without a name makes the imported types visible under their own names.
 */
import type { DmnModel, ItemDefinition, TypeReference } from '../model.ts';
import { isFeel } from '../read/namespaces.ts';
import { feelItems, type ItemType } from './item-types.ts';

export type FoundType =
  | { readonly kind: 'feel'; readonly item: ItemType }
  | { readonly kind: 'defined'; readonly model: DmnModel; readonly definition: ItemDefinition }
  /** The type would belong to an imported model that is missing. That error is reported at the import. */
  | { readonly kind: 'uncertain' };

/** Holds the names by which a model can refer to types. */
interface Known {
  /** The model's own definitions are listed by name. If two have the same name, the first one counts. */
  readonly own: ReadonlyMap<string, ItemDefinition>;
  /** Maps the name of each import to its namespace. If two imports have the same name, the first one counts. */
  readonly named: ReadonlyMap<string, string>;
  /** The namespaces of the imports that have no name. */
  readonly unnamed: ReadonlySet<string>;
  readonly imported: ReadonlySet<string>;
}

/** A longer type name is not searched for in imports, because each of its dots must be tried as the end of an import's name. */
const MAX_IMPORTED_LENGTH = 1_000;

/** The type names of models that may import each other. */
export class TypeNames {
  readonly #byNamespace = new Map<string, DmnModel>();
  readonly #known = new Map<DmnModel, Known>();

  /** If two models have the same namespace, the first one counts. */
  constructor(models: readonly DmnModel[]) {
    for (const model of models) {
      if (!this.#byNamespace.has(model.namespace)) this.#byNamespace.set(model.namespace, model);
      this.#known.set(model, knownIn(model));
    }
  }

  find({ text, namespace }: TypeReference, model: DmnModel): FoundType | null {
    const found = this.findName(text, model);
    const colon = text.indexOf(':');
    if (found !== null || colon === -1) return found;
    const prefix = text.slice(0, colon);
    const name = text.slice(colon + 1);
    const known = this.#known.get(model);
    if (namespace === undefined) {
      const imported = known?.named.get(prefix);
      if (imported !== undefined) return this.#findImported(name, imported);
      return prefix === 'feel' ? feelType(name) : null;
    }
    if (isFeel(namespace)) return feelType(name);
    if (namespace === model.namespace) return this.#findOwn(name, model);
    return known?.imported.has(namespace) === true ? this.#findImported(name, namespace) : null;
  }

  /** Finds a type by a name without an XML prefix, such as a name in an expression. */
  findName(name: string, model: DmnModel): FoundType | null {
    return (
      this.#findOwn(name, model) ??
      feelType(name) ??
      this.#findByImport(name, model) ??
      this.#findUnnamed(name, model)
    );
  }

  /** Lists the model's own type names and FEEL's, to suggest one for a misspelt name. */
  namesIn(model: DmnModel): readonly string[] {
    return [...(this.#known.get(model)?.own.keys() ?? []), ...feelItems.keys()];
  }

  #findOwn(name: string, model: DmnModel): FoundType | null {
    const definition = this.#known.get(model)?.own.get(name);
    return definition === undefined ? null : { kind: 'defined', model, definition };
  }

  #findByImport(name: string, model: DmnModel): FoundType | null {
    const named = this.#known.get(model)?.named;
    if (named === undefined || named.size === 0 || name.length > MAX_IMPORTED_LENGTH) return null;
    for (let dot = name.lastIndexOf('.'); dot > 0; dot = name.lastIndexOf('.', dot - 1)) {
      const namespace = named.get(name.slice(0, dot));
      const found = namespace === undefined ? null : this.#findImported(name.slice(dot + 1), namespace);
      if (found !== null) return found;
    }
    return null;
  }

  #findUnnamed(name: string, model: DmnModel): FoundType | null {
    for (const namespace of this.#known.get(model)?.unnamed ?? []) {
      const found = this.#findImported(name, namespace);
      if (found !== null) return found;
    }
    return null;
  }

  #findImported(name: string, namespace: string): FoundType | null {
    const model = this.#byNamespace.get(namespace);
    if (model === undefined) return { kind: 'uncertain' };
    return this.#findOwn(name, model) ?? this.#findByImport(name, model);
  }
}

function knownIn({ items, imports }: DmnModel): Known {
  const named = imports.filter(({ name }) => name !== '').reverse();
  const unnamed = imports.filter(({ name }) => name === '');
  return {
    own: new Map([...items].reverse().map((item) => [item.name, item])),
    named: new Map(named.map(({ name, namespace }) => [name, namespace])),
    unnamed: new Set(unnamed.map(({ namespace }) => namespace)),
    imported: new Set(imports.map(({ namespace }) => namespace)),
  };
}

function feelType(name: string): FoundType | null {
  const item = feelItems.get(name);
  return item === undefined ? null : { kind: 'feel', item };
}
