/** Builds the events of handlers, and the handlers that become event sub-processes. */
import type { XmlElement } from '../../../data/xml/document.ts';
import { HANDLER_SUFFIX, interrupts } from '../flow-parts.ts';
import type { Handler } from '../flow.ts';
import { generated } from './context.ts';
import { catching } from './events.ts';
import { addedNode, nodeOf, type NodeExtras, type Site } from './site.ts';
import { timerOf } from './triggers.ts';
import { caughtOf } from './vocabulary.ts';

/** Returns the elements with which a boundary event or a start event waits for the handler's trigger. */
export function triggerPartsOf(site: Site, handler: Handler): NodeExtras {
  if (handler.kind === 'message') return catching(site, handler);
  return { children: [definitionOf(site, handler)] };
}

function definitionOf({ context }: Site, handler: Exclude<Handler, { kind: 'message' }>): XmlElement {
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

/** Adds an event sub-process to the site. Its start event has the handler's id, as a boundary event would. */
export function buildEventSubProcess(site: Site, handler: Handler): void {
  const { place } = handler;
  const isInterrupting = interrupts(handler);
  const inner = site.inner();
  const start = nodeOf(handler, 'startEvent', {
    attributes: { isInterrupting: isInterrupting ? null : generated(place, 'false') },
    ...triggerPartsOf(inner, handler),
  });
  const { open } = inner.steps(handler.steps, inner.scope.add(start, []));
  if (open !== null) inner.scope.add(addedNode(inner, handler, 'endEvent', ['-end', 'the end']), [open]);
  const subProcess = addedNode(site, handler, 'subProcess', [HANDLER_SUFFIX, 'the steps'], {
    attributes: { triggeredByEvent: generated(place, 'true') },
    extensions: isInterrupting ? [] : [site.context.make.q('exclusive', generated(place), {})],
    children: inner.scope.elements(),
  });
  site.scope.add(subProcess, []);
}
