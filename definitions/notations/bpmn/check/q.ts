/**
 * Checks that q: elements are known, correctly placed and complete, and that their values have the right types.
 *
 * The readers check whether an element makes sense at its node, such as a source on a timer. They can silently skip a malformed
 * element, because it is reported here.
 */
import type { XmlAttribute, XmlDocument, XmlElement } from '../../../data/xml/document.ts';
import { findAttribute } from '../../../data/xml/document.ts';
import { shown } from '../../../data/xml/shown.ts';
import { unsupportedIn } from '../../original-words.ts';
import { Q_NAMESPACE, resemblesQ } from '../namespaces.ts';
import { type QAttributeRow, type QElementRow, qElementRow, qElements } from '../q-elements.ts';
import { isCamundaName, valueProblem } from '../q-values.ts';
import type { Report } from '../report.ts';

const unsupported = unsupportedIn('bpmn');

export interface QContext {
  readonly document: XmlDocument;
  readonly report: Report;
  /** Whether the file uses Camunda's FEEL dialect, which allows more variable names. */
  readonly hasCamundaNames: boolean;
  /** Whether the file is a Camunda 7 model, in which a variable's name may contain a dot. */
  readonly isCamunda7: boolean;
}

/** Checks the children of the `extensionElements` of the BPMN element `owner`. */
export function checkExtensions(context: QContext, owner: XmlElement, extensions: XmlElement): void {
  checkSiblings(context, owner.localName, extensions.children, (element, row) => {
    const isRule = row.parents.includes('source') && owner.localName !== 'process';
    if (isRule && !extensions.children.some(({ localName }) => localName === 'source'))
      return `q:${element.localName} has no meaning without a q:source beside it`;
    if (row.owners === null || row.owners.includes(owner.localName)) {
      return null;
    }
    const places = row.parents.length > 0 ? row.parents.map((parent) => `q:${parent}`) : [];
    const allowed = [...row.owners, ...places].join(', ');
    return `q:${element.localName} has no meaning on ${owner.localName}; it may stand on: ${allowed}`;
  });
}

/** Reports q elements inside elements of other vendors, and namespaces that resemble ours. */
export function checkForeign(context: QContext, element: XmlElement): void {
  if (element.namespace === Q_NAMESPACE) {
    const message = `q:${element.localName} stands outside extensionElements; move it there`;
    context.report.error('SUTRA.Q.ELEMENT_MISPLACED', element, message);
    return;
  }
  if (resemblesQ(element.namespace)) {
    const message = `the namespace ${shown(element.namespace)} is not known; declare "${Q_NAMESPACE}"`;
    context.report.error('SUTRA.Q.NAMESPACE_UNKNOWN', element, message);
    return;
  }
  element.children.forEach((child) => checkForeign(context, child));
}

/** Reports attributes of the q namespace: apart from `q:dialect`, none exist on elements that are not ours. */
export function checkForeignAttributes(context: QContext, element: XmlElement): void {
  for (const attribute of element.attributes) {
    if (attribute.namespace === Q_NAMESPACE) {
      if (element.localName === 'definitions' && attribute.localName === 'dialect') continue;
      const message = `there is no attribute ${attribute.name}: q: settings are elements in extensionElements`;
      context.report.attributeError('SUTRA.Q.ATTRIBUTE_UNKNOWN', element, attribute, message);
    } else if (resemblesQ(attribute.namespace)) {
      const message = `the namespace ${shown(attribute.namespace)} is not known; declare "${Q_NAMESPACE}"`;
      context.report.attributeError('SUTRA.Q.NAMESPACE_UNKNOWN', element, attribute, message);
    }
  }
}

type Placement = (element: XmlElement, row: QElementRow) => string | null;

/** Checks sibling q elements. `owner` is the local name of the nearest enclosing BPMN element. */
function checkSiblings(
  context: QContext,
  owner: string,
  siblings: readonly XmlElement[],
  placement: Placement,
): void {
  const seen = new Set<string>();
  for (const element of siblings) {
    if (element.namespace !== Q_NAMESPACE) {
      checkForeign(context, element);
      continue;
    }
    const row = qElementRow(element.localName);
    if (row === null) {
      const message = `there is no q:${element.localName}${context.report.suggest(element.localName, Object.keys(qElements))}`;
      context.report.error('SUTRA.Q.ELEMENT_UNKNOWN', element, message);
      continue;
    }
    const isRepeatable = row.repeatableOn === 'all' || row.repeatableOn.includes(owner);
    if (seen.has(element.localName) && !isRepeatable) {
      const message = `q:${element.localName} may stand here only once; remove one`;
      context.report.error('SUTRA.Q.ELEMENT_REPEATED', element, message);
    }
    seen.add(element.localName);
    checkElement(context, owner, element, row, placement(element, row));
  }
}

function checkElement(
  context: QContext,
  owner: string,
  element: XmlElement,
  row: QElementRow,
  misplacement: string | null,
): void {
  const { report } = context;
  if (misplacement !== null) {
    report.error('SUTRA.Q.ELEMENT_MISPLACED', element, misplacement);
  }
  if (!row.isExecuted) {
    const message = `q:${element.localName} ${unsupported(element.localName) ?? 'is not supported; take it out'}`;
    report.error('SUTRA.Q.ELEMENT_NOT_EXECUTED', element, message);
  }
  if (row.attributes === null) {
    return;
  }
  checkAttributes(context, owner, element, row, row.attributes);
  if (element.text.trim() !== '') {
    const message = `q:${element.localName} has text, which nothing reads; use its attributes`;
    report.error('SUTRA.BPMN.TEXT_UNEXPECTED', element, message);
  }
  checkSiblings(context, owner, element.children, (child, childRow) =>
    childRow.parents.includes(element.localName)
      ? null
      : `q:${child.localName} has no meaning inside q:${element.localName}`,
  );
}

function checkAttributes(
  context: QContext,
  owner: string,
  element: XmlElement,
  row: QElementRow,
  known: Readonly<Record<string, QAttributeRow>>,
): void {
  const { report } = context;
  for (const attribute of element.attributes) {
    const word = attribute.name === 'mode' ? `mode=${attribute.value}` : attribute.name;
    const reason = unsupported(`${element.localName}@${word}`);
    if (reason !== null) {
      report.attributeError(
        'SUTRA.Q.ATTRIBUTE_NOT_EXECUTED',
        element,
        attribute,
        `${word} of q:${element.localName} ${reason}`,
      );
    } else if (attribute.namespace === '' && Object.hasOwn(known, attribute.localName)) {
      checkValue(context, owner, element, attribute, known[attribute.localName]);
    } else if (attribute.namespace === '' || attribute.namespace === Q_NAMESPACE) {
      const hint =
        attribute.namespace === ''
          ? context.report.suggest(attribute.localName, Object.keys(known))
          : '; write it without a prefix';
      const message = `q:${element.localName} has no attribute ${attribute.name}${hint}`;
      report.attributeError('SUTRA.Q.ATTRIBUTE_UNKNOWN', element, attribute, message);
    }
  }
  for (const [name, { isRequired }] of Object.entries(known)) {
    if (isRequired && findAttribute(element, name) === null) {
      report.error(
        'SUTRA.Q.ATTRIBUTE_MISSING',
        element,
        `q:${element.localName} needs the attribute ${name}`,
      );
    }
  }
  for (const [first, second] of row.exclusive) {
    const attribute = findAttribute(element, second);
    if (attribute !== null && findAttribute(element, first) !== null) {
      const message = `q:${element.localName} has both ${first} and ${second}; keep one`;
      report.attributeError('SUTRA.Q.ATTRIBUTES_EXCLUSIVE', element, attribute, message);
    }
  }
}

function checkValue(
  context: QContext,
  owner: string,
  element: XmlElement,
  attribute: XmlAttribute,
  row: QAttributeRow | undefined,
): void {
  const name = `${attribute.localName} of q:${element.localName}`;
  if (row !== undefined && row.owners !== null && !row.owners.includes(owner)) {
    const message = `${name} has no meaning on ${owner}; it may be used on: ${row.owners.join(', ')}`;
    context.report.attributeError('SUTRA.Q.ATTRIBUTE_UNKNOWN', element, attribute, message);
    return;
  }
  const parts = context.isCamunda7 ? attribute.value.split('.') : [attribute.value];
  if (row?.kind === 'variable' && context.hasCamundaNames && parts.every(isCamundaName)) return;
  const problem = row === undefined ? null : valueProblem(row.kind, attribute.value);
  if (problem !== null) {
    context.report.attributeError('SUTRA.Q.VALUE_INVALID', element, attribute, `${name}: ${problem}`);
  }
}
