/** Finds the end events of a BPMN process that no step of a flow can express. */
import type { Finding } from '../../../../../base/engine-error.ts';
import { shown } from '../../../../data/xml/shown.ts';
import { exitSitesOf } from '../../exits.ts';
import type { Flow } from '../../flow.ts';

/** Reports the end events that end less than the whole flow, which every `end` ends. */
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
