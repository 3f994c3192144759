/** Edits the stored BPMN files that today's rules would refuse or read otherwise, so that they mean what they meant. */
import type { Finding } from '../../../base/engine-error.ts';
import { LineIndex } from '../../../definitions/data/xml/line-index.ts';
import { readXml } from '../../../definitions/data/xml/read-xml.ts';
import { BPMN_NAMESPACE } from '../../../definitions/notations/bpmn/namespaces.ts';
import { encodeLike } from '../../../definitions/package/editing/encode-like.ts';
import { withOwnDialect } from '../../../definitions/package/editing/keep-dialect.ts';
import {
  childrenNamed,
  elementsIn,
  readWritten,
  withReplacements,
  type Replacement,
  type WrittenElement,
} from '../../../definitions/package/editing/written-xml.ts';
import { declaresQ, isMadeForCamunda7 } from '../../../definitions/vendors/made-for.ts';
import type { StoredPackage } from './stored-package.ts';

/** Below edition 5, the `q:` namespace turned off the rules of the engine whose marks a file has. */
export async function stateDialects(stored: StoredPackage): Promise<void> {
  if (stored.edition >= 5) return;
  const { errors } = await stored.compile();
  for (const { path, content } of stored.files)
    if (errors.some(({ code, place }) => code === 'SUTRA.DIALECT.UNSTATED' && place.file === path))
      stored.write(path, withOwnDialect(content));
}

/** Below edition 3, a script without a language was FEEL in a file of Camunda 7 too. There it would now be JUEL, and so a text. */
export function nameScriptLanguages(stored: StoredPackage): void {
  if (stored.edition >= 3) return;
  for (const file of stored.files.filter(({ path }) => /^bpmn\/.*\.bpmn$/.test(path))) {
    const { document } = readXml(file);
    if (document === null || !isMadeForCamunda7(document.root, declaresQ(document.root))) continue;
    const { text, root } = readWritten(file.content);
    const additions = elementsIn(root)
      .filter(lacksLanguage)
      .map(({ element: { offset, name } }) => offset + `<${name}`.length)
      .map((at) => ({ from: at, to: at, text: ' scriptFormat="feel"' }));
    if (additions.length > 0)
      stored.write(file.path, encodeLike(file.content, withReplacements(text, additions)));
  }
}

function lacksLanguage(written: WrittenElement): boolean {
  const { localName, attributes } = written.element;
  return (
    localName === 'scriptTask' &&
    childrenNamed(written, 'script').length > 0 &&
    !attributes.some((each) => each.localName === 'scriptFormat' || each.localName === 'resource')
  );
}

/** Release 0.1.0 left out the settings of other engines that it could not execute. */
export async function removeIgnoredSettings(stored: StoredPackage): Promise<void> {
  if (stored.edition >= 2) return;
  const { errors } = await stored.compile();
  for (const { path, content } of stored.files) {
    const refusals = errors.filter(
      ({ code, place }) => place.file === path && /\.(?:EXTENSION_REFUSED|CODE_NOT_EXECUTED)$/.test(code),
    );
    if (refusals.length > 0) stored.write(path, withoutSettings(content, refusals));
  }
}

function withoutSettings(content: Uint8Array, refusals: readonly Finding[]): Uint8Array {
  const { text, root } = readWritten(content);
  const lines = new LineIndex(text);
  const isRefused = ({ from }: Replacement): boolean => {
    const { line, column } = lines.placeAt(from);
    return refusals.some(({ place }) => place.line === line && place.column === column);
  };
  const refused = elementsIn(root).flatMap(removalsOfSettings).filter(isRefused);
  const outermost = refused.filter(
    (inner) => !refused.some(({ from, to }) => from < inner.from && inner.to <= to),
  );
  return encodeLike(content, withReplacements(text, outermost));
}

/** Lists the removals of an element's extension attributes, and that of the element if it is an extension itself. */
function removalsOfSettings({ element, startTag, end }: WrittenElement): readonly Replacement[] {
  const { offset, namespace } = element;
  const attributes = [...startTag.matchAll(/([^\s=]+)\s*=\s*(?:"[^"]*"|'[^']*')/g)]
    .filter(([, name = '']) => name.includes(':'))
    .map(({ 0: written, index }) => ({
      from: offset + index,
      to: offset + index + written.length,
      text: '',
    }));
  return namespace === BPMN_NAMESPACE ? attributes : [{ from: offset, to: end, text: '' }, ...attributes];
}
