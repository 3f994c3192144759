/** Reads the entries of a migration's element map that name the step of one flow, such as `review/check=verify`. */
import { choicesText, flowNameOf, isStepPath, parseStepName } from '../../../base/operate/step-names.ts';
import { findSteps, type FoundSteps } from '../calls/find-steps.ts';
import type { Step } from '../state/step.ts';
import type { MigrationReasons } from './reasons.ts';

type Elements = Readonly<Record<string, string>>;

/** Returns the new id of an element. An entry for its own process goes before one with its bare id. */
export function mappedId(elements: Elements, processId: string, id: string): string | undefined {
  const key = [`${processId}/${id}`, id].find((each) => Object.hasOwn(elements, each));
  const other = key === undefined ? undefined : elements[key];
  return other?.startsWith(`${processId}/`) === true ? other.slice(processId.length + 1) : other;
}

/** Rewrites each entry that names calling steps, so that it names the flow. All calls of a flow share one map. */
export function withFlowNames(step: Step, elements: Elements, reasons: MigrationReasons): Elements {
  const entries = new Map<string, string>();
  for (const [text, other] of Object.entries(elements)) {
    const key = isStepPath(text) ? keyOf(step, text, reasons) : text;
    const target = parseStepName(other);
    const isBeside = [text, key].some(
      (name) => parseStepName(name).qualifiers.join('/') === target.qualifiers.join('/'),
    );
    if (entries.has(key)) reasons.add(text, null, `${key} is mapped twice`);
    entries.set(key, isBeside ? target.elementId : other);
  }
  return Object.fromEntries(entries);
}

function keyOf({ root, context }: Step, text: string, reasons: MigrationReasons): string {
  const { deploymentId, graph } = root;
  const find = (name: string): FoundSteps['positions'] =>
    findSteps(parseStepName(name), [{ deploymentId, process: graph.process }], (id) => {
      const process = context.calls?.get(deploymentId, id);
      return process ? [{ deploymentId, process }] : [];
    }).positions;
  const positions = find(text);
  const names = positions.map(flowNameOf);
  const [key] = names;
  if (key === undefined || names.includes(text)) return text;
  const { processId = '', elementId = '' } = positions[0]?.at(-1) ?? {};
  // The ends that an instance has reached are stored, and renamed, under the name of their flow.
  const isEnd = context.calls?.get(deploymentId, processId)?.nodes.get(elementId)?.kind === 'endEvent';
  if (isEnd || new Set(names).size > 1 || find(key).length > positions.length)
    reasons.add(
      text,
      null,
      `${text} can only be mapped for all calls of its flow: write ${choicesText(names)}`,
    );
  return key;
}
