/** Builds the outbox row of a send. The row of a task or of a call over HTTP gets the retry budget and the policy that hold at this moment. */
import { markedLike, newId } from '../../../base/new-id.ts';
import { sha256 } from '../../../base/sha256.ts';
import type { Settings } from '../../../config/settings.ts';
import {
  channelOfTask,
  type PackageModel,
  type TaskPolicy,
} from '../../../definitions/model/package-model.ts';
import { backoffOfTask } from '../../../definitions/model/retry.ts';
import type { ServicePolicy } from '../../../definitions/model/service-policy.ts';
import { DEFAULT_TERMS, type TaskTerms } from '../../../definitions/model/task-contract.ts';
import { pull } from '../../../definitions/notations/channels/transports.ts';
import { encodeBody } from '../../codec/codec.ts';
import type { RequestSecrets } from '../../core/secrets/mark-types.ts';
import type { SendEffect } from '../../core/state/effect.ts';
import type { ServiceCatalog } from '../../deployments/service-catalog.ts';
import { hasSecrets } from '../../deployments/version-summary.ts';
import type { OutboxRow } from '../../store/outbox/outbox.ts';
import type { StoredPolicy } from '../../store/tasks/settle.ts';
import type { InstanceOrigin } from '../../turns/instance-work.ts';
import { deliveryTermsOf } from './delivery-terms.ts';
import type { StoredValues } from './stored-values.ts';
import { encodeTaskBody } from './task-body.ts';

export type OutboxRowOf = (
  origin: Pick<InstanceOrigin, 'id'>,
  send: SendEffect,
  /** This is the model of the deployment whose process sends, which may be a called one. */
  model: PackageModel | undefined,
  /** A task may refer to these stored values instead of copying them. */
  values?: StoredValues,
) => OutboxRow;

const NO_SECRETS: RequestSecrets = { names: [] };

export function outboxRows(
  { externalTask }: Pick<Settings, 'externalTask'>,
  services: Pick<ServiceCatalog, 'ofChannel'>,
): OutboxRowOf {
  return (origin, send, model, values) => {
    const channel =
      send.registeredName === null ? channelOfTask(model, send.channel) : model?.channels.get(send.channel);
    // `registered:` functions fetch tasks like any worker.
    const transport = send.registeredName === null ? channel?.transport : pull.name;
    if (model === undefined || transport === undefined)
      throw new Error(
        `deployment ${send.deploymentId} sends to channel ${send.channel}, which it does not declare`,
      );
    const isTask = transport === pull.name;
    const referring = values && isTask ? encodeTaskBody(send, values) : null;
    const encoded = referring ?? encodeBody(send.contentType, send.body);
    const task = channel?.task ?? null;
    const service =
      channel && followsService(send, transport) ? services.ofChannel(model, channel) : undefined;
    const terms = termsOf(send, task, service?.policy) ?? (isTask ? DEFAULT_TERMS : undefined);
    // An undefined delay is not stored. A missing key is read like a null.
    const delays = {
      lockDurationMs: atMost(task?.lockDurationMs, externalTask.maxLockDurationMs),
      retryTimeoutMs: atMost(task?.retryTimeoutMs, externalTask.maxRetryTimeoutMs),
    };
    const agreed = terms === undefined ? delays : { contract: terms, ...delays };
    const keyed =
      send.fairnessKey === undefined ? agreed : { fairnessKey: keyHash(send.fairnessKey), ...agreed };
    const marked = withSecrets(keyed, send, model);
    const ownTerms = deliveryTermsOf(send, channel);
    const ruled = ownTerms === null ? marked : { terms: ownTerms, ...marked };
    const policy = send.isGuarded === true ? { ...guardOf(send), ...ruled } : ruled;
    return {
      id: markedLike(origin.id, newId()),
      transport,
      deploymentId: send.deploymentId,
      tenant: model.identity.tenant,
      module: model.identity.module,
      version: model.identity.version,
      channel: send.channel,
      processId: send.processId,
      instanceId: origin.id,
      elementId: send.elementId,
      idempotencyKey: send.idempotencyKey,
      headers: send.headers,
      contentType: encoded.contentType,
      body: encoded.body,
      bodyValues: referring?.bodyValues,
      expectsAnswer: send.expectsAnswer,
      retries:
        atMost(send.retry?.maxAttempts ?? task?.retries, externalTask.maxRetries) ??
        send.retries ??
        atMost(terms?.backoff?.maxAttempts, externalTask.maxRetries) ??
        externalTask.retries,
      priority: send.priority,
      policy: send.terminalWait === null ? policy : { ...policy, ...terminalPolicyOf(send.terminalWait) },
      deadlineMs: send.deadlineMs,
    };
  };
}

/** A notice has no marks. In a package with secrets it gets empty ones, or its row would be taken for one of an earlier release. */
function withSecrets(policy: object, send: SendEffect, model: PackageModel): object {
  const secrets = send.secrets ?? (hasSecrets({ model }) ? NO_SECRETS : undefined);
  return secrets === undefined ? policy : { secrets, ...policy };
}

/** A released migration reads the key `isUndoable`, so it keeps that name. */
function guardOf({ outlastsDeadline }: SendEffect): StoredPolicy {
  return outlastsDeadline === true ? { isUndoable: true, outlastsDeadline } : { isUndoable: true };
}

/** Nobody waits for a send over HTTP, so it is repeated until it arrives, whatever its service says. */
function followsService({ expectsAnswer }: SendEffect, transport: string): boolean {
  return expectsAnswer || transport === pull.name;
}

/** A call's terms override its channel's, which override the service's. Returns undefined if none of them states any. */
function termsOf(
  { retry }: SendEffect,
  task: TaskPolicy | null,
  service: ServicePolicy | undefined,
): TaskTerms | undefined {
  const own = task?.contract?.terms;
  if (service === undefined && retry === undefined) return own;
  const backoff = backoffOfTask(retry, task, service?.backoff ?? null);
  const timeoutMs = own?.timeoutMs ?? service?.timeoutMs ?? null;
  return (backoff ?? timeoutMs) === null ? own : { ...(own ?? DEFAULT_TERMS), backoff, timeoutMs };
}

/** The hash fits an index and hides a customer's id. Two keys with the same hash would only share their turns. */
function keyHash(key: string): string {
  return sha256(key).toString('hex', 0, 8);
}

/** A ceiling may have been lowered since the deployment. `engine/deployments/ceiling-check.ts` has logged that. */
function atMost(value: number | null | undefined, ceiling: number): number | undefined {
  return value === null || value === undefined ? undefined : Math.min(value, ceiling);
}

/** Tells the statements that make a task terminal which wait is to be fired then. */
export function terminalPolicyOf(terminalWait: SendEffect['terminalWait']): object {
  if (terminalWait === null) return {};
  const { waitId, partId, catchesUnknown } = terminalWait;
  return { terminalWaitId: waitId, terminalPartId: partId, ...(catchesUnknown && { catchesUnknown }) };
}
