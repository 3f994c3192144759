/** Finds where a flow would run differently from its BPMN process, because the edition gives the same steps another meaning. */
import type { Finding } from '../../../../../base/engine-error.ts';
import { attributeOf, type XmlElement } from '../../../../data/xml/document.ts';
import { shown } from '../../../../data/xml/shown.ts';
import { Q_NAMESPACE } from '../../../bpmn/namespaces.ts';
import { exitSitesOf } from '../../exits.ts';
import type { Flow } from '../../flow.ts';

/** Finds an extension for a rule that a flow has only from edition 5 on. */
export function findProgramRule(element: XmlElement): XmlElement | null {
  const { namespace, localName, children } = element;
  const isRule =
    ['noOutput', 'onMaximum'].includes(localName) ||
    ['run', 'process'].includes(attributeOf(element, 'scope') ?? '') ||
    attributeOf(element, 'snapshot') !== null;
  const isLoopExit = localName === 'terminate' && attributeOf(element, 'scope') !== 'process';
  if (namespace === Q_NAMESPACE && isRule && !isLoopExit) return element;
  for (const child of children) {
    const found = findProgramRule(child);
    if (found !== null) return found;
  }
  return null;
}

/** Reports the end events that end less than the whole flow, which under edition 5 every `end` does. */
export function checkPathEnds(flow: Flow): readonly Finding[] {
  return [...exitSitesOf(flow)].flatMap(([step, site]): Finding[] => {
    if (step.verb !== 'end' || step.endsFlow || (step.isTerminating && !site.isInBlock)) return [];
    const place = { ...step.place(), elementId: step.id.text };
    if (site.isInBlock || site.isBeside) {
      const message = `${shown(step.id.text)} ends only its own path or sub-process, and end would end the whole flow; lead the path to the last end event of its scope instead`;
      return [{ code: 'SUTRA.FLOWS.NOT_CONVERTIBLE', severity: 'error', message, place }];
    }
    const message = `in the flow, ${shown(step.id.text)} also interrupts a handler that is still running`;
    return site.hasLingeringHandler
      ? [{ code: 'SUTRA.FLOWS.CONVERSION_NOTE', severity: 'warning', message, place }]
      : [];
  });
}
