/** Reads the marks of a stored instance, also of one that an earlier release has left without them. */
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { Snapshot } from '../state/snapshot.ts';
import { ALL_MARKED, InstanceMarks, type StoredMarks } from './instance-marks.ts';

/** Looks up a process definition. Returns null if this replica cannot read the deployment's model. */
export type ProcessOf = (deploymentId: string, processId: string) => ProcessDefinition | null;

/** Returns the marks of a stored instance, or null if it has no secrets. Without its models, everything is hidden. */
export function marksOf(snapshot: Snapshot, processOf: ProcessOf): InstanceMarks | null {
  const stored = storedMarksOf(snapshot, processOf);
  return stored === undefined ? null : new InstanceMarks(stored);
}

/** Releases before 0.9.0 stored no marks, and nobody can tell what their instances have computed from a secret. */
export function storedMarksOf(snapshot: Snapshot, processOf: ProcessOf): StoredMarks | undefined {
  if (snapshot.marks !== undefined) return snapshot.marks;
  const scopes = [snapshot, ...(snapshot.parts ?? [])].flatMap((each) => each.scopes);
  const hasSecrets = [snapshot, ...scopes.flatMap(({ called }) => called ?? [])].some(
    ({ deploymentId, processId }) => {
      const process = processOf(deploymentId, processId);
      return process === null || process.secrets !== undefined;
    },
  );
  return hasSecrets || hasFormerSecrets(snapshot) ? ALL_MARKED : undefined;
}

/** Does the same for a turn, which has the models of its scopes. */
export function marksOfTurn(
  snapshot: Snapshot,
  scopes: Iterable<Pick<LiveScope, 'graph'>>,
): InstanceMarks | null {
  if (snapshot.marks !== undefined) return new InstanceMarks(snapshot.marks);
  let hasSecrets = hasFormerSecrets(snapshot);
  for (const { graph } of scopes) hasSecrets ||= graph.process.secrets !== undefined;
  return hasSecrets ? new InstanceMarks(ALL_MARKED) : null;
}

export function hasFormerSecrets({ quotedValues, formerNames }: Snapshot): boolean {
  return quotedValues !== undefined || formerNames !== undefined;
}
