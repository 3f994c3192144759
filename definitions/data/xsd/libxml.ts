/** Validates XML against XSD (library: libxml2 as WebAssembly). It has no file system and no network: it reads what it is given. */
import type * as Libxml from 'libxml2-wasm';
import { InvariantError } from '../../../base/invariant-error.ts';
import type { PackageFile } from '../package-file.ts';

export interface XsdFault {
  readonly message: string;
  readonly file?: string;
  readonly line: number;
  readonly xpath?: string;
}

/** Gives no fault for a valid document. */
export type XsdCheck = (xml: string) => readonly XsdFault[];

let libxml: typeof Libxml | undefined;
let loading: Promise<void> | undefined;
/** What imports may read while a schema is compiled. */
let readable: ReadonlyMap<string, PackageFile> = new Map();

/** Null: these files can be compiled now. Otherwise they have a schema, and the library is on its way. */
export function prepareXsd(files: readonly PackageFile[]): Promise<void> | null {
  if (libxml !== undefined || !files.some(({ path }) => /^schemas\/.*\.xsd$/i.test(path))) return null;
  return (loading ??= load().finally(() => (loading = undefined)));
}

async function load(): Promise<void> {
  const library = await import('libxml2-wasm');
  library.xmlRegisterInputProvider({
    match: () => true,
    open: (name) => {
      const file = readable.get(name) ?? readable.get(decodeURIComponent(name));
      return file && library.openBuffer(file.content);
    },
    read: library.readBuffer,
    close: (descriptor) => {
      library.closeBuffer(descriptor);
      return true;
    },
  });
  libxml = library;
}

/** @param files all that it may import, by path */
export function compileXsd(
  { path, content }: PackageFile,
  files: ReadonlyMap<string, PackageFile>,
): XsdCheck | readonly XsdFault[] {
  if (libxml === undefined) throw new InvariantError('a schema is compiled before prepareXsd has finished');
  const { XmlDocument, XsdValidator, XmlLibError, ParseOption } = libxml;
  const option = ParseOption.XML_PARSE_NO_XXE | ParseOption.XML_PARSE_IGNORE_ENC | ParseOption.XML_PARSE_HUGE;
  const faultsOf = (error: unknown): readonly XsdFault[] => {
    if (!(error instanceof XmlLibError)) throw error;
    const errors = error.details.filter(({ level }) => level > 1);
    return errors.length > 0 ? errors : [{ message: error.message, line: 1 }];
  };
  readable = files;
  try {
    const source = XmlDocument.fromBuffer(content, {
      url: encodeURI(path),
      option: ParseOption.XML_PARSE_NO_XXE,
    });
    // The validator points into its source, so the two are freed together when the check is collected.
    const schema = { source, validator: XsdValidator.fromDoc(source) };
    return (xml) => {
      let document: Libxml.XmlDocument | undefined;
      try {
        document = XmlDocument.fromString(xml, { option });
        schema.validator.validate(document);
        return [];
      } catch (error) {
        return faultsOf(error);
      } finally {
        document?.dispose();
      }
    };
  } catch (error) {
    return faultsOf(error);
  } finally {
    readable = new Map();
  }
}
