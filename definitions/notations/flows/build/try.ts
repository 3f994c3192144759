/**
 * Builds `try` as a sub-process, with a boundary event for each handler and for its compensation.
 *
 * T1 After an interrupting handler, the flow continues with the step that follows the `try`.
 * T2 A non-interrupting handler runs in parallel. It ends by itself, and no join waits for it.
 * T3 An exclusive handler is an event sub-process inside the `try`, which therefore ends only after it.
 */
import { exclusiveHandlersOf, interrupts } from '../flow-parts.ts';
import type { Handler, TryStep } from '../flow.ts';
import { generated } from './context.ts';
import { buildEventSubProcess, triggerPartsOf } from './handlers.ts';
import {
  addedNode,
  buildInside,
  insideOf,
  joined,
  nodeOf,
  type Outcome,
  type Site,
  type StepBuilder,
} from './site.ts';

export const buildTry: StepBuilder<'try'> = (site, step, from) => {
  const exclusive = exclusiveHandlersOf(step);
  const inner = site.inner();
  buildInside(inner, step, step.steps);
  for (const handler of exclusive) buildEventSubProcess(inner, handler);
  const children = inner.scope.elements();
  const done = site.scope.add(nodeOf(step, 'subProcess', { children }), [from]);
  const handled = step.handlers
    .filter((handler) => !exclusive.includes(handler))
    .flatMap((handler) => buildHandler(site, step, handler) ?? []);
  buildCompensation(site, step);
  const open = joined(site, step, 'exclusiveGateway', [{ open: done, mayEnd: false }, ...handled]);
  return { open, mayEnd: handled.some(({ mayEnd }) => mayEnd) };
};

/** Returns null for a handler that runs beside the step, because its path does not join the flow. */
function buildHandler(site: Site, step: TryStep, handler: Handler): Outcome | null {
  const isInterrupting = interrupts(handler);
  const attributes = {
    attachedToRef: generated(handler.place, step.id.text),
    cancelActivity: isInterrupting ? null : generated(handler.place, 'false'),
  };
  const event = nodeOf(handler, 'boundaryEvent', { attributes, ...triggerPartsOf(site, handler) });
  const outcome = site.steps(handler.steps, site.scope.add(event, []));
  if (isInterrupting) return outcome;
  if (outcome.open !== null) {
    site.scope.add(addedNode(site, handler, 'endEvent', ['-end', 'the end']), [outcome.open]);
  }
  return null;
}

/** Builds a compensation boundary event, associated with a sub-process of the undo steps. BPMN 2.0.2 §10.7. */
function buildCompensation(site: Site, step: TryStep): void {
  if (step.compensation === null) return;
  const { make, ids } = site.context;
  const { place, steps } = step.compensation;
  const owner = { ...step, name: null, place };
  const at = generated(place);
  const options = make.q('compensate', at, { snapshot: generated(place, 'true') });
  const extensions = [make.bpmn('extensionElements', at, {}, [options])];
  const event = addedNode(site, owner, 'boundaryEvent', ['-compensation', 'the compensation event'], {
    attributes: { attachedToRef: generated(place, step.id.text) },
    children: [make.bpmn('compensateEventDefinition', at, {}, extensions)],
  });
  const undo = addedNode(site, owner, 'subProcess', ['-undo', 'the compensation'], {
    attributes: { isForCompensation: generated(place, 'true') },
    children: insideOf(site, owner, steps, '-undo'),
  });
  site.scope.add(event, []);
  site.scope.add(undo, []);
  const id = ids.free(`${event.id.text}-to-${undo.id.text}`);
  site.scope.addArtifact(
    make.bpmn('association', generated(place), {
      id: generated(place, id),
      associationDirection: generated(place, 'One'),
      sourceRef: generated(place, event.id.text),
      targetRef: generated(place, undo.id.text),
    }),
  );
}
