import { attributeOf, type XmlElement } from '../data/xml/document.ts';
import { isXmlName } from '../data/xml/schema-values.ts';

/** Maps error codes to the ids of the errors that are added to a file. It is an index because large files have many references. */
export class AddedErrors {
  readonly #root: XmlElement;
  readonly #ids = new Map<string, string>();
  /** The set holds every id in the file, and the added ones. It is built when the first new id is needed. */
  #taken: Set<string> | null = null;
  #next = 1;

  constructor(root: XmlElement) {
    this.#root = root;
  }

  has(code: string): boolean {
    return this.#ids.has(code);
  }

  /** Returns the error's id: the code itself if that is an unused XML name, and otherwise a numbered id. */
  idOf(code: string): string {
    const known = this.#ids.get(code);
    if (known !== undefined) return known;
    this.#taken ??= new Set(idsInside(this.#root));
    let id = code;
    while (!isXmlName(id) || this.#taken.has(id)) {
      id = `error-${this.#next}`;
      this.#next += 1;
    }
    this.#taken.add(id);
    this.#ids.set(code, id);
    return id;
  }
}

function* idsInside(element: XmlElement): Generator<string> {
  const id = attributeOf(element, 'id');
  if (id !== null) yield id;
  for (const child of element.children) yield* idsInside(child);
}
