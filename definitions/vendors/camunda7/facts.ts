/** Adds the facts of a file that Camunda 7's clients rely on to its compiled processes. */
import { deepFreeze } from '../../../base/plain-data.ts';
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import { BPMN_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { camundaElements, ownChildren } from '../vendor-settings.ts';

type Properties = Readonly<Record<string, string | null>>;

/** @param root the root of the file as its author wrote it */
export function withCamunda7Facts(
  processes: readonly ProcessDefinition[],
  root: XmlElement,
  isCamunda7: boolean,
): readonly ProcessDefinition[] {
  const properties = propertiesById(root);
  if (!isCamunda7 && properties.size === 0) return processes;
  return processes.map((process) => {
    const own = new Map([...properties].filter(([id]) => process.nodes.has(id)));
    return Object.freeze({
      ...process,
      ...(isCamunda7 ? { isCamunda7, ...fallbackStartOf(process) } : {}),
      ...(own.size === 0 ? {} : { extensionProperties: own }),
    });
  });
}

/** Without a none start event Camunda 7 begins at the only start event, or else at the timer. Source: BpmnParse.selectInitial. */
function fallbackStartOf(process: ProcessDefinition): Pick<ProcessDefinition, 'fallbackStartId'> {
  if (process.start.length > 0) return {};
  const starts = process.children
    .map((id) => process.nodes.get(id))
    .filter((node) => node?.kind === 'startEvent');
  const [first, second] =
    starts.length === 1
      ? starts
      : starts.filter(({ triggers }) => triggers.some(({ kind }) => kind === 'timer'));
  return first === undefined || second !== undefined ? {} : { fallbackStartId: first.id };
}

function propertiesById(root: XmlElement): ReadonlyMap<string, Properties> {
  const found = new Map<string, Properties>();
  const pending = [root];
  for (let element = pending.pop(); element !== undefined; element = pending.pop()) {
    const entries = camundaElements(element, 'properties')
      .flatMap((holder) => ownChildren(holder, 'property'))
      .flatMap((property) => {
        const name = attributeOf(property, 'name');
        return name === null ? [] : [[name, attributeOf(property, 'value')] as const];
      });
    if (entries.length > 0)
      found.set(attributeOf(element, 'id') ?? '', deepFreeze(Object.fromEntries(entries)));
    for (const child of element.children) if (child.namespace === BPMN_NAMESPACE) pending.push(child);
  }
  return found;
}
