/**
 * Collects the ends that an instance reaches (`definitions/package/ends.ts`) in its snapshot, from the history of each turn.
 *
 * E1 The list is complete or absent. Only a start begins it, so a snapshot that is stored without it never gets one.
 * E2 Outcomes come first, and each group is sorted. So the order in which branches finish makes no other combination to index.
 * E3 A migration renames the ends that its mapping names.
 */
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { calledEndId, endsOf, type End } from '../../../definitions/package/ends.ts';
import { mappedId } from '../../core/migration/element-map.ts';
import type { AdvanceResult } from '../../core/state/effect.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { Stimulus } from '../../core/state/stimulus.ts';

/** A longer list is dropped. With the longest process id, this still fits into an entry of an index. */
export const MAX_ENDS_BYTES = 1_500;

const NO_ENDS: readonly string[] = [];

/** Returns the turn's snapshot with all ends so far. `before` is null for a start, and `model` is the one after the turn. */
export function withReachedEnds(
  before: Snapshot | null,
  stimulus: Stimulus,
  { snapshot, effects }: Extract<AdvanceResult, { kind: 'advanced' }>,
  model: PackageModel | undefined,
): Snapshot {
  const known = before === null ? NO_ENDS : before.ends;
  if (known === undefined || model === undefined) return snapshot;
  const { processId } = snapshot;
  let ends = stimulus.kind === 'migrate' ? renamed(known, stimulus.elements, model, processId) : known;
  for (const effect of effects) {
    if (effect.kind !== 'history' || effect.event !== 'entered' || effect.elementId === null) continue;
    const { calledProcessId: calledId, elementId } = effect;
    const end = endIn(model, calledId ?? processId, elementId);
    if (end === undefined || (calledId !== undefined && !end.countsForCallers)) continue;
    const id = calledId === undefined ? elementId : calledEndId(calledId, elementId);
    if (!ends.includes(id)) ends = [...ends, id];
  }
  if (ends === known) return { ends, ...snapshot };
  if (Buffer.byteLength(ends.join(' ')) > MAX_ENDS_BYTES) return snapshot;
  return { ends: ends.length < 2 ? ends : inOrder(ends, model, processId), ...snapshot };
}

function endIn({ processes }: PackageModel, processId: string, elementId: string): End | undefined {
  const process = processes.get(processId);
  return process && endsOf(process).get(elementId);
}

function inOrder(ends: readonly string[], model: PackageModel, processId: string): readonly string[] {
  const rank = (id: string): number => (endIn(model, processId, id)?.isOutcome === true ? 0 : 1);
  return ends.toSorted().toSorted((one, other) => rank(one) - rank(other));
}

/** An end that the new model lacks keeps its id, because the instance has reached it all the same. */
function renamed(
  ends: readonly string[],
  elements: Readonly<Record<string, string>>,
  model: PackageModel,
  processId: string,
): readonly string[] {
  const all = ends.map((id) => {
    const [elementId = id, calledId] = id.split('/').reverse();
    const newId = mappedId(elements, calledId ?? processId, elementId);
    if (newId === undefined || endIn(model, calledId ?? processId, newId) === undefined) return id;
    return calledId === undefined ? newId : calledEndId(calledId, newId);
  });
  return [...new Set(all)];
}
