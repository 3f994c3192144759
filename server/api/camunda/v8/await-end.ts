/** Translates the end of an awaited process instance into Camunda 8's answers. */
import { EngineError } from '../../../../base/engine-error.ts';
import type { Services } from '../../services.ts';

export interface AwaitedInstance {
  readonly instanceId: string;
  /** The instance's key as answers show it. */
  readonly key: string;
}

/** Resolves when the instance has completed. @throws SUTRA.COMPAT.COMPLETION_TIMEOUT, SUTRA.COMPAT.NOT_COMPLETED */
export async function awaitEnd(
  { inbound }: Pick<Services, 'inbound'>,
  instance: AwaitedInstance,
  waitMs: number,
  signal: AbortSignal,
): Promise<void> {
  const outcome = await inbound.awaitEnd(instance.instanceId, waitMs, signal);
  if (outcome.kind === 'failed') throw notCompleted(instance, `failed with ${outcome.code}`);
  if (outcome.kind !== 'ended') throw timedOut(instance, waitMs);
  if (outcome.status !== 'completed') throw notCompleted(instance, outcome.status ?? 'deleted');
}

function notCompleted({ instanceId, key }: AwaitedInstance, why: string): EngineError {
  return new EngineError(
    'SUTRA.COMPAT.NOT_COMPLETED',
    `Process instance ${key} will not complete by itself: it is ${why}.`,
    {
      attributes: { instanceId },
    },
  );
}

function timedOut({ instanceId, key }: AwaitedInstance, waitMs: number): EngineError {
  return new EngineError(
    'SUTRA.COMPAT.COMPLETION_TIMEOUT',
    `Process instance ${key} was started and did not complete within ${waitMs} ms; it goes on.`,
    { attributes: { instanceId } },
  );
}
