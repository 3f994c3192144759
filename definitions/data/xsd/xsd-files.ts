/** Compiles the XSD files of a package into codecs. The files may import one another, and nothing else. */
import { posix } from 'node:path';
import type { Finding, Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Steps } from '../../../base/steps.ts';
import { FormatError } from '../formats/format-error.ts';
import { escapeXml } from '../formats/xml-value.ts';
import type { PackageFile } from '../package-file.ts';
import { attributeOf, type XmlDocument } from '../xml/document.ts';
import { xmlSteps } from '../xml/read-xml.ts';
import { withoutDoctype } from './doctype.ts';
import { ElementShape } from './element-shapes.ts';
import { compileXsd, prepareXsd, type XsdCheck } from './libxml.ts';
import { globalsOf, nameOf, SchemaParts, XS, type SchemaFile } from './schema-parts.ts';
import { TypeContents } from './type-contents.ts';
import { XsdCodec, type MessageType } from './xsd-codec.ts';

/** Holds a file and all that it leads to, by path. `isIncluded` says that no import is on the way there. */
type Closure = ReadonlyMap<string, SchemaFile & { readonly isIncluded: boolean }>;

/** A folder with more documents than this counts as a library, of which most are never used. The number is a guess. */
const MAX_EAGER_DOCUMENTS = 4;

export class XsdFiles {
  readonly findings: Finding[] = [];
  /** A file loses its DOCTYPE here when it is first read. */
  readonly #files: Map<string, PackageFile>;
  readonly #documents = new Map<string, XmlDocument | null>();
  #hasErrors = false;

  constructor(files: readonly PackageFile[]) {
    this.#files = new Map(files.map((file) => [file.path, file]));
  }

  isRead(path: string): boolean {
    return this.#documents.has(path);
  }

  /** A file that another one of the folder includes is compiled with that one. */
  *codecOf(paths: readonly string[]): Steps<XsdCodec> {
    yield prepareXsd([...this.#files.values()]) ?? undefined;
    const closures = new Map<string, Closure>();
    for (const path of paths) closures.set(path, yield* this.#closureOf(path));
    const included = [...closures].flatMap(([path, closure]) =>
      [...closure].flatMap(([other, { isIncluded }]) => (isIncluded && other !== path ? [other] : [])),
    );
    for (const path of included) closures.delete(path);
    const all: Closure = new Map([...closures.values()].flatMap((closure) => [...closure]));
    yield;
    const library = this.#hasErrors ? null : this.#compileLibrary(closures, all);
    const types: MessageType[] = [];
    for (const [path, closure] of closures) {
      yield;
      if (this.#hasErrors) break;
      const check = library === null ? this.#compile(path) : this.#compileOnFirstUse(path, library);
      if (check !== null) types.push(...this.#typesOf(closure, check));
    }
    if (types.length === 0 && !this.#hasErrors)
      this.#note('No file of the folder has a global element.', { file: paths[0] ?? '' });
    return new XsdCodec(types, { paths, files: [...all.keys()].map((path) => this.#fileAt(path)) });
  }

  #compile(path: string): XsdCheck | null {
    const check = compileXsd(this.#fileAt(path), this.#files);
    if (typeof check === 'function') return check;
    for (const { message, file = path, line } of check.slice(0, 10))
      this.#note(message.trim(), { file: decodeURI(file), line: Math.max(line, 1), column: 1 });
    return null;
  }

  /**
   * Each of UBL's 65 documents imports the same 3 MB, so one schema that imports them all proves them sound at a fraction of
   * the time and memory. Returns null if they have to be compiled one by one.
   */
  #compileLibrary(closures: ReadonlyMap<string, Closure>, all: Closure): XsdCheck | null {
    if (closures.size <= MAX_EAGER_DOCUMENTS) return null;
    // libxml2 imports only the first file of each namespace.
    const imported = new Set(closures.keys());
    for (const [path, { document }] of all)
      for (const link of document.root.children.filter(({ localName }) => localName === 'import'))
        imported.add(targetOf(path, attributeOf(link, 'schemaLocation') ?? ''));
    const namespaces = [...imported].flatMap((path) => all.get(path)?.namespace ?? []);
    if (new Set(namespaces).size < namespaces.length) return null;
    const imports = [...closures.keys()].map(
      (path) =>
        `<import namespace="${escapeXml(all.get(path)?.namespace ?? '')}" schemaLocation="${escapeXml(encodeURI(path))}"/>`,
    );
    const content = Buffer.from(`<schema xmlns="${XS}">${imports.join('')}</schema>`);
    const check = compileXsd({ path: 'library.xsd', content }, this.#files);
    return typeof check === 'function' ? check : null;
  }

  /** A document gets its own schema if it can, because the wildcards of the library's would also check the other documents' elements. */
  #compileOnFirstUse(path: string, library: XsdCheck): XsdCheck {
    let own: ReturnType<typeof compileXsd> | undefined;
    return (xml, maxProblems) => {
      own ??= compileXsd(this.#fileAt(path), this.#files);
      return (typeof own === 'function' ? own : library)(xml, maxProblems);
    };
  }

  #typesOf(closure: Closure, check: XsdCheck): readonly MessageType[] {
    const files = [...closure.values()];
    let contents: TypeContents | undefined;
    return files
      .filter(({ isIncluded }) => isIncluded)
      .flatMap(globalsOf)
      .filter(({ element }) => element.localName === 'element')
      .map((part) => ({
        name: nameOf(part),
        namespace: part.file.namespace,
        check,
        shape: () => {
          contents ??= new TypeContents(new SchemaParts(files));
          return new ElementShape(contents.memberOf(part), contents);
        },
      }));
  }

  *#closureOf(start: string): Steps<Closure> {
    const closure = new Map<string, SchemaFile & { readonly isIncluded: boolean }>();
    const pending = [{ path: start, outerNamespace: '', isIncluded: true }];
    for (const { path, outerNamespace, isIncluded } of pending) {
      if (!this.#documents.has(path)) this.#documents.set(path, yield* this.#read(path));
      const document = closure.has(path) ? null : (this.#documents.get(path) ?? null);
      if (document === null) continue;
      const namespace = attributeOf(document.root, 'targetNamespace') ?? outerNamespace;
      closure.set(path, { document, namespace, isIncluded });
      for (const link of document.root.children) {
        const location = attributeOf(link, 'schemaLocation')?.trim();
        if (location === undefined) continue;
        const target = targetOf(path, location);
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

  *#read(path: string): Steps<XmlDocument | null> {
    try {
      this.#files.set(path, withoutDoctype(this.#fileAt(path)));
    } catch (error) {
      if (!(error instanceof FormatError)) throw error;
      this.#note(`${error.message}.`, { file: path });
      return null;
    }
    const { document, findings } = yield* xmlSteps(this.#fileAt(path), () => false);
    for (const { message, place } of findings) this.#note(`${message}.`, place);
    return document;
  }

  #fileAt(path: string): PackageFile {
    return this.#files.get(path) ?? { path, content: new Uint8Array() };
  }

  #note(reason: string, place: Place): void {
    const message = `The schema cannot be used: ${reason}`;
    this.#hasErrors = true;
    this.#add({ code: 'SUTRA.CONFIG.SCHEMA.INVALID', severity: 'error', message, place });
  }

  #add(finding: Finding): void {
    const isKnown = this.findings.some(
      ({ message, place }) => message === finding.message && place.file === finding.place.file,
    );
    if (!isKnown) this.findings.push(finding);
  }
}

function targetOf(from: string, location: string): string {
  return posix.join(posix.dirname(from), location.trim().replaceAll('%20', ' '));
}
