/**
 * Keeps an edit from changing whose model a file is.
 *
 * One condition in `${…}`, or a pasted step, is enough to mark a file as another engine's. It would then run by other rules,
 * and the editor would only show it. So the file gets `q:dialect="sutra"` together with its first such mark.
 */
import type { XmlElement } from '../../data/xml/document.ts';
import { Q_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { markedDialects } from '../../vendors/stated-dialect.ts';
import { encodeLike } from './encode-like.ts';
import { readWritten } from './written-xml.ts';

export function keepDialect(original: Buffer, edited: Buffer): Buffer {
  const { element } = readWritten(edited).root;
  const isStated = element.attributes.some(
    ({ namespace, localName }) => namespace === Q_NAMESPACE && localName === 'dialect',
  );
  const isNewlyMarked = isMarked(element) && !isMarked(readWritten(original).root.element);
  return isNewlyMarked && !isStated ? withOwnDialect(edited) : edited;
}

/** Adds `q:dialect="sutra"` to a file that states no dialect. */
export function withOwnDialect(content: Uint8Array): Buffer {
  const { text, root } = readWritten(content);
  const { prefixes } = root.element;
  let prefix = 'q';
  while ((prefixes.get(prefix) ?? Q_NAMESPACE) !== Q_NAMESPACE) prefix += 'q';
  const declaration = prefixes.get(prefix) === Q_NAMESPACE ? '' : ` xmlns:${prefix}="${Q_NAMESPACE}"`;
  const at = root.lead.length + root.startTag.search(/\s*\/?>$/);
  return encodeLike(content, `${text.slice(0, at)}${declaration} ${prefix}:dialect="sutra"${text.slice(at)}`);
}

function isMarked(root: XmlElement): boolean {
  return markedDialects(root).length > 0;
}
