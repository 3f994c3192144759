/** Validates XML against XSD with libxml2 as WebAssembly, which has no access to the file system or the network. */
import type * as Libxml from 'libxml2-wasm';
import { InvariantError } from '../../../base/invariant-error.ts';
import type { PackageFile } from '../package-file.ts';

export interface XsdProblem {
  readonly message: string;
  readonly file?: string;
  readonly line: number;
  readonly xpath?: string;
}

/** Returns the errors of a document, and an empty list if it is valid. */
export type XsdCheck = (xml: string, maxProblems: number) => readonly XsdProblem[];

let libxml: typeof Libxml | undefined;
/** Validates a document, and collects only its first errors. */
let withFirstProblems: (maxProblems: number, validate: () => void) => void;
let loading: Promise<void> | undefined;
/** Imports may read only these files while a schema is compiled. */
let readable: ReadonlyMap<string, PackageFile> = new Map();

/** Returns null if these files can be compiled now, or else a promise that resolves once the library is loaded. */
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
  withFirstProblems = await boundedCollector(library);
  libxml = library;
}

/**
 * The library computes the path of every error by counting siblings, so an error in each row takes quadratic time. It has no
 * option against that, so its callback is replaced during validation. Run `test/features/messages` after upgrading the library.
 */
async function boundedCollector({
  XmlError,
  XmlValidateError,
}: typeof Libxml): Promise<typeof withFirstProblems> {
  const internals = await import('libxml2-wasm/lib/libxml2.mjs');
  const { error, XmlErrorStruct: fields, xmlGetNodePath } = internals;
  // The module exports this function of Emscripten, but its declarations leave it out.
  const addFunction = Reflect.get(internals, 'addFunction') as (
    callback: unknown,
    signature: string,
  ) => number;
  let room = 0;
  let collected: Libxml.ErrorDetail[] = [];
  const collector = addFunction((index: number, problem: number) => {
    if (room === 0 || fields.level(problem) <= 1) return;
    room -= 1;
    collected = error.storage.get(index);
    collected.push({
      message: fields.message(problem),
      level: fields.level(problem),
      line: fields.line(problem),
      col: fields.col(problem),
      xpath: xmlGetNodePath(fields.node(problem)) ?? '',
    });
  }, 'vii');
  return (maxProblems, validate) => {
    const { errorCollector } = error;
    room = maxProblems;
    collected = [];
    error.errorCollector = collector;
    try {
      validate();
    } catch (thrown) {
      // When libxml2 gives up, the library drops the errors. Only the first internal one names a cause.
      if (!(thrown instanceof XmlError) || thrown instanceof XmlValidateError || collected.length === 0)
        throw thrown;
      const cause = collected.findIndex(({ message }) => message.startsWith('Internal error'));
      throw XmlValidateError.fromDetails(cause < 0 ? collected : collected.slice(0, cause + 1));
    } finally {
      error.errorCollector = errorCollector;
    }
  };
}

/** @param files the files that the schema may import, by path */
export function compileXsd(
  { path, content }: PackageFile,
  files: ReadonlyMap<string, PackageFile>,
): XsdCheck | readonly XsdProblem[] {
  if (libxml === undefined) throw new InvariantError('a schema is compiled before prepareXsd has finished');
  const { XmlDocument, XsdValidator, XmlLibError, ParseOption } = libxml;
  const option = ParseOption.XML_PARSE_NO_XXE | ParseOption.XML_PARSE_IGNORE_ENC | ParseOption.XML_PARSE_HUGE;
  const problemsOf = (error: unknown): readonly XsdProblem[] => {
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
    return withPaddedDates((xml, maxProblems) => {
      let document: Libxml.XmlDocument | undefined;
      try {
        const parsed = (document = XmlDocument.fromString(xml, { option }));
        withFirstProblems(maxProblems, () => schema.validator.validate(parsed));
        return [];
      } catch (error) {
        return problemsOf(error).slice(0, maxProblems);
      } finally {
        document?.dispose();
      }
    });
  } catch (error) {
    return problemsOf(error);
  } finally {
    readable = new Map();
  }
}

const PADDING_ERROR = /: '(?:\s[^']*|[^']*\s)' is not a valid value of the (?:local )?atomic type/;
const PADDED_DATE = />\s*(-*(?:\d{4}|\d\d[-:]|P)[\w:.+-]*)\s*<\//g;

/** libxml2 refuses a date, time or duration with white space around it, which XSD allows and pretty-printers write. */
function withPaddedDates(check: XsdCheck): XsdCheck {
  return (xml, maxProblems) => {
    const problems = check(xml, maxProblems);
    const mayBePadded = problems.some(({ message }) => PADDING_ERROR.test(message));
    return mayBePadded ? check(xml.replaceAll(PADDED_DATE, '>$1</'), maxProblems) : problems;
  };
}
