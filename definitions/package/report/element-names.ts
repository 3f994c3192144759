/** Describes the elements of a BPMN file or a flow by what their author sees, for the ids that the author does not see. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Steps } from '../../../base/steps.ts';
import type { PackageFile } from '../../data/package-file.ts';
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { BPMN_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { bpmnXmlSteps } from '../../notations/bpmn/read/bpmn-xml.ts';
import { stepsOf } from '../../notations/flows/flow-parts.ts';
import type { Step, StepBase } from '../../notations/flows/flow.ts';
import { readFlow } from '../../notations/flows/read/read-flow.ts';
import { PendingId } from '../../notations/flows/step-ids.ts';

export interface ElementName {
  /** This is the name of a BPMN element's tag, or `step`. */
  readonly kind: string;
  /** These words follow the kind, as in `"Approved?"` or `after "Check order"`. */
  readonly words: string;
  readonly line: number;
  /** A tool made the id, so it is unlikely to be the name of a variable or channel too. */
  readonly isGenerated: boolean;
}

export type ElementNames = ReadonlyMap<string, ElementName>;

/** The ids of modelling tools: `Gateway_17cjimh`, `StartEvent_1`, `_6-53`, and anything around a UUID. */
export const TOOL_ID = /\b(?:[A-Z][A-Za-z]+_(?:\d+|[01][\da-z]{6})\b|_\d)|[\dA-Fa-f]{8}-[\dA-Fa-f]{4}-/;

export function* bpmnNamesOf(file: PackageFile): Steps<ElementNames> {
  const { document } = yield* bpmnXmlSteps(file);
  if (document === null) return new Map();
  // People start and call a process by its id, so only what is inside it is renamed.
  const elements = document.root.children.flatMap(elementsIn);
  const labels = new Map(elements.map((each) => [idOf(each), labelOf(each)]));
  const positions = positionsOf(elements, labels);
  const names = elements.map((element): [string, ElementName] => {
    const id = idOf(element);
    const isGenerated = TOOL_ID.test(id);
    const words = labels.get(id) ?? (isGenerated ? (positions.get(id) ?? '') : quoteText(id));
    const { line = 1 } = document.placeOf(element);
    return [id, { kind: element.localName, words, line, isGenerated }];
  });
  return distinct(names, positions);
}

function elementsIn({ children }: XmlElement): readonly XmlElement[] {
  return children
    .filter(({ namespace }) => namespace === BPMN_NAMESPACE)
    .flatMap((child) => [...(idOf(child) === '' ? [] : [child]), ...elementsIn(child)]);
}

function idOf(element: XmlElement): string {
  return attributeOf(element, 'id') ?? '';
}

function labelOf(element: XmlElement): string | null {
  const label = attributeOf(element, 'name')?.replaceAll(/\s+/g, ' ').trim();
  return label ? quoteText(label) : null;
}

/** Locates each element by a neighbour that has a label. The neighbour before it is preferred. */
function positionsOf(
  elements: readonly XmlElement[],
  labels: ReadonlyMap<string, string | null>,
): ReadonlyMap<string, string> {
  const positions = new Map<string, string>();
  const locate = (id: string | null, preposition: string, neighbourId: string | null): void => {
    const label = labels.get(neighbourId ?? '');
    if (id !== null && label) getOrAdd(positions, id, () => `${preposition} ${label}`);
  };
  for (const element of elements) {
    locate(idOf(element), 'on', attributeOf(element, 'attachedToRef'));
    locate(idOf(element), 'from', attributeOf(element, 'sourceRef'));
    locate(idOf(element), 'to', attributeOf(element, 'targetRef'));
  }
  const flows = elements.filter(({ localName }) => localName === 'sequenceFlow');
  for (const flow of flows) locate(attributeOf(flow, 'targetRef'), 'after', attributeOf(flow, 'sourceRef'));
  for (const flow of flows) locate(attributeOf(flow, 'sourceRef'), 'before', attributeOf(flow, 'targetRef'));
  return positions;
}

/** A step is named by its `name`, or else by its `id`, or else by its first words, such as `call: charge`. */
export function flowNamesOf(file: PackageFile): ElementNames {
  const { flow } = readFlow(file);
  if (flow === null) return new Map();
  const lines = new TextDecoder().decode(file.content).split(/\r\n?|\n/);
  const starts = flow.starts.filter(({ trigger }) => trigger !== null);
  const parts = [...starts, ...(flow.handlers ?? []), ...stepsOf(flow).flatMap(withNamedParts)];
  const names = parts.map(({ id, name, place }): [string, ElementName] => {
    const isDerived = id instanceof PendingId;
    const { line = 1, column = 1 } = place();
    const written = /^[{\s]*([\w-]+(?:: +[^\s,{[#|>][^,}#]*)?)/.exec(
      lines[line - 1]?.slice(column - 1) ?? '',
    );
    const text = name?.text ?? (isDerived ? written?.[1]?.trim() : null) ?? id.text;
    const isVague = isDerived && name === null && !text.includes(':');
    const words = `${quoteText(text)}${isVague ? ` at line ${line}` : ''}`;
    const isGenerated = isDerived && id.text.includes('-');
    return [id.text, { kind: 'step', words, line, isGenerated }];
  });
  return distinct(names, new Map());
}

function withNamedParts(step: Step): readonly Pick<StepBase, 'id' | 'name' | 'place'>[] {
  if (step.verb === 'try') return [step, ...step.handlers];
  return step.verb === 'wait-first' ? [step, ...step.alternatives] : [step];
}

/** Elements with the same words get their position too, and their line if that does not tell them apart. */
function distinct(
  names: readonly [string, ElementName][],
  positions: ReadonlyMap<string, string>,
): ElementNames {
  const placed = extendAmbiguous(names, (id) => positions.get(id));
  return new Map(extendAmbiguous(placed, (_, { line }) => `at line ${line}`));
}

function extendAmbiguous(
  names: readonly [string, ElementName][],
  suffixOf: (id: string, name: ElementName) => string | undefined,
): readonly [string, ElementName][] {
  const keyOf = ({ kind, words }: ElementName): string => `${kind} ${words}`;
  const counts = new Map<string, number>();
  for (const [, name] of names) counts.set(keyOf(name), (counts.get(keyOf(name)) ?? 0) + 1);
  return names.map(([id, name]) => {
    const suffix = name.words === '' || counts.get(keyOf(name)) !== 1 ? suffixOf(id, name) : undefined;
    if (suffix === undefined || name.words.endsWith(suffix)) return [id, name];
    return [id, { ...name, words: `${name.words} ${suffix}`.trim() }];
  });
}
