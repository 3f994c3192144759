/** A batch's writes for migrated instances, apart from the instance rows themselves. */
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { aliasKeyText } from '../../core/data/aliases.ts';
import { marksOf } from '../../core/secrets/snapshot-marks.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { hideKeys } from '../../store/instances/aliases.ts';
import {
  migrateOutboxRows,
  migrateTasks,
  moveDeliveryIncidents,
  moveInstanceIncidents,
  type MigratedCall,
} from '../../store/instances/migrated-instances.ts';
import { adoptChannelTerms } from '../../store/outbox/stricter-terms.ts';
import { hiddenWhole } from '../../store/tasks/hidden-errors.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';
import { migratedTermsOf } from './delivery-terms.ts';
import { terminalPolicyOf } from './outbox-row.ts';
import { hidesBusinessKey } from './search-columns.ts';

export interface MigrationWrites {
  readonly writes: readonly Promise<unknown>[];
  /** Resolves to the number of migrated tasks that can be fetched, by channel. */
  readonly fetchable: Promise<ReadonlyMap<string, number>>;
}

const NONE: MigrationWrites = { writes: [], fetchable: Promise.resolve(new Map()) };

/** Writes the migrations among the changed instances. It sends its statements in order, without waiting for answers. */
export function writeMigrations(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  models: ReadonlyMap<string, PackageModel>,
): MigrationWrites {
  const migrated = works.filter(isMigrated);
  if (migrated.length === 0 && works.every((work) => work.readSnapshot?.status !== 'failed')) return NONE;
  // An ended instance has no calls to migrate, because they were withdrawn.
  const calls = works.flatMap((work) => migratedCalls(work, models));
  const failures = works.flatMap(movedFailure);
  const writes = tightenTerms(runner, migrated, models);
  let { fetchable } = NONE;
  if (calls.length > 0) {
    writes.push(migrateOutboxRows(runner, calls));
    fetchable = migrateTasks(runner, calls);
    // The caller awaits the writes, and gets the failure from there.
    fetchable.catch(() => undefined);
    const instanceIds = [...new Set(calls.map((call) => call.instanceId))];
    writes.push(fetchable, moveDeliveryIncidents(runner, instanceIds));
  }
  if (failures.length > 0) writes.push(moveInstanceIncidents(runner, failures));
  writes.push(...migrated.flatMap((work) => hideNewSecrets(runner, work, models)));
  return { writes, fetchable };
}

function isMigrated({ readSnapshot, origin, migratedCalls: calls }: InstanceWork): boolean {
  // An instance that migrates twice in one batch may be back at its first deployment.
  if (calls !== null) return true;
  return readSnapshot !== null && readSnapshot.deploymentId !== origin.deploymentId;
}

/** The new version may declare a name sensitive from which a stored key has come. */
function hideNewSecrets(
  runner: StatementRunner,
  { origin, readSnapshot: before, snapshot, aliases: added }: InstanceWork,
  models: ReadonlyMap<string, PackageModel>,
): Promise<unknown>[] {
  if (before === null || snapshot?.marks === undefined) return [];
  const isHiddenIn = (state: Snapshot): boolean | undefined => {
    const process = models.get(state.deploymentId)?.processes.get(state.processId);
    return (
      process &&
      hidesBusinessKey(
        marksOf(state, () => process),
        process,
      )
    );
  };
  const hidesBusinessKeys = isHiddenIn(snapshot) === true && isHiddenIn(before) !== true;
  const shown = new Set([...before.aliases, ...added].filter(({ isSecret }) => !isSecret).map(aliasKeyText));
  const values = snapshot.aliases.flatMap((alias) =>
    alias.isSecret && shown.has(aliasKeyText(alias)) ? alias.value : [],
  );
  return hidesBusinessKeys || values.length > 0
    ? [hideKeys(runner, origin.id, values, hidesBusinessKeys)]
    : [];
}

function tightenTerms(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  models: ReadonlyMap<string, PackageModel>,
): Promise<unknown>[] {
  const terms = works.flatMap(({ origin: { id: instanceId, module, deploymentId } }) => {
    const model = models.get(deploymentId);
    return model ? migratedTermsOf(model).map((each) => ({ instanceId, module, ...each })) : [];
  });
  return terms.length === 0 ? [] : [adoptChannelTerms(runner, terms)];
}

function migratedCalls(work: InstanceWork, models: ReadonlyMap<string, PackageModel>): MigratedCall[] {
  return [...(work.migratedCalls?.values() ?? [])].map((call) => {
    const { idempotencyKey, deploymentId, processId, elementId, terminalWait, newSecret } = call;
    const model = models.get(deploymentId);
    if (model === undefined) throw new Error(`deployment ${deploymentId} is not loaded`);
    return {
      instanceId: work.origin.id,
      idempotencyKey,
      deploymentId,
      version: model.identity.version,
      processId,
      elementId,
      terminalPolicy: {
        ...terminalPolicyOf(terminalWait),
        ...(newSecret !== undefined && { secrets: hiddenWhole(newSecret) }),
      },
      isGuarded: call.isGuarded === true,
      needsKey: [...model.channels.values()].some(({ task }) => task?.keyLimit !== undefined),
    };
  });
}

/** Returns the new element id of an instance that stays failed, if that id has changed. */
function movedFailure({
  origin,
  readSnapshot,
  snapshot,
}: InstanceWork): { readonly instanceId: string; readonly elementId: string }[] {
  if (readSnapshot?.status !== 'failed' || snapshot?.status !== 'failed') return [];
  const elementId = snapshot.failure?.elementId;
  if (elementId === undefined || elementId === readSnapshot.failure?.elementId) return [];
  return [{ instanceId: origin.id, elementId }];
}
