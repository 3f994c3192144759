/** Judges whether the instances that have had a person's value are theirs alone. */
import type { KeptReason } from '../../../base/operate/kept-reasons.ts';
import { textsAt } from '../../commit/write/term-writes.ts';
import { calledIn } from '../../core/state/called-instance.ts';
import { decodePart } from '../../core/state/snapshot-codec.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import { isOutage } from '../../scheduler/refusal.ts';
import type { Database } from '../../store/driver/database.ts';
import { describeInstances, type DescribedInstance } from '../../store/erasure/instance-keys.ts';
import { listInstanceParts, readInstance } from '../../store/queries/instances.ts';
import { wholeInstance } from '../../store/queries/whole-instance.ts';
import { hasParts } from '../../turns/instance-parts.ts';
import type { AddresseeOptions } from './addressees.ts';

/** One request erases at most so many instances, in one transaction. The number is a guess at more than a person has. */
const MAX_ERASED_INSTANCES = 1_000;

/** The values of further parts still count, because the index has them. */
const MAX_PARTS = 100;

/** A person, as the value of a subject key. */
export interface Person {
  readonly name: string;
  readonly value: string;
}

export interface JudgedInstance extends DescribedInstance {
  /** This says why the instance may not be the person's alone, or is null. */
  readonly doubt: Extract<KeptReason, 'other-people' | 'former-value'> | null;
  /** The other subject keys that have a value. Nothing tells whether they name the same person. */
  readonly otherKeys: readonly string[];
}

/** Takes instances from `ids` until one request has enough to erase. Without `includesShared`, those in doubt are spared. */
export async function chooseInstances(
  options: AddresseeOptions,
  person: Person,
  ids: readonly string[],
  includesShared: boolean,
): Promise<Record<'chosen' | 'spared', readonly JudgedInstance[]>> {
  const [chosen, spared]: [JudgedInstance[], JudgedInstance[]] = [[], []];
  for (let from = 0; from < ids.length && chosen.length < MAX_ERASED_INSTANCES;) {
    const some = ids.slice(from, from + MAX_ERASED_INSTANCES - chosen.length);
    for (const instance of await describeInstances(options.database, some)) {
      const judged = await judge(options, person, instance);
      (includesShared || judged.doubt === null ? chosen : spared).push(judged);
    }
    from += some.length;
  }
  return { chosen, spared };
}

async function judge(
  { database, deployments }: AddresseeOptions,
  { name, value }: Person,
  instance: DescribedInstance,
): Promise<JudgedInstance> {
  const snapshot = await snapshotOf(database, instance.id);
  const deploymentIds = new Set([
    instance.deploymentId,
    ...(instance.declaringIds ?? []),
    ...(snapshot === null ? [] : calledIn(snapshot)),
  ]);
  const models = await Promise.all([...deploymentIds].map((id) => deployments.model(id)));
  const declared = [...new Set(models.flatMap((model) => model?.subjectKeys ?? []))];
  const others = declared.filter((key) => key !== name);
  // The index has a hash of each value that any subject key has ever had. Values that nothing explains are other people's.
  const hasMoreValues = (explainedCount: number): boolean => instance.subjectCount > 1 + explainedCount;
  if (snapshot === null)
    return { ...instance, doubt: hasMoreValues(others.length) ? 'other-people' : null, otherKeys: [] };
  const scopes = [snapshot, ...(snapshot.parts ?? [])].flatMap((part) => part.scopes);
  const valuesOf = (key: string): ReadonlySet<string> => textsAt({ scopes }, key);
  const own = valuesOf(name);
  const isShared = own.size > 1 || hasMoreValues(others.reduce((sum, key) => sum + valuesOf(key).size, 0));
  // An instance that has only dropped the value, as a called flow does when it ends, is still this person's alone.
  const isAlone = !isShared && (own.size === 0 || own.has(value));
  const reason = own.has(value) ? 'other-people' : 'former-value';
  const doubt = isAlone ? null : reason;
  return { ...instance, doubt, otherKeys: others.filter((key) => valuesOf(key).size > 0) };
}

/** Returns null if the instance's row is gone, or is damaged. It must then still be erasable. */
async function snapshotOf(database: Database, id: string): Promise<Snapshot | null> {
  try {
    const row = await readInstance(database, id);
    const { snapshot = null } = (row && (await wholeInstance(database, row))) ?? {};
    if (snapshot === null || !hasParts(snapshot)) return snapshot;
    const parts = await listInstanceParts(database, id, 0, MAX_PARTS);
    return { ...snapshot, parts: parts.map(({ data }) => decodePart(data, snapshot)) };
  } catch (error) {
    if (isOutage(error)) throw error;
    return null;
  }
}
