/** The XSD files of one folder as a codec: each global element is a message type. */
import { posix } from 'node:path';
import type { Finding, Place } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Steps } from '../../../base/steps.ts';
import { FormatError } from '../formats/format-error.ts';
import { elementValue, readXmlRoot, writeXmlValue } from '../formats/xml-value.ts';
import type { PackageFile } from '../package-file.ts';
import { isContext, type Value } from '../values/value.ts';
import { attributeOf, type XmlDocument, type XmlElement } from '../xml/document.ts';
import { readXml } from '../xml/read-xml.ts';
import { ElementShape, SchemaIndex, XS, type Part } from './element-shapes.ts';
import { compileXsd, type XsdCheck } from './libxml.ts';
import { violationOf, type Violation } from './violations.ts';

interface MessageType {
  readonly name: string;
  readonly shape: ElementShape;
  readonly check: XsdCheck;
}

export interface XsdMessage {
  readonly messageType: string;
  /** The content of the root. */
  readonly payload: Value;
  readonly violations: readonly Violation[];
}

export class XsdCodec {
  readonly #types: readonly MessageType[];

  constructor(types: readonly MessageType[]) {
    this.#types = types;
  }

  get typeNames(): readonly string[] {
    return [...new Set(this.#types.map(({ name }) => name))];
  }

  /** @throws FormatError */
  readXml(text: string, maxViolations: number): XsdMessage {
    const root = readXmlRoot(text);
    const { localName: messageType, namespace } = root;
    const type = this.#types.find(({ name, shape }) => name === messageType && shape.namespace === namespace);
    const payload = elementValue(root, type?.shape ?? ElementShape.unknown);
    const violations = type
      ?.check(text.trimStart())
      .slice(0, maxViolations)
      .map((fault) => violationOf(fault, root)) ?? [this.#unknownRoot(root)];
    return { messageType, payload, violations };
  }

  /** Reads JSON or YAML as the equivalent XML. @throws FormatError */
  readValue(value: Value, maxViolations: number): XsdMessage {
    const [root, other] = isContext(value) ? Object.entries(value) : [];
    if (root === undefined || other !== undefined)
      throw new FormatError('it must have one key, the name of the message');
    const [key, content] = root;
    const namespace = isContext(content) ? content['@xmlns'] : undefined;
    const [type, twin] = this.#types.filter(
      ({ name, shape }) => name === key && (namespace ?? shape.namespace) === shape.namespace,
    );
    if (twin !== undefined)
      throw new FormatError(
        `several schemas have the element ${quoteText(key)}; choose one with the key @xmlns`,
      );
    const arranged = (type?.shape ?? ElementShape.unknown).arranged(content ?? {}, '');
    return this.readXml(writeXmlValue({ [key]: arranged }), maxViolations);
  }

  #unknownRoot({ localName }: XmlElement): Violation {
    const twin = this.#types.find(({ name }) => name === localName);
    const message =
      twin === undefined
        ? `The root element is none of ${this.typeNames.slice(0, 20).join(', ')}.`
        : `${localName}: It must be in the namespace ${quoteText(twin.shape.namespace ?? '')}.`;
    return { path: '', message };
  }
}

/** The XSD files of a package. They may import one another, and nothing else. */
export class XsdFiles {
  readonly findings: Finding[] = [];
  readonly #files: ReadonlyMap<string, PackageFile>;
  readonly #documents = new Map<string, XmlDocument | null>();

  constructor(files: readonly PackageFile[]) {
    this.#files = new Map(files.map((file) => [file.path, file]));
  }

  isRead(path: string): boolean {
    return this.#documents.has(path);
  }

  /** A file that another one of the folder includes is compiled with that one. */
  *codecOf(files: readonly PackageFile[]): Steps<XsdCodec> {
    const closures = new Map(files.map((file) => [file, this.#closureOf(file.path)]));
    const included = new Set(
      [...closures].flatMap(([{ path }, closure]) =>
        [...closure].flatMap(([other, { isIncluded }]) => (isIncluded && other !== path ? [other] : [])),
      ),
    );
    const types: MessageType[] = [];
    for (const [file, closure] of closures) {
      yield;
      if (included.has(file.path) || this.findings.length > 0) continue;
      const check = compileXsd(file, this.#files);
      if (typeof check !== 'function') {
        for (const { message, file: path = file.path, line } of check.slice(0, 10))
          this.#note(message.trim(), { file: decodeURI(path), line: Math.max(line, 1), column: 1 });
        continue;
      }
      const schemas = [...closure.values()];
      const index = new SchemaIndex(schemas);
      for (const schema of schemas.filter(({ isIncluded }) => isIncluded)) {
        for (const element of schema.schema.children.filter(
          (each) => each.namespace === XS && each.localName === 'element',
        ))
          types.push({
            name: attributeOf(element, 'name') ?? '',
            shape: index.shapeOf({ ...schema, element }),
            check,
          });
      }
    }
    if (types.length === 0 && this.findings.length === 0)
      this.#note('No file of the folder has a global element.', { file: files[0]?.path ?? '' });
    return new XsdCodec(types);
  }

  /** The file and all that it leads to, by path. `isIncluded`: no import is on the way there. */
  #closureOf(start: string): ReadonlyMap<string, Omit<Part, 'element'> & { readonly isIncluded: boolean }> {
    const closure = new Map<string, Omit<Part, 'element'> & { readonly isIncluded: boolean }>();
    const pending = [{ path: start, outerNamespace: '', isIncluded: true }];
    for (const { path, outerNamespace, isIncluded } of pending) {
      const document = closure.has(path) ? null : this.#documentOf(path);
      if (document === null) continue;
      const namespace = attributeOf(document.root, 'targetNamespace') ?? outerNamespace;
      closure.set(path, { schema: document.root, namespace, isIncluded });
      for (const link of document.root.children) {
        const location = attributeOf(link, 'schemaLocation')?.trim();
        if (location === undefined) continue;
        const target = posix.join(posix.dirname(path), location.replaceAll('%20', ' '));
        const isImport = link.localName === 'import';
        if (link.localName === 'redefine')
          this.#note('xs:redefine is not supported.', document.placeOf(link));
        else if (this.#files.has(target) && !/^(?:\/|[\w+.-]+:)/.test(location))
          pending.push({
            path: target,
            outerNamespace: isImport ? '' : namespace,
            isIncluded: isIncluded && !isImport,
          });
        else
          this.#note(
            `${quoteText(location)} is no .xsd file under schemas/. Copy it there, and name it by a relative path.`,
            document.placeOf(link),
          );
      }
    }
    return closure;
  }

  #documentOf(path: string): XmlDocument | null {
    return getOrAdd(this.#documents, path, () => {
      const { document, findings } = readXml(this.#files.get(path) ?? { path, content: new Uint8Array() });
      for (const { message, place } of findings) this.#note(`${message}.`, place);
      return document;
    });
  }

  #note(reason: string, place: Place): void {
    const message = `The schema cannot be used: ${reason}`;
    if (this.findings.some((each) => each.message === message && each.place.file === place.file)) return;
    this.findings.push({ code: 'SUTRA.CONFIG.SCHEMA.INVALID', severity: 'error', message, place });
  }
}
