/** Finds the steps that a repair moves behind a later one. An instance that stands between the two places would do them again. */
import type { Finding } from '../../../base/engine-error.ts';
import { WORK_REPEATED } from '../../../base/operate/acceptable.ts';
import type { Steps } from '../../../base/steps.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { writeGraphOf } from '../../../definitions/model/variables/write-graph.ts';
import { actsOutside } from '../../core/migration/notes/progress.ts';
import { aheadOf } from '../../core/migration/repeated-work.ts';
import { graphOf } from '../../core/state/graph.ts';

export function* reorderedWork(present: PackageModel, repaired: PackageModel): Steps<readonly Finding[]> {
  const findings: Finding[] = [];
  for (const next of repaired.processes.values()) {
    const old = present.processes.get(next.id);
    if (old !== undefined && orderOf(old) !== orderOf(next))
      findings.push(...(yield* reorderedIn(old, next)));
  }
  return findings;
}

function orderOf({ flows }: ProcessDefinition): string {
  return JSON.stringify([...flows.values()].map(({ sourceId, targetId }) => [sourceId, targetId]));
}

function* reorderedIn(old: ProcessDefinition, next: ProcessDefinition): Steps<readonly Finding[]> {
  const after = (process: ProcessDefinition, id: string): ((id: string) => boolean) =>
    aheadOf(process, [writeGraphOf(process).at(id).exit], 'round');
  const kept = [...next.nodes.values()].filter(({ id }) => old.nodes.has(id));
  const work = kept.filter((node) => actsOutside(graphOf(next), node));
  const findings = new Map<string, Finding>();
  for (const { id: laterId } of kept) {
    yield;
    const [wasAfter, isAfter] = [after(old, laterId), after(next, laterId)];
    for (const { id, place } of work) {
      if (findings.has(id) || wasAfter(id) || !isAfter(id)) continue;
      yield;
      if (!after(old, id)(laterId)) continue;
      const message = `${id} came before ${laterId} and now comes after it, so an instance that has passed it may run it again. Deploy a new version, and migrate the instances instead.`;
      findings.set(id, { code: WORK_REPEATED, severity: 'warning', message, place });
    }
  }
  return [...findings.values()];
}
