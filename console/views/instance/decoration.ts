/** Marks an instance's diagram with its present state, or with its state after a step of its history. */
import type { HistoryEntry } from '../../../history/shown-entries.ts';
import type { InstanceDetail, ProcessDiagram, Token } from '../../api/responses.ts';
import type { Decoration, Mark } from '../../diagram/decoration.ts';
import { failingElementIds } from './failing-deliveries.tsx';
import { pathThroughMerges } from './merges.ts';
import { stuckElementIds } from './stuck.ts';

/** The tokens of the instance's own process. Those of a called process are on another diagram. */
export function ownTokens({ tokens, scopes }: InstanceDetail): readonly Token[] {
  const called = new Set<number | null>();
  for (const scope of scopes) if (scope.called !== null || called.has(scope.parentId)) called.add(scope.id);
  return tokens.filter(({ scopeId }) => !called.has(scopeId));
}

const FAILURES = new Set(['failed', 'taskFailed', 'deliveryPoisoned']);
const LEAVING = new Set(['completed', 'interrupted', 'exited', 'moved', 'flowTaken']);

/** @param step the number of history entries to apply, or null to show the instance's present state */
export function decorationOf(
  instance: InstanceDetail,
  diagram: ProcessDiagram | undefined,
  entries: readonly HistoryEntry[],
  step: number | null,
): Decoration {
  const marks = new Map<string, Mark>();
  const outgoing = new Map(diagram?.elements.map((element) => [element.id, element.outgoing]));
  for (const { event, elementId, detail, calledProcessId } of entries.slice(0, step ?? undefined)) {
    if (calledProcessId !== undefined) continue;
    // Each iteration of a loop completes too, but does not leave the element.
    const hasLeft = event === 'completed' && detail['loopCounter'] === undefined;
    // The history names a sequence flow only where the element has several.
    const [only, other] = hasLeft ? (outgoing.get(elementId ?? '') ?? []) : [];
    if (only !== undefined && other === undefined) marks.set(only, 'taken');
    if (typeof detail['flowId'] === 'string') marks.set(detail['flowId'], 'taken');
    if (event === 'ended' || event === 'cancelled') for (const id of marks.keys()) marks.set(id, 'taken');
    if (elementId === null) continue;
    if (FAILURES.has(event)) marks.set(elementId, step === null ? 'taken' : 'failed');
    else if (LEAVING.has(event)) marks.set(elementId, 'taken');
    else if (event === 'entered' || event === 'retried')
      marks.set(elementId, step === null ? 'taken' : 'active');
  }
  const waiting = new Set(step === null ? ownTokens(instance).map(({ elementId }) => elementId) : []);
  const merged = pathThroughMerges(diagram?.elements ?? [], new Set([...marks.keys(), ...waiting]), waiting);
  for (const id of merged) marks.set(id, 'taken');
  if (step !== null) return { marks: [...marks, [ownElementId(entries[step - 1]), 'selected']], badges: [] };
  const failedIds = stuckElementIds(instance);
  const tokens = ownTokens(instance);
  const badges: Decoration['badges'][number][] = [];
  for (const [elementId, here] of Map.groupBy(tokens, (token) => token.elementId)) {
    const loop = here.find((token) => token.loop !== null)?.loop;
    const text = loop ? `${loop.completed}/${loop.total ?? '?'}` : String(here.length);
    marks.set(elementId, 'active');
    if (text !== '1' || !failedIds.has(elementId)) badges.push({ elementId, kind: 'active', text });
  }
  for (const elementId of failingElementIds(instance, diagram, entries)) {
    if (failedIds.has(elementId)) continue;
    marks.set(elementId, 'failing');
    badges.push({ elementId, kind: 'failing', text: 'failing' });
  }
  for (const elementId of failedIds) {
    marks.set(elementId, 'failed');
    badges.push({ elementId, kind: 'failed', text: '!' });
  }
  return { marks: [...marks], badges };
}

function ownElementId(entry: HistoryEntry | undefined): string {
  return entry?.calledProcessId === undefined ? (entry?.elementId ?? '') : '';
}
