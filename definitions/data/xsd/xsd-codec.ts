/** Reads messages by the XSD files of one folder. Each global element is a message type. */
import { quoteText } from '../../../base/quote-text.ts';
import { FormatError } from '../formats/format-error.ts';
import { elementValue, readXmlRoot, writeXmlValue } from '../formats/xml-value.ts';
import type { PackageFile } from '../package-file.ts';
import { isContext, type Value } from '../values/value.ts';
import type { XmlElement } from '../xml/document.ts';
import { ElementShape } from './element-shapes.ts';
import type { XsdCheck } from './libxml.ts';
import { violationOf, type Violation } from './violations.ts';

export interface MessageType {
  readonly name: string;
  readonly namespace: string;
  readonly shape: () => ElementShape;
  readonly check: XsdCheck;
}

/** Another thread compiles the same codec from this plain data. */
export interface XsdSource {
  readonly paths: readonly string[];
  readonly files: readonly PackageFile[];
}

export interface XsdMessage {
  readonly messageType: string;
  /** The type is also known by these names, which have the root's namespace. The more exact one comes first. */
  readonly qualifiedTypes: readonly string[];
  /** The payload is the content of the root element. */
  readonly payload: Value;
  readonly violations: readonly Violation[];
}

export class XsdCodec {
  readonly #types: readonly MessageType[];

  readonly source: XsdSource;

  constructor(types: readonly MessageType[], source: XsdSource) {
    this.source = source;
    this.#types = types;
  }

  get typeNames(): readonly string[] {
    return [...new Set(this.#types.map(({ name }) => name))];
  }

  get qualifiedTypes(): readonly string[] {
    return this.#types.flatMap(qualifiedTypesOf);
  }

  /** Returns the root elements that a message of this type can have. Null stands for any type. */
  rootsOf(messageType: string | null): readonly ElementShape[] {
    return this.#types
      .filter((type) => messageType === null || [type.name, ...qualifiedTypesOf(type)].includes(messageType))
      .map(({ shape }) => shape());
  }

  /** @throws FormatError */
  readXml(text: string, maxViolations: number): XsdMessage {
    const root = readXmlRoot(text);
    const { localName: messageType, namespace } = root;
    const type = this.#types.find((each) => each.name === messageType && each.namespace === namespace);
    const payload = elementValue(root, type?.shape() ?? ElementShape.unknown);
    const violations = type
      ?.check(text.trimStart(), maxViolations)
      .map((problem) => violationOf(problem, root)) ?? [this.#unknownRoot(root)];
    const qualifiedTypes = type === undefined ? [] : qualifiedTypesOf(type);
    return { messageType, qualifiedTypes, payload, violations };
  }

  /** Reads JSON or YAML as the equivalent XML. @throws FormatError */
  readValue(value: Value, maxViolations: number): XsdMessage {
    const [root, other] = isContext(value) ? Object.entries(value) : [];
    if (root === undefined || other !== undefined)
      throw new FormatError('it must have one key, the name of the message');
    const [key, content] = root;
    const namespace = isContext(content) ? content['@xmlns'] : undefined;
    const [type, twin] = this.#types.filter(
      (each) => each.name === key && (namespace ?? each.namespace) === each.namespace,
    );
    if (twin !== undefined)
      throw new FormatError(
        `several schemas have the element ${quoteText(key)}; choose one with the key @xmlns`,
      );
    const arranged = (type?.shape() ?? ElementShape.unknown).arranged(content ?? {}, '');
    return this.readXml(writeXmlValue({ [key]: arranged }), maxViolations);
  }

  #unknownRoot({ localName }: XmlElement): Violation {
    const namespaces = this.#types
      .filter(({ name }) => name === localName)
      .map(({ namespace }) => JSON.stringify(namespace));
    const message =
      namespaces.length === 0
        ? `The root element is none of ${this.typeNames.slice(0, 20).join(', ')}.`
        : `${localName}: It must be in the namespace ${namespaces.slice(0, 20).join(' or ')}.`;
    return { path: '', message };
  }
}

/** A namespace without a colon is no name by itself, because it could be taken for that of an element. */
function qualifiedTypesOf({ name, namespace }: MessageType): readonly string[] {
  const full = `{${namespace}}${name}`;
  return namespace.includes(':') ? [full, namespace] : [full];
}
