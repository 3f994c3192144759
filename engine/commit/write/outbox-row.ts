/**
 * From a send to its outbox row: the channel's transport, and, for a transport that parks, the budget
 * and policy as they are now.
 */
import { newId } from '../../../base/new-id.ts';
import type { Settings } from '../../../config/settings.ts';
import { pull } from '../../../definitions/channels/transports.ts';
import { channelOfTask, type PackageModel } from '../../../definitions/model/package-model.ts';
import { encodeBody } from '../../codec/codec.ts';
import type { SendEffect } from '../../core/state/effect.ts';
import type { OutboxRow } from '../../store/outbox/outbox.ts';
import type { InstanceOrigin } from '../../turns/instance-work.ts';

export type OutboxRowOf = (
  origin: InstanceOrigin,
  send: SendEffect,
  /** Of the deployment whose process sends, which may be a called one. */
  model: PackageModel | undefined,
) => OutboxRow;

export function outboxRows({ externalTask }: Pick<Settings, 'externalTask'>): OutboxRowOf {
  return (origin, send, model) => {
    const channel = send.registeredName === null ? channelOfTask(model, send.channel) : undefined;
    // `registered:` functions fetch tasks like any worker.
    const transport = send.registeredName === null ? channel?.transport : pull.name;
    if (model === undefined || transport === undefined) {
      throw new Error(
        `deployment ${send.deploymentId} sends to channel ${send.channel}, which it does not declare`,
      );
    }
    const encoded = encodeBody(send.contentType, send.body);
    const task = channel?.task ?? null;
    const terms = task?.contract?.terms;
    const delays = {
      lockDurationMs: atMost(task?.lockDurationMs, externalTask.maxLockDurationMs),
      retryTimeoutMs: atMost(task?.retryTimeoutMs, externalTask.maxRetryTimeoutMs),
    };
    const policy = terms === undefined ? delays : { contract: terms, ...delays };
    return {
      id: newId(),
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
      expectsAnswer: send.expectsAnswer,
      retries:
        atMost(task?.retries, externalTask.maxRetries) ??
        send.retries ??
        atMost(terms?.backoff?.maxAttempts, externalTask.maxRetries) ??
        externalTask.retries,
      priority: send.priority,
      policy: send.terminalWait === null ? policy : { ...policy, ...terminalPolicyOf(send.terminalWait) },
      deadlineMs: send.deadlineMs,
    };
  };
}

/** A ceiling may have been lowered since the deployment. `engine/deployments/ceiling-check.ts` has logged that. */
function atMost(value: number | null | undefined, ceiling: number): number | null {
  return value === null || value === undefined ? null : Math.min(value, ceiling);
}

/** Tells the statements that make a task terminal which wait is to be fired then. */
export function terminalPolicyOf(terminalWait: SendEffect['terminalWait']): object {
  if (terminalWait === null) return {};
  return { terminalWaitId: terminalWait.waitId, terminalPartId: terminalWait.partId };
}
