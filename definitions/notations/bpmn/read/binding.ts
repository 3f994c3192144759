/** `q:call`: which version a call activity or a business rule task calls. */
import { attributeOf, findAttribute, type XmlElement } from '../../../data/xml/document.ts';
import type { CallBinding } from '../../../model/call-binding.ts';
import type { ReadContext } from './context.ts';

/** Reads which version is called. @param call the element's `q:call`, or null if it has none */
export function readBinding({ expressions, report }: ReadContext, call: XmlElement | null): CallBinding {
  if (call === null) return 'caller';
  const kind = attributeOf(call, 'binding');
  for (const name of ['version', 'versionTag']) {
    const attribute = findAttribute(call, name);
    if (attribute !== null && kind !== name) {
      report.attributeError(
        'SUTRA.Q.VALUE_INVALID',
        call,
        attribute,
        `${name} is only read with binding="${name}"`,
      );
    } else if (attribute === null && kind === name) {
      report.error('SUTRA.Q.ATTRIBUTE_MISSING', call, `the call is bound by ${name}, and names none; add it`);
    }
  }
  if (kind !== 'version' && kind !== 'versionTag') return kind === 'latest' ? 'latest' : 'caller';
  const expression = expressions.attribute(call, kind);
  if (expression === null) return 'caller';
  const { tree } = expression;
  // A literal is kept as a plain value, so that it is known at deployment which version must be retained.
  return {
    kind,
    value: tree.kind === 'string' ? tree.value : tree.kind === 'number' ? tree.text : expression,
  };
}
