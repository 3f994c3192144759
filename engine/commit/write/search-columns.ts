/** The values by which operators find an instance. They are stored in clear beside its snapshot. */
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { MAX_ALIAS_LENGTH } from '../../core/data/aliases.ts';
import type { InstanceMarks } from '../../core/secrets/instance-marks.ts';
import { hiddenBy } from '../../core/secrets/mark.ts';
import { marksOf, type ProcessOf } from '../../core/secrets/snapshot-marks.ts';
import { BUSINESS_KEY } from '../../core/state/called-instance.ts';
import type { AliasValue, Scope, Snapshot } from '../../core/state/snapshot.ts';
import { isEngineAlias } from '../../turns/message-targets.ts';

export interface BusinessKey {
  readonly businessKey: string | null;
  readonly isKeyHidden: boolean;
}

export const NO_BUSINESS_KEY: BusinessKey = { businessKey: null, isKeyHidden: false };

/** The key of a new instance: its variable `businessKey`, or else the first alias that it registered. */
export function businessKeyOf(
  snapshot: Snapshot,
  aliases: readonly AliasValue[],
  process: ProcessDefinition | null,
): BusinessKey {
  const given = snapshot.scopes[0]?.variables[BUSINESS_KEY];
  const isGiven = typeof given === 'string' && given !== '' && given.length <= MAX_ALIAS_LENGTH;
  const alias = aliases.find(({ name }) => !isEngineAlias(name));
  const key = isGiven ? given : alias?.value;
  if (key === undefined || key.includes('\u0000') || !key.isWellFormed() || process === null)
    return NO_BUSINESS_KEY;
  const marks = marksOf(snapshot, () => process);
  const isKeyHidden = isGiven
    ? hidesBusinessKey(marks, process)
    : alias?.isSecret === true || marks?.isAll === true;
  return { businessKey: key, isKeyHidden };
}

export function hidesBusinessKey(marks: InstanceMarks | null, process: ProcessDefinition): boolean {
  return marks !== null && hiddenBy(marks.of(process, BUSINESS_KEY)) !== null;
}

/** The ids of the elements that have a token, separated by spaces. A called process counts as its call activity. */
export function activeElementsOf({ tokens, scopes }: Snapshot): string {
  if (tokens.length <= 1) return tokens[0]?.elementId ?? '';
  const called = new Set<number | null>();
  // A scope comes after its parent.
  for (const { id, parentId, kind } of scopes) if (kind === 'called' || called.has(parentId)) called.add(id);
  const own = tokens.filter(({ scopeId }) => !called.has(scopeId));
  return [...new Set(own.map(({ elementId }) => elementId))].join(' ');
}

/** Returns the variables of each scope as readers see them. Nothing else is indexed or matched. */
export function searchedScopesOf(
  snapshot: Snapshot,
  marks: InstanceMarks | null,
  processOf: ProcessOf,
): readonly Pick<Scope, 'variables'>[] {
  if (marks === null) return snapshot.scopes;
  const processes = new Map<number | null, ProcessDefinition | null>([
    [null, processOf(snapshot.deploymentId, snapshot.processId)],
  ]);
  // A scope comes after its parent.
  return snapshot.scopes.flatMap(({ id, parentId, called, variables }) => {
    const process = called ? processOf(called.deploymentId, called.processId) : processes.get(parentId);
    processes.set(id, process ?? null);
    return process ? marks.show(process, variables) : [];
  });
}
