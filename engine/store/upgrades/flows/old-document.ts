/**
 * Builds the BPMN that a flow stood for below edition 5. Its ids are those that the snapshots of running instances have.
 *
 * Only the steps that had another meaning are built here. A test compares the result with that of release 0.8.0.
 */
import { attributeOf, type XmlElement } from '../../../../definitions/data/xml/document.ts';
import { buildDocument } from '../../../../definitions/notations/flows/build/document.ts';
import type { Site } from '../../../../definitions/notations/flows/build/site.ts';
import { builders, type Builders } from '../../../../definitions/notations/flows/build/steps.ts';
import type { Flow, Step } from '../../../../definitions/notations/flows/flow.ts';
import { buildOldParallel } from './old-parallel.ts';
import { keptNamesOf, mayUndoByHand } from './old-undo.ts';

const AT_TOP = { loop: null, isInBlock: false, isBeside: false, hasLingeringHandler: false };

export function oldDocumentOf(flow: Flow, edition: number): XmlElement {
  const { root } = buildDocument(flow, [], oldBuildersOf(flow, edition));
  return withBpmnRules(root, keptNamesOf(flow), []);
}

function oldBuildersOf(flow: Flow, edition: number): Builders {
  // Release 0.1.0 undid nothing inside an interrupted `try`, so its authors may have done that by hand.
  const reach = edition < 2 && mayUndoByHand(flow) ? { isNested: false, hasTimedCall: false } : {};
  const winningEnds = edition < 3 ? null : new Set<Step>();
  return {
    ...builders,
    // The properties of a result without `output` became variables.
    call: (site, step, from) => builders.call(site, { ...step, isMerged: true }, from),
    decide: (site, step, from) => builders.decide(site, { ...step, isMerged: true }, from),
    flow: (site, step, from) => builders.flow(site, { ...step, isMerged: true }, from),
    parallel: (site, step, from) => buildOldParallel(site, step, from, winningEnds),
    // An `end` ended its path, and with `terminate` its block. That is how one at the top of a flow is still built.
    end: (site, step, from) => {
      const end = { ...step, isTerminating: step.isTerminating || winningEnds?.has(step) === true };
      return builders.end(withContext(site, { exitSites: new Map([[end, AT_TOP]]) }), end, from);
    },
    compensate: (site, step, from) => {
      const compensation = { ...site.context.compensation, hasHandlerBesideFlow: false, ...reach };
      return builders.compensate(withContext(site, { compensation }), step, from);
    },
  };
}

function withContext(site: Site, changes: Partial<Site['context']>): Site {
  return { ...site, context: { ...site.context, ...changes } };
}

/**
 * Takes out what gives an iteration its own variables, a `repeat` its error, and undo steps the variables of their step.
 * @param kept the variables that the undo steps of the nearest boundary event still saw as they were
 */
function withBpmnRules(
  element: XmlElement,
  keptNames: ReadonlyMap<string, readonly string[]>,
  kept: readonly string[],
): XmlElement {
  const attachedTo = attributeOf(element, 'attachedToRef');
  const keptInside = attachedTo === null ? kept : (keptNames.get(attachedTo) ?? []);
  const isLeftOut = ({ localName, children: [only] }: XmlElement): boolean =>
    localName === 'extensionElements' &&
    only !== undefined &&
    (only.localName === 'onMaximum' || (attributeOf(only, 'snapshot') !== null && keptInside.length === 0));
  const attributes = element.attributes.flatMap((attribute) => {
    if (element.localName === 'loop' && attribute.localName === 'scope') return [];
    if (attribute.localName !== 'snapshot') return attribute;
    return { ...attribute, name: 'keep', localName: 'keep', value: kept.join(' ') };
  });
  const children = element.children
    .filter((child) => !isLeftOut(child))
    .map((child) => withBpmnRules(child, keptNames, keptInside));
  return { ...element, attributes, children };
}
