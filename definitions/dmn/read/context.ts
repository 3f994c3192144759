/** Holds the state and the helpers that all readers of one DMN file share. */
import type { Place } from '../../../base/engine-error.ts';
import type { XmlAttribute, XmlElement } from '../../data/xml/document.ts';
import { attributeOf, findAttribute } from '../../data/xml/document.ts';
import { readBoolean } from '../../data/xml/schema-values.ts';
import { shown } from '../../data/xml/shown.ts';
import { ExpressionCount } from '../../feel/expression-count.ts';
import { collapse } from '../../feel/parse-names.ts';
import { feelOfJuel, isOnlyJuel } from '../camunda/juel-text.ts';
import type { DmnDialect, SourceText, TypeReference, Variable } from '../model.ts';
import type { Report } from '../report.ts';
import { isFeel } from './namespaces.ts';

export class ReadContext {
  readonly report: Report;
  readonly dialect: DmnDialect;
  /** The namespace of the file's elements. */
  readonly #namespace: string;
  /** This is the file's default language for expressions, or null if that is FEEL or not given. */
  readonly #otherLanguage: string | null;
  readonly #expressions: ExpressionCount;

  /** Whether the file has more expressions than may be compiled. The error has then been reported. */
  get hasTooManyExpressions(): boolean {
    return this.#expressions.isOverLimit;
  }

  constructor(root: XmlElement, report: Report, dialect: DmnDialect, maxExpressionLength: number) {
    this.#expressions = new ExpressionCount(maxExpressionLength);
    this.dialect = dialect;
    this.report = report;
    this.#namespace = root.namespace;
    const language = attributeOf(root, 'expressionLanguage') ?? '';
    this.#otherLanguage = language.trim() === '' || isFeel(language) ? null : language;
  }

  /** Whether this is a Camunda 7 file in DMN 1.1, whose expressions may be JUEL without saying so. */
  get #isOfEarlyCamunda(): boolean {
    return this.dialect === 'camunda7' && this.#namespace.includes('/20151101/');
  }

  isDmn(element: XmlElement): boolean {
    return element.namespace === this.#namespace;
  }

  children(element: XmlElement, localName: string): readonly XmlElement[] {
    return element.children.filter((child) => this.isDmn(child) && child.localName === localName);
  }

  /** Returns the child element with this name, or null. A second such child is reported as an error. */
  only(element: XmlElement, localName: string): XmlElement | null {
    const [first = null, second] = this.children(element, localName);
    if (second !== undefined) {
      const message = `${label(element)} has several ${localName} elements; keep one`;
      this.report.error('SUTRA.DMN.ELEMENT_REPEATED', second, message);
    }
    return first;
  }

  placeOf(element: XmlElement): Place {
    return this.report.placeOf(element);
  }

  /** Reads the FEEL text of an expression or of unary tests. It returns null if the text is missing, blank or refused. */
  source(element: XmlElement): SourceText | null {
    const text = this.only(element, 'text');
    const isBlank = text === null || text.text.trim() === '';
    // The Modeler leaves the language on a cell that was emptied.
    if (isBlank && this.dialect !== 'standard') return null;
    const language = attributeOf(element, 'expressionLanguage') ?? this.#otherLanguage;
    const isJuel = this.dialect === 'camunda7' && language?.trim().toLowerCase() === 'juel';
    if ((!isJuel && !this.#isFeel(element)) || isBlank) return null;
    const message = this.#expressions.add(text.text);
    if (message !== null) this.report.error('SUTRA.DMN.TOO_MANY_EXPRESSIONS', element, message);
    const source: SourceText = { text: text.text, placeAt: (index) => this.report.placeInText(text, index) };
    const isInputEntry = element.localName === 'inputEntry';
    // `${…}` is JUEL also in a file that was migrated to a later DMN.
    const isMarked = this.dialect === 'camunda7' && /^\s*[$#]\{/.test(source.text);
    const mayBeJuel = language === null && !isInputEntry && (this.#isOfEarlyCamunda || isMarked);
    return isJuel || (mayBeJuel && isOnlyJuel(source))
      ? feelOfJuel(source, isInputEntry, this.report)
      : source;
  }

  /** Reads the FEEL text of the child element with this name, or returns null if there is none. */
  childSource(element: XmlElement, localName: string): SourceText | null {
    const child = this.only(element, localName);
    return child === null ? null : this.source(child);
  }

  /** Whether the element's language, or else the file's default, is FEEL. Any other language is reported as an error. */
  #isFeel(element: XmlElement): boolean {
    const attribute = findAttribute(element, 'expressionLanguage');
    if (attribute === null || attribute.value.trim() === '') {
      if (this.#otherLanguage === null) return true;
      const message = `${element.localName} is not read: expressionLanguage of definitions is ${shown(this.#otherLanguage)}; write it in FEEL`;
      this.report.error('SUTRA.DMN.LANGUAGE_UNSUPPORTED', element, message);
      return false;
    }
    return this.checkLanguage(element, attribute);
  }

  /** Whether the attribute names FEEL; reports another language. */
  checkLanguage(element: XmlElement, attribute: XmlAttribute): boolean {
    if (isFeel(attribute.value)) return true;
    const message = `${attribute.localName} of ${label(element)} is ${shown(attribute.value)}; write it in FEEL`;
    this.report.attributeError('SUTRA.DMN.LANGUAGE_UNSUPPORTED', element, attribute, message);
    return false;
  }

  /** Reads a boolean attribute. Returns false if it is absent, or after reporting an invalid value. */
  boolean(element: XmlElement, localName: string): boolean {
    const attribute = findAttribute(element, localName);
    if (attribute === null) return false;
    const value = readBoolean(attribute.value.trim());
    if (value === null) {
      const message = `${localName} of ${label(element)} is ${shown(attribute.value)}, which is no boolean; write true or false`;
      this.report.attributeError('SUTRA.DMN.VALUE_INVALID', element, attribute, message);
    }
    return value ?? false;
  }

  /** Reads an attribute that must be one of `values`. Returns null if it is absent, or after reporting an invalid value. */
  choice<T extends string>(element: XmlElement, localName: string, values: readonly T[]): T | null {
    const attribute = findAttribute(element, localName);
    if (attribute === null) return null;
    const value = values.find((known) => known === attribute.value);
    if (value === undefined) {
      const message = `${localName} of ${label(element)} is ${shown(attribute.value)}; write one of: ${values.join(', ')}`;
      this.report.attributeError('SUTRA.DMN.VALUE_INVALID', element, attribute, message);
    }
    return value ?? null;
  }

  /** Reads a required name. If it is missing, this reports an error and returns null. */
  name(element: XmlElement, localName = 'name'): string | null {
    const name = optionalName(element, localName);
    if (name === null) {
      const message = `${label(element)} has no ${localName}; give it one`;
      this.report.error('SUTRA.DMN.ATTRIBUTE_MISSING', element, message);
    }
    return name;
  }

  /** Reads the name and type of a parameter, column or context entry. It returns null after reporting a missing name. */
  variable(element: XmlElement): Variable | null {
    const name = this.name(element);
    return name === null ? null : { name, type: this.typeAttribute(element), place: this.placeOf(element) };
  }

  /** Reads variables that share one scope, and reports a name that occurs twice. */
  variables(elements: readonly XmlElement[]): readonly Variable[] {
    const variables = elements.flatMap((element) => this.variable(element) ?? []);
    this.distinct(variables);
    return variables;
  }

  /** Reports each name that duplicates an earlier one. */
  distinct(named: readonly { readonly name: string; readonly place: Place }[]): void {
    const seen = new Set<string>();
    for (const { name, place } of named) {
      if (seen.has(name)) {
        const message = `the name ${shown(name)} is already used here; choose another`;
        this.report.at('SUTRA.DMN.NAME_DUPLICATE', place, message);
      }
      seen.add(name);
    }
  }

  /** Reads the type that an attribute names, or returns null if the attribute is missing or blank. */
  typeAttribute(element: XmlElement, localName = 'typeRef'): TypeReference | null {
    const attribute = findAttribute(element, localName);
    if (attribute === null || attribute.value.trim() === '') return null;
    const index = leadingBlanks(attribute.value);
    const place = this.report.placeInAttribute(element, attribute, index);
    return typeReference(element, attribute.value, place);
  }

  /** Reads the type that the child `typeRef` names, or returns null if that is missing or blank. */
  typeChild(element: XmlElement): TypeReference | null {
    const child = this.only(element, 'typeRef');
    if (child === null || child.text.trim() === '') return null;
    const place = this.report.placeInText(child, leadingBlanks(child.text));
    return typeReference(child, child.text, place);
  }
}

function typeReference(element: XmlElement, written: string, place: Place): TypeReference {
  const text = collapse(written);
  const colon = text.indexOf(':');
  const namespace = colon === -1 ? undefined : element.prefixes.get(text.slice(0, colon));
  return namespace === undefined ? { text, place } : { text, namespace, place };
}

/** Reads a name attribute, or returns null if it is missing or blank. */
export function optionalName(element: XmlElement, localName = 'name'): string | null {
  const name = collapse(attributeOf(element, localName) ?? '');
  return name === '' ? null : name;
}

/** Names an element in a message, by its kind and its name or id. */
export function label(element: XmlElement): string {
  const name = optionalName(element) ?? attributeOf(element, 'id');
  return name === null ? element.localName : `${element.localName} ${shown(name)}`;
}

function leadingBlanks(text: string): number {
  return text.length - text.trimStart().length;
}
