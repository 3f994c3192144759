/** Translates the end of an awaited process instance into Camunda 8's answers. */
import { EngineError } from '../../../../base/engine-error.ts';
import type { Services } from '../../services.ts';
import { keyOf } from './keys.ts';

/** Resolves when the instance has completed. @throws SUTRA.COMPAT.COMPLETION_TIMEOUT, SUTRA.COMPAT.NOT_COMPLETED */
export async function awaitEnd(
  { inbound }: Pick<Services, 'inbound'>,
  instanceId: string,
  waitMs: number,
  signal: AbortSignal,
): Promise<void> {
  const outcome = await inbound.awaitEnd(instanceId, waitMs, signal);
  if (outcome.kind === 'failed') throw notCompleted(instanceId, `failed with ${outcome.code}`);
  if (outcome.kind !== 'ended') throw timedOut(instanceId, waitMs);
  if (outcome.status !== 'completed') throw notCompleted(instanceId, outcome.status ?? 'deleted');
}

function notCompleted(instanceId: string, why: string): EngineError {
  return new EngineError(
    'SUTRA.COMPAT.NOT_COMPLETED',
    `Process instance ${keyOf(instanceId)} will not complete by itself: it is ${why}.`,
    {
      attributes: { instanceId },
    },
  );
}

function timedOut(instanceId: string, waitMs: number): EngineError {
  return new EngineError(
    'SUTRA.COMPAT.COMPLETION_TIMEOUT',
    `Process instance ${keyOf(instanceId)} was started and did not complete within ${waitMs} ms; it goes on.`,
    { attributes: { instanceId } },
  );
}
