/**
 * Builds `try` as a sub-process, with a boundary event for each handler and for its compensation.
 *
 * T1 After an interrupting handler, the flow continues with the step that follows the `try`.
 * T2 A non-interrupting handler runs in parallel. It ends by itself, and no join waits for it.
 */
import type { XmlElement } from '../../../data/xml/document.ts';
import { interrupts } from '../flow-parts.ts';
import type { Handler, TryStep } from '../flow.ts';
import { generated } from './context.ts';
import { addedNode, insideOf, joined, nodeOf, type Outcome, type Site, type StepBuilder } from './site.ts';
import { timerOf } from './triggers.ts';
import { caughtOf } from './vocabulary.ts';

export const buildTry: StepBuilder<'try'> = (site, step, from) => {
  const children = insideOf(site, step, step.steps);
  const done = site.scope.add(nodeOf(step, 'subProcess', { children }), [from]);
  const handled = step.handlers.flatMap((handler) => buildHandler(site, step, handler) ?? []);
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
  const event = nodeOf(handler, 'boundaryEvent', { attributes, children: [caught(site, handler)] });
  const outcome = site.steps(handler.steps, site.scope.add(event, []));
  if (isInterrupting) return outcome;
  if (outcome.open !== null) {
    site.scope.add(addedNode(site, handler, 'endEvent', ['-end', 'the end']), [outcome.open]);
  }
  return null;
}

function caught({ context }: Site, handler: Handler): XmlElement {
  const { make, roots } = context;
  if (handler.kind === 'timeout') return timerOf(context, handler.timer);
  const { kind, code, codeVariable, place } = handler;
  const taken = caughtOf(make, codeVariable, kind === 'error' ? handler.messageVariable : null);
  const at = code ?? generated(place);
  return make.bpmn(
    `${kind}EventDefinition`,
    at,
    { [`${kind}Ref`]: code === null ? null : roots.reference(kind, code) },
    taken.length === 0 ? [] : [make.bpmn('extensionElements', at, {}, taken)],
  );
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
