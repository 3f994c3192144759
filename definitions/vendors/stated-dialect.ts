/**
 * Decides whose rules apply to a file that has both Sutra's namespace and the marks of another engine. It may be that engine's
 * model with one `q:` element, or ours from that engine's modeler, and the two run differently. So its author has to say.
 */
import { attributeOf, type XmlElement } from '../data/xml/document.ts';
import { FLOW_NAMESPACE_PREFIX, Q_NAMESPACE } from '../notations/bpmn/namespaces.ts';
import type { DialectContext } from './dialect-context.ts';
import { declaresQ, isMadeForCamunda7, isMadeForCamunda8, isMadeForJbpm } from './made-for.ts';

export const DIALECTS = ['sutra', 'camunda7', 'camunda8', 'jbpm'] as const;
export type Dialect = (typeof DIALECTS)[number];

/** Tells whether the file has Sutra's defaults, whatever marks it has. @param ofPackage `dialect` of `package.yaml` */
export function hasOwnDefaults(
  root: XmlElement,
  ofPackage: Dialect | undefined,
  report: DialectContext['report'],
): boolean {
  if (!declaresQ(root)) return false;
  const inFile = statedIn(root, report);
  const marked = markedDialects(root);
  const [other] = marked;
  const stated = inFile ?? (other === undefined ? 'sutra' : ofPackage);
  if (stated === 'sutra') return true;
  if (stated !== undefined) {
    const marks = other === undefined ? 'no namespace or other mark of that engine' : `the marks of ${other}`;
    const message = `the dialect is ${stated}, but the file has ${marks}; correct that, or q:dialect of its definitions`;
    if (!marked.includes(stated)) report.error('SUTRA.DIALECT.UNSTATED', root, message);
    return false;
  }
  const remedy = `write q:dialect="${other ?? ''}" or q:dialect="sutra" on its definitions, or dialect in package.yaml`;
  const message = `the file has the q: namespace and the marks of ${other ?? ''}, whose rules differ from ours; ${remedy}`;
  report.error('SUTRA.DIALECT.UNSTATED', root, message);
  return true;
}

/** Lists the other engines whose marks the file has. */
export function markedDialects(root: XmlElement): readonly Dialect[] {
  const marked: Dialect[] = [];
  if (isMadeForCamunda7(root, false)) marked.push('camunda7');
  if (isMadeForCamunda8(root, false)) marked.push('camunda8');
  if (isMadeForJbpm(root, false)) marked.push('jbpm');
  return marked;
}

/** `sutra convert` states our dialect by its target namespace, which modelers keep. */
function statedIn(root: XmlElement, report: DialectContext['report']): Dialect | undefined {
  const attribute = root.attributes.find(
    ({ namespace, localName }) => namespace === Q_NAMESPACE && localName === 'dialect',
  );
  if (attribute === undefined)
    return attributeOf(root, 'targetNamespace')?.startsWith(FLOW_NAMESPACE_PREFIX) === true
      ? 'sutra'
      : undefined;
  const stated = DIALECTS.find((dialect) => dialect === attribute.value);
  if (stated === undefined)
    report.attributeError(
      'SUTRA.DIALECT.VALUE_INVALID',
      root,
      attribute,
      `q:dialect must be one of ${DIALECTS.join(', ')}`,
    );
  return stated ?? 'sutra';
}
