/**
 * Parses the bytes of an XML file into a document, or reports its errors.
 *
 * - Bad input never throws. Each error is reported with a code, a line and a column.
 * - Prefixes carry no meaning: every name is a namespace and a local name.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { runAtOnce, type Steps } from '../../../base/steps.ts';
import type { PackageFile } from '../package-file.ts';
import { xmlBounds } from './bounds.ts';
import { decodeXmlBytes, type XmlProblem } from './decode-bytes.ts';
import { ParsedXmlDocument, type XmlDocument } from './document.ts';
import { LineIndex } from './line-index.ts';
import { TreeBuilder, type IsCollapsed } from './tree-builder.ts';
import { checkWellFormed } from './well-formed.ts';

export type { IsCollapsed };

export type XmlResult =
  | { readonly document: XmlDocument; readonly findings: readonly [] }
  | { readonly document: null; readonly findings: readonly Finding[] };

/**
 * Reads one file of a package. `document` is null if and only if there are findings.
 * @param isCollapsed chooses the attributes whose white space is collapsed. By default, every value stays as written.
 */
export function readXml(file: PackageFile, isCollapsed: IsCollapsed = () => false): XmlResult {
  return runAtOnce(xmlSteps(file, isCollapsed));
}

export function* xmlSteps(file: PackageFile, isCollapsed: IsCollapsed): Steps<XmlResult> {
  const { path, content } = file;
  if (content.byteLength > xmlBounds.maxBytes) {
    const message = `the file has ${content.byteLength} bytes, the limit is ${xmlBounds.maxBytes}`;
    return refuse([{ code: 'SUTRA.XML.TOO_LARGE', message, place: { file: path, line: 1, column: 1 } }]);
  }
  const decoded = decodeXmlBytes(content, path);
  if (!decoded.ok) {
    return refuse([decoded.problem]);
  }
  const lines = new LineIndex(decoded.text);
  const tree = new TreeBuilder(isCollapsed);
  const problems = yield* checkWellFormed(decoded.text, path, lines, tree);
  if (problems.length > 0 || tree.root === null) {
    return refuse(problems);
  }
  return { document: new ParsedXmlDocument(path, tree.root, decoded.text, lines), findings: [] };
}

function refuse(problems: readonly XmlProblem[]): XmlResult {
  return { document: null, findings: problems.map((problem) => ({ ...problem, severity: 'error' })) };
}
