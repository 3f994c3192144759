/** The fields by which a request cancels one instance or many. A cancellation runs the undo steps, unless it abandons them. */
import { z } from 'zod';
import type { CommandStimulus } from '../../../../engine/intake/instance-commands.ts';
import { refuse } from '../request-fields.ts';

export const cancelFields = {
  abandon: z
    .boolean()
    .optional()
    .describe(
      'The instance ends at once. No undo step runs and no call is awaited; `warnings` names those that it leaves.',
    ),
  compensate: z
    .literal(
      true,
      'can only be true, which is the default; to end without the undo steps, send abandon: true',
    )
    .optional()
    .meta({ deprecated: true, description: 'It does nothing, because the undo steps run by default.' }),
};

interface CancelRequest {
  readonly abandon?: boolean | undefined;
  readonly compensate?: true | undefined;
  readonly reason: string | null;
}

export function checkCancel(context: z.core.ParsePayload<CancelRequest>): void {
  if (context.value.abandon === true && context.value.compensate === true)
    refuse(context, { reason: 'skips the undo steps, so it cannot go with compensate' }, 'abandon');
}

export function cancelCommand({ abandon, reason }: CancelRequest): CommandStimulus & { kind: 'cancel' } {
  return { kind: 'cancel', reason: reason ?? 'cancelled by an operator', compensates: abandon !== true };
}
