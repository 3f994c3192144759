/** Creates BPMN and q: elements. Each keeps the source position of the text from which it was generated. */
import type { XmlAttribute, XmlElement } from '../../data/xml/document.ts';
import type { Written } from '../../data/xml/source-text.ts';
import type { Origins } from '../../data/xml/translated-document.ts';
import { BPMN_NAMESPACE, Q_NAMESPACE, SEMANTICS_NAMESPACE } from './namespaces.ts';
import type { VendorSemantics } from './vendor-semantics.ts';

const NO_PREFIXES: ReadonlyMap<string, string> = new Map();

export class ElementMaker {
  readonly #origins: Origins;

  constructor(origins: Origins) {
    this.#origins = origins;
  }

  attribute(localName: string, value: Written): XmlAttribute {
    const attribute = { name: localName, namespace: '', localName, value: value.text };
    this.#origins.setAttribute(attribute, value.place, value.inside);
    return attribute;
  }

  q(
    localName: string,
    at: Written,
    attributes: Readonly<Record<string, Written | null>> = {},
    children: readonly XmlElement[] = [],
  ): XmlElement {
    return this.#element(Q_NAMESPACE, `q:${localName}`, localName, at, attributes, children, '');
  }

  semantics<Name extends keyof VendorSemantics>(
    name: Name,
    at: Written,
    attributes: Readonly<Partial<Record<VendorSemantics[Name], Written | null>>> | null = null,
    children: readonly XmlElement[] = [],
  ): XmlElement {
    return this.#element(SEMANTICS_NAMESPACE, name, name, at, attributes ?? {}, children, '');
  }

  bpmn(
    localName: string,
    at: Written,
    attributes: Readonly<Record<string, Written | null>> = {},
    children: readonly XmlElement[] = [],
  ): XmlElement {
    return this.#element(BPMN_NAMESPACE, localName, localName, at, attributes, children, '');
  }

  /** Creates a BPMN element with the given text as its content. */
  bpmnText(
    localName: string,
    text: Written,
    attributes: Readonly<Record<string, Written | null>> = {},
  ): XmlElement {
    const element = this.#element(BPMN_NAMESPACE, localName, localName, text, attributes, [], text.text);
    this.#origins.setText(element, text.inside);
    return element;
  }

  /** Copies an element with changes. A generated element has no offset in the file, so its copy needs the same origin. */
  copy(base: XmlElement, changes: Partial<XmlElement>): XmlElement {
    const element = { ...base, ...changes };
    const place = this.#origins.ofElement(base);
    if (place !== undefined) this.#origins.setElement(element, place, this.#origins.ofText(base));
    return element;
  }

  /** Copies an expression element, with new text and with its language set to FEEL. */
  feel(base: XmlElement, text: Written): XmlElement {
    const others = base.attributes.filter(
      ({ namespace, localName }) => namespace !== '' || localName !== 'language',
    );
    const language = this.attribute('language', { ...text, text: 'feel' });
    const element = { ...base, attributes: [...others, language], text: text.text };
    this.#origins.setText(element, text.inside);
    return element;
  }

  #element(
    namespace: string,
    name: string,
    localName: string,
    at: Written,
    attributes: Readonly<Partial<Record<string, Written | null>>>,
    children: readonly XmlElement[],
    text: string,
  ): XmlElement {
    const element: XmlElement = {
      name,
      namespace,
      localName,
      attributes: Object.entries(attributes).flatMap(([attribute, value]) =>
        value === null || value === undefined ? [] : [this.attribute(attribute, value)],
      ),
      children,
      text,
      offset: 0,
      prefixes: NO_PREFIXES,
    };
    this.#origins.setElement(element, at.place);
    return element;
  }
}
