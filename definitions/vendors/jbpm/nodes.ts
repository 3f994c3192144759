/** Binds jBPM's work items, and checks the priorities of its sequence flows. */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import { filled, type Written, writtenAttribute } from '../../data/xml/source-text.ts';
import { bpmnChildren } from '../../notations/bpmn/read/context.ts';
import { type DialectContext, labelOf, refuse } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { bindUnbound, channelOfCode } from '../unbound-work.ts';
import { JBPM_NAMESPACE } from './constants.ts';

/** A plain task with a `taskName` is done by the work item handler of that name. */
export function bindWorkItem(context: DialectContext, draft: ElementDraft): void {
  const name = jbpmAttribute(context, draft.base, 'taskName');
  if (name === null) return;
  bindUnbound(context, draft, {
    what: `the work item ${shown(name.text)}`,
    at: name,
    channel: channelOfCode(name),
  });
}

/** Refuses priorities that contradict the file's order. jBPM tries flows by priority, and this engine in the file's order. */
export function checkFlowPriorities(context: DialectContext, { base }: ElementDraft): void {
  if (!context.isJbpm) return;
  const highest = new Map(
    bpmnChildren(base, 'exclusiveGateway').map((gateway) => [attributeOf(gateway, 'id'), -Infinity]),
  );
  for (const flow of bpmnChildren(base, 'sequenceFlow')) {
    const sourceId = attributeOf(flow, 'sourceRef');
    const priority = jbpmAttribute(context, flow, 'priority');
    const before = highest.get(sourceId);
    if (priority === null || before === undefined) continue;
    if (Number(priority.text) >= before) highest.set(sourceId, Number(priority.text));
    else {
      const message = `the priority of ${labelOf(flow)} is not executed: flows are tried in the order of the file; put them in the order of their priorities`;
      refuse(context, 'SUTRA.DIALECT.EXTENSION_REFUSED', priority, message);
    }
  }
}

function jbpmAttribute({ document }: DialectContext, element: XmlElement, localName: string): Written | null {
  const found = element.attributes.find(
    (attribute) => attribute.namespace === JBPM_NAMESPACE && attribute.localName === localName,
  );
  return found === undefined ? null : filled(writtenAttribute(document, element, found));
}
