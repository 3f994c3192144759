/** Collects the findings of one XML file, each with its place. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { nearestName } from '../../../base/nearest-name.ts';
import { attributeOf, type XmlAttribute, type XmlDocument, type XmlElement } from './document.ts';

/** A person corrects tens of errors, not thousands, and a hostile file could have an error in every element. */
const MAX_FINDINGS = 1_000;
/** Only the first findings get a spelling suggestion, because the search costs more than the finding. */
const MAX_SUGGESTIONS = 100;

/** Holds the parts of a report that depend on the kind of file. */
export interface ReportKind<Code extends string> {
  /** Returns the id by which an author can find the element in the model, or null if it has no such id. */
  readonly ownerIdOf: (element: XmlElement) => string | null;
  readonly tooManyFindings: Code;
}

export class FileReport<Code extends string> {
  readonly #document: XmlDocument;
  readonly #findings: Finding[] = [];
  readonly #kind: ReportKind<Code>;
  readonly #ownerIds: ReadonlyMap<XmlElement, string>;
  #errorCount = 0;
  #unlistedCount = 0;

  constructor(document: XmlDocument, kind: ReportKind<Code>) {
    this.#document = document;
    this.#kind = kind;
    this.#ownerIds = ownerIds(document.root, kind.ownerIdOf);
  }

  /** Lists the findings in the order of the file. */
  get findings(): readonly Finding[] {
    const listed = this.#findings.toSorted((left, right) => comparePlaces(left.place, right.place));
    if (this.#unlistedCount === 0) {
      return listed;
    }
    const message = `${this.#unlistedCount} more findings are not listed; correct the first ${MAX_FINDINGS}`;
    return [
      ...listed,
      {
        code: this.#kind.tooManyFindings,
        // Warnings refuse nothing, however many they are.
        severity: this.#errorCount > 0 ? 'error' : 'warning',
        message,
        place: { file: this.#document.file, line: 1, column: 1 },
      },
    ];
  }

  get errorCount(): number {
    return this.#errorCount;
  }

  /** Returns `; did you mean …?` for an unknown name. The result is empty if no name is near, or after many findings. */
  suggest(name: string, known: Iterable<string>): string {
    const nearest = this.#findings.length < MAX_SUGGESTIONS ? nearestName(name, known) : null;
    return nearest === null ? '' : `; did you mean "${nearest}"?`;
  }

  /** Reports an error at the element's start tag. */
  error(code: Code, element: XmlElement, message: string): void {
    this.at(code, this.placeOf(element), message);
  }

  /** Reports an error at one attribute. */
  attributeError(code: Code, element: XmlElement, attribute: XmlAttribute, message: string): void {
    const place = this.#document.placeOfAttribute(element, attribute);
    this.at(code, { ...place, ...this.#owner(element) }, message);
  }

  /** Reports an error at any place. */
  at(code: Code, place: Place, message: string): void {
    this.#errorCount += 1;
    this.#add({ code, severity: 'error', message, place });
  }

  warning(code: Code, element: XmlElement, message: string): void {
    this.#add({ code, severity: 'warning', message, place: this.placeOf(element) });
  }

  attributeWarning(code: Code, element: XmlElement, attribute: XmlAttribute, message: string): void {
    const place = { ...this.#document.placeOfAttribute(element, attribute), ...this.#owner(element) };
    this.#add({ code, severity: 'warning', message, place });
  }

  warningAt(code: Code, place: Place, message: string): void {
    this.#add({ code, severity: 'warning', message, place });
  }

  placeOf(element: XmlElement): Place {
    return { ...this.#document.placeOf(element), ...this.#owner(element) };
  }

  /** Returns the place of the character at `index` of the element's text. */
  placeInText(element: XmlElement, index: number): Place {
    return { ...this.#document.placeInText(element, index), ...this.#owner(element) };
  }

  /** Returns the place of the character at `index` of the attribute's value. */
  placeInAttribute(element: XmlElement, attribute: XmlAttribute, index: number): Place {
    return { ...this.#document.placeInAttribute(element, attribute, index), ...this.#owner(element) };
  }

  #owner(element: XmlElement): { elementId?: string } {
    const id = this.#ownerIds.get(element) ?? attributeOf(element, 'id');
    return id === null ? {} : { elementId: id };
  }

  #add(finding: Finding): void {
    if (this.#findings.length < MAX_FINDINGS) {
      this.#findings.push(finding);
    } else {
      this.#unlistedCount += 1;
    }
  }
}

/** Maps each element to the id of the nearest model element that encloses it. */
function ownerIds(
  root: XmlElement,
  ownerIdOf: (element: XmlElement) => string | null,
): ReadonlyMap<XmlElement, string> {
  const owners = new Map<XmlElement, string>();
  const visit = (element: XmlElement, outer: string | null): void => {
    const id = ownerIdOf(element) ?? outer;
    if (id !== null) {
      owners.set(element, id);
    }
    element.children.forEach((child) => visit(child, id));
  };
  visit(root, null);
  return owners;
}

/** Orders places by line, and then by column. */
export function comparePlaces(left: Place, right: Place): number {
  return (left.line ?? 0) - (right.line ?? 0) || (left.column ?? 0) - (right.column ?? 0);
}
