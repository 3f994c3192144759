/** The readers of a BPMN process share this source, and these accessors for its elements. */
import { findAttribute, type XmlElement } from '../../../../data/xml/document.ts';
import {
  filled,
  madeFor,
  type Written,
  writtenAttribute,
  writtenText,
} from '../../../../data/xml/source-text.ts';
import type { GraphDraft, NodeDraft } from '../../../bpmn/graph.ts';
import { BPMN_NAMESPACE, Q_NAMESPACE } from '../../../bpmn/namespaces.ts';
import { bpmnChildren, label, qChild, qChildren, type ReadContext } from '../../../bpmn/read/context.ts';
import type { Report } from '../../../bpmn/report.ts';
import type { FlowCode } from '../../codes.ts';
import type { StepBase } from '../../flow.ts';

/** One process of a file while it becomes a flow. */
export interface BpmnSource {
  readonly context: ReadContext;
  readonly graph: GraphDraft;
  /** These findings concern the conversion. The file's own errors were reported before it. */
  readonly findings: Report<FlowCode>;
  /** The package that gets the flow does not turn `strict-conditions` off. */
  readonly isStrict: boolean;
}

/** Reports that a flow cannot express the element. `reason` also says what to do instead. */
export function refuse({ findings }: BpmnSource, element: XmlElement, reason: string): null {
  findings.error('SUTRA.FLOWS.NOT_CONVERTIBLE', element, reason);
  return null;
}

export function headOf(source: BpmnSource, { element }: NodeDraft): StepBase {
  const { document } = source.context;
  return {
    id: attribute(source, element, 'id') ?? madeFor(document, element, ''),
    isIdGiven: true,
    name: filled(attribute(source, element, 'name')),
    place: () => document.placeOf(element),
    ...commonOptionsIn(source, element),
  };
}

/** Reads the element's `q:audit` and `q:intended`, which a flow and each of its steps can have. */
export function commonOptionsIn(
  source: BpmnSource,
  element: XmlElement,
): Pick<StepBase, 'audit' | 'intended'> {
  const audit = qChild(element, 'audit');
  const intended = qChildren(element, 'intended').map((mark) => required(source, mark, 'finding'));
  return {
    ...(audit !== null && { audit: required(source, audit, 'payload') }),
    ...(intended.length > 0 && { intended }),
  };
}

/** An attribute without a namespace; null when it is absent. */
export function attribute({ context }: BpmnSource, element: XmlElement, name: string): Written | null {
  const found = findAttribute(element, name);
  return found === null ? null : writtenAttribute(context.document, element, found);
}

/** Reads a required attribute. If it is missing, compiling the file has already reported that. */
export function required(source: BpmnSource, element: XmlElement, name: string): Written {
  return attribute(source, element, name) ?? madeFor(source.context.document, element, '');
}

export function isTrue(element: XmlElement, name: string): boolean {
  return /^(?:true|1)$/.test(findAttribute(element, name)?.value ?? '');
}

/** The text of the one child of a name; null when there is none. */
export function childText({ context }: BpmnSource, element: XmlElement, localName: string): Written | null {
  const [child] = bpmnChildren(element, localName);
  return child === undefined ? null : writtenText(context.document, child);
}

/** Finds a q element on the first holder that has one, such as an event definition or else its event. */
export function sharedQ(localName: string, ...holders: readonly XmlElement[]): XmlElement | null {
  return holders.map((holder) => qChild(holder, localName)).find((found) => found !== null) ?? null;
}

/** These BPMN child elements do not affect execution. */
const WITHOUT_EFFECT: ReadonlySet<string> = new Set([
  'documentation',
  'extensionElements',
  'incoming',
  'outgoing',
  'auditing',
  'monitoring',
  'categoryValueRef',
  'resourceRole',
  'performer',
  'humanPerformer',
  'potentialOwner',
]);

/** A step can express these parts of an element. Any other part is refused. */
export interface SupportedContent {
  /** The local names of the BPMN child elements that the step can express. */
  readonly children?: readonly string[];
  /** The q elements that the step can express, each with its supported attributes. */
  readonly q?: Readonly<Record<string, readonly string[]>>;
}

/** Reports each part of the element that a flow cannot express. Returns true if there is none. */
export function checkSupported(
  source: BpmnSource,
  element: XmlElement,
  { children = [], q = {} }: SupportedContent,
): boolean {
  const problems = element.children.flatMap((child) => {
    if (child.namespace !== BPMN_NAMESPACE) return [];
    if (child.localName === 'extensionElements') return refuseUnsupportedQ(source, element, child, q);
    if (WITHOUT_EFFECT.has(child.localName) || children.includes(child.localName)) return [];
    const message = `${label(element)} has ${child.localName}, which no step of a flow has; ${remedyOf(child.localName)}`;
    return [refuse(source, child, message)];
  });
  if (findAttribute(element, 'default') !== null && !element.localName.endsWith('Gateway')) {
    problems.push(
      refuse(source, element, `${label(element)} has a default flow; put an exclusive gateway behind it`),
    );
  }
  return problems.length === 0;
}

function refuseUnsupportedQ(
  source: BpmnSource,
  owner: XmlElement,
  extensions: XmlElement,
  supported: Readonly<Record<string, readonly string[]>>,
): null[] {
  return extensions.children.flatMap((child) => {
    if (child.namespace !== Q_NAMESPACE) return [];
    // Every step supports these two, and they have no effect elsewhere, such as on the start event of a block.
    if (child.localName === 'audit' || child.localName === 'intended') return [];
    const attributes = Object.hasOwn(supported, child.localName) ? supported[child.localName] : undefined;
    if (attributes === undefined) {
      const message = `${label(owner)} has q:${child.localName}, for which this step of a flow has no option; take it out first`;
      return [refuse(source, child, message)];
    }
    return child.attributes.flatMap(({ namespace, localName }) => {
      if (namespace !== '' || attributes.includes(localName)) return [];
      const message = `q:${child.localName} of ${label(owner)} has ${localName}, for which flows have no option; take it out first`;
      return [refuse(source, child, message)];
    });
  });
}

function remedyOf(localName: string): string {
  if (/Association$|^ioSpecification$|^property$/.test(localName)) {
    return 'write what moves data as q:param, q:output, or as a task without an implementation';
  }
  return /LoopCharacteristics$/.test(localName)
    ? 'put it into a sub-process and give that the loop'
    : 'take it out first';
}
