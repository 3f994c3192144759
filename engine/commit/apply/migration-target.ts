/** Checks a migration against facts that the core cannot know: which deployments exist, and how their channels deliver. */
import { EngineError } from '../../../base/engine-error.ts';
import { channelOfTask, type PackageModel } from '../../../definitions/model/package-model.ts';
import { pull } from '../../../definitions/notations/channels/transports.ts';
import {
  contractDifferences,
  contractDocumentOf,
  hasContract,
} from '../../../definitions/package/contract-document.ts';
import { MigrationReasons } from '../../core/migration/reasons.ts';
import type { CoreCode } from '../../core/state/codes.ts';
import type { AdvanceResult } from '../../core/state/effect.ts';
import type { Snapshot, Wait } from '../../core/state/snapshot.ts';
import type { Stimulus } from '../../core/state/stimulus.ts';
import type { InstanceOrigin } from '../../turns/instance-work.ts';
import type { Target } from '../../turns/turn.ts';

export interface MigrationState {
  readonly models: ReadonlyMap<string, PackageModel>;
  /** The batch's migrations name these deployments, and they are active or draining. */
  readonly migrationTargets: ReadonlySet<string>;
}

/** The deployment that the turn migrates an instance to, or null. */
export function migrationTargetOf(target: Target): string | null {
  return target.kind === 'instance' && target.stimulus.kind === 'migrate'
    ? target.stimulus.deploymentId
    : null;
}

/** Returns null if the stimulus is no migration, or if it migrates to a deployment of the instance's own module. */
export function refusedTarget(
  { id: instanceId, tenant, module }: InstanceOrigin,
  stimulus: Stimulus,
  { models, migrationTargets }: MigrationState,
): EngineError | null {
  if (stimulus.kind !== 'migrate') return null;
  const { deploymentId } = stimulus;
  const attributes = { instanceId, deploymentId, retryable: false };
  const identity = models.get(deploymentId)?.identity;
  // Another tenant's deployment is answered like one that does not exist.
  if (!migrationTargets.has(deploymentId) || (identity?.tenant ?? tenant) !== tenant) {
    const message = `Tenant ${tenant} has no deployment ${deploymentId} that is active or drains.`;
    return new EngineError('SUTRA.DEPLOYMENT.TARGET_INVALID', message, { attributes });
  }
  if (identity === undefined) {
    const message = `This server cannot read the package of deployment ${deploymentId}.`;
    return new EngineError('SUTRA.DEPLOYMENT.TARGET_INVALID', message, { attributes });
  }
  if (identity.module === module) return null;
  const message = `Deployment ${deploymentId} is of ${identity.tenant}/${identity.module}, and the instance of ${tenant}/${module}.`;
  return new EngineError('SUTRA.DEPLOYMENT.TARGET_INVALID', message, { attributes });
}

/**
 * Refuses a planned migration if an open request uses a transport that its channel lacks in the other deployment, because the
 * request would never be delivered or answered. It also refuses if the channel has another contract there, because a task keeps
 * the contract that it was parked with. Otherwise it returns null.
 */
export function refusedChannels(
  before: Snapshot,
  { snapshot, effects }: Extract<AdvanceResult, { kind: 'advanced' }>,
  models: ReadonlyMap<string, PackageModel>,
): Extract<AdvanceResult, { kind: 'refused' }> | null {
  const calls = callsOf(before);
  const reasons = new MigrationReasons();
  for (const effect of effects) {
    const call = effect.kind === 'callMigrated' ? calls.get(effect.idempotencyKey) : undefined;
    if (call === undefined) continue;
    const { elementId, tokenId, requestChannel } = call;
    const transportIn = ({ deploymentId }: Snapshot): string | undefined =>
      requestChannel.startsWith('registered:')
        ? pull.name
        : channelOfTask(models.get(deploymentId), requestChannel)?.transport;
    const [old, other] = [transportIn(before), transportIn(snapshot)];
    if (old === undefined) {
      reasons.add(
        elementId,
        tokenId,
        `the task of ${elementId} was upgraded to ${requestChannel}, and must end first`,
      );
      continue;
    }
    if (old === other) {
      const changed = contractChange(
        models.get(before.deploymentId),
        models.get(snapshot.deploymentId),
        requestChannel,
      );
      if (changed !== null)
        reasons.add(
          elementId,
          tokenId,
          `${elementId} waits for a task of channel ${requestChannel}, which has another ${changed} in the new model; migrate the instance when that task is done`,
        );
      continue;
    }
    const message = `the request of ${elementId} went out by ${old}, and in the new model channel ${requestChannel} has ${other ?? 'none'}`;
    reasons.add(elementId, tokenId, message);
  }
  const [first] = reasons.capped;
  if (first === undefined) return null;
  const message = `instance ${before.instanceId} cannot be migrated to ${snapshot.deploymentId}: ${first.message}`;
  const code = 'SUTRA.CORE.MIGRATION_REFUSED' satisfies CoreCode;
  return { kind: 'refused', code, message, isRetryable: false, reasons: reasons.capped };
}

/** Names the difference between the channel's contracts in two models. Returns null if they are equal or both absent. */
function contractChange(
  from: PackageModel | undefined,
  to: PackageModel | undefined,
  name: string,
): string | null {
  const [before, after] = [channelOfTask(from, name), channelOfTask(to, name)];
  // A registered function may have a channel in only one of the models.
  const declared = before ?? after;
  const bare = declared && { ...declared, task: null, schemaName: null };
  const [old, other] = [before ?? bare, after ?? bare];
  if (from === undefined || to === undefined || old === undefined || other === undefined) return null;
  if (!hasContract(old)) return null;
  const changed = contractDifferences(contractDocumentOf(from, old), contractDocumentOf(to, other));
  return changed.length === 0 ? null : changed.join(' and ');
}

type CallWait = Extract<Wait, { readonly kind: 'call' }>;

function callsOf({ waits, parts = [] }: Snapshot): ReadonlyMap<string, CallWait> {
  const calls = [...waits, ...parts.flatMap((part) => part.waits)].filter((wait) => wait.kind === 'call');
  return new Map(calls.map((call) => [call.idempotencyKey, call]));
}
