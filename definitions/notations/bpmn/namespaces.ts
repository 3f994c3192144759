/** The namespaces that carry meaning, and how to tell a near miss from another vendor's. */
export const BPMN_NAMESPACE = 'http://www.omg.org/spec/BPMN/20100524/MODEL';
export const Q_NAMESPACE = 'urn:sutra:q:1.0';
/** The target namespace of a flow is this and its id. In a file that `sutra convert` wrote, it states our dialect. */
export const FLOW_NAMESPACE_PREFIX = 'urn:sutra:flow:';
/** The elements of vendor-semantics.ts have this namespace. XML has no NUL, so no file can declare it. */
export const SEMANTICS_NAMESPACE = '\0vendor-semantics';

/** The namespaces of BPMN's diagram elements, which are recognised but do not affect execution. */
const DRAWING_NAMESPACES = new Set([
  'http://www.omg.org/spec/BPMN/20100524/DI',
  'http://www.omg.org/spec/DD/20100524/DI',
  'http://www.omg.org/spec/DD/20100524/DC',
]);

/** Detects another version or a misspelling of BPMN's namespace, whose elements would otherwise be silently ignored. */
export function resemblesBpmn(namespace: string): boolean {
  return (
    namespace !== BPMN_NAMESPACE &&
    !DRAWING_NAMESPACES.has(namespace) &&
    /^https?:\/\/(?:www\.|schema\.)?omg\.org\/(?:spec\/)?bpmn(?:\/|$)/i.test(namespace)
  );
}

export function resemblesQ(namespace: string): boolean {
  return namespace !== Q_NAMESPACE && /^urn:sutra(?::|$)/i.test(namespace);
}
