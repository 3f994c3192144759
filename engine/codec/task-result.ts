/** Describes a worker's result as a message on its task's channel, and holds the results that were decoded before their turn. */
import type { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { channelOfTask, type PackageModel } from '../../definitions/model/package-model.ts';
import { publicKeyOf } from '../core/keys/public-key.ts';
import type { InboundMessage } from '../core/state/inbound-message.ts';
import type { TaskResult } from '../ports/task-completion.ts';
import type { InboundDelivery, Sent } from '../ports/transport.ts';
import type { DecodedChannel } from './codec.ts';

interface DecodedResult {
  readonly model: PackageModel;
  readonly channel: string;
  readonly message: InboundMessage | EngineError;
}

export const decodedResults = new WeakMap<TaskResult, DecodedResult>();

/** Returns the validated message or its refusal. A task that has moved to another deployment or channel meanwhile has none. */
export function decodedAhead(
  model: PackageModel,
  channel: string,
  result: TaskResult,
): InboundMessage | EngineError | undefined {
  const decoded = decodedResults.get(result);
  return decoded?.model === model && decoded.channel === channel ? decoded.message : undefined;
}

/** The decoding thread knows a channel by its identity, so each copy is made once. */
const copies = new WeakMap<object, DecodedChannel>();

/** Returns the settings by which a result is read. An invalid result is always refused, even where invalid messages are routed. */
export function channelOfResult(model: PackageModel | undefined, name: string): DecodedChannel | null {
  // A registered function has no channel in the package, and its results are plain JSON.
  if (name.startsWith('registered:') && model?.channels.has(name) !== true)
    return { name, codec: null, schemaName: null };
  const channel = channelOfTask(model, name);
  if (channel?.routesIssues !== true && channel?.keepsText !== true) return channel ?? null;
  return getOrAdd(copies, channel, () => ({ ...channel, routesIssues: undefined, keepsText: undefined }));
}

export function deliveryOfResult(
  { tenant, module, channel, idempotencyKey }: Pick<Sent, 'tenant' | 'module' | 'channel' | 'idempotencyKey'>,
  { contentType, body }: TaskResult,
): InboundDelivery {
  return {
    tenant,
    module,
    channel,
    headers: { 'idempotency-key': publicKeyOf(idempotencyKey) },
    contentType,
    body,
  };
}
