import type { SourceDefinition } from './model.ts';

/**
 * Says whether a source asks for an XML message by its namespace. A pattern does so only if it begins like one, so that
 * `*Order*` does not take every element of the namespace `urn:Orders`.
 */
export function isQualifiedType(type: SourceDefinition['messageType']): boolean {
  return (
    type.kind !== 'any' && /^(?:\{|[a-z][\w+.-]*:)/i.test(type.kind === 'exact' ? type.value : type.pattern)
  );
}
