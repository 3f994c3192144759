/** Finds the parts of a schema by the names with which they refer to one another. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { attributeOf, type XmlDocument, type XmlElement } from '../xml/document.ts';

export const XS = 'http://www.w3.org/2001/XMLSchema';

export interface SchemaFile {
  readonly document: XmlDocument;
  /** An included file without a target namespace has that of the file which includes it. */
  readonly namespace: string;
}

export interface Part {
  readonly element: XmlElement;
  readonly file: SchemaFile;
}

/** A type is a definition in the schema, or the name of a built-in type. */
export type Type = Part | string;

export type QualifiedName = readonly [namespace: string, name: string];

/** Holds the global definitions of a schema and of all that it imports. */
export class SchemaParts {
  readonly #globals = new Map<string, Part>();
  readonly #substitutes = new Map<Part, Part[]>();
  readonly #bases = new Set<Type>();

  constructor(files: readonly SchemaFile[]) {
    const parts = files.flatMap(globalsOf);
    for (const part of parts)
      this.#globals.set(keyOf(part.element.localName, [part.file.namespace, nameOf(part)]), part);
    for (const part of parts) {
      const head = this.referredTo(part, 'substitutionGroup');
      if (head !== undefined) getOrAdd(this.#substitutes, head, () => []).push(part);
      const derivations =
        part.element.localName === 'complexType' ? childrenOf(part).flatMap(childrenOf) : [];
      for (const base of derivations.flatMap((each) => this.typesIn(each, 'base'))) this.#bases.add(base);
    }
  }

  global(kind: string, name: QualifiedName): Part | undefined {
    return this.#globals.get(keyOf(kind, name));
  }

  type(name: QualifiedName): Type | undefined {
    return name[0] === XS ? name[1] : (this.global('complexType', name) ?? this.global('simpleType', name));
  }

  /** Lists the types that an attribute of the part names. Only `memberTypes` can name several. */
  typesIn(part: Part, attribute: string): readonly Type[] {
    return namesIn(part, attribute).flatMap((name) => this.type(name) ?? []);
  }

  /** Finds the global part of the same kind that an attribute of the part names. */
  referredTo(part: Part, attribute: 'ref' | 'substitutionGroup'): Part | undefined {
    const [name] = namesIn(part, attribute);
    return name && this.global(part.element.localName, name);
  }

  /** Finds the type that the declaration of an element or attribute names or contains. */
  ownTypeOf(declaration: Part): Type | undefined {
    return (
      this.typesIn(declaration, 'type')[0] ??
      childrenOf(declaration).find(({ element }) => element.localName.endsWith('Type'))
    );
  }

  /** Tells whether the type is a complex one that a named type extends or restricts. */
  hasDerivedTypes(type: Type): boolean {
    return typeof type !== 'string' && type.element.localName === 'complexType' && this.#bases.has(type);
  }

  substitutesOf(head: Part): readonly Part[] {
    return this.#substitutes.get(head) ?? [];
  }
}

export function globalsOf(file: SchemaFile): readonly Part[] {
  return childrenOf({ file, element: file.document.root });
}

export function childrenOf({ element: parent, file }: Part): readonly Part[] {
  return parent.children
    .filter(({ namespace, localName }) => namespace === XS && localName !== 'annotation')
    .map((element) => ({ element, file }));
}

export function nameOf({ element }: Part): string {
  return attributeOf(element, 'name') ?? '';
}

/** Resolves the prefix of a name by the namespaces that are declared around the element. */
export function qualifiedName(text: string, { prefixes }: XmlElement): QualifiedName {
  const colon = text.indexOf(':');
  return [prefixes.get(text.slice(0, Math.max(colon, 0))) ?? '', text.slice(colon + 1)];
}

function namesIn({ element, file }: Part, attribute: string): readonly QualifiedName[] {
  return (attributeOf(element, attribute)?.match(/\S+/g) ?? []).map((text) => {
    const [namespace, name] = qualifiedName(text, element);
    const isAdopted = namespace === '' && attributeOf(file.document.root, 'targetNamespace') === null;
    return [isAdopted ? file.namespace : namespace, name];
  });
}

function keyOf(kind: string, [namespace, name]: QualifiedName): string {
  return `${kind} ${name} ${namespace}`;
}
