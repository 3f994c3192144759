/** Notes in the row of a task or delivery that it has gone out as the probe of an open circuit (`engine/gates/probes.ts`). */
import type { Probe } from '../../ports/transport.ts';
import type { Statement } from '../driver/database.ts';
import { returningNothing } from '../driver/returning.ts';

const marking = (table: string): string => `
UPDATE ${table}
SET policy = policy || jsonb_build_object('probe', $2::jsonb)
WHERE id = $1::uuid`;

const bind = (id: string, probe: Probe): readonly unknown[] => [id, JSON.stringify(probe)];

/** Uses `external_task_pkey`. */
export const MARK_TASK_PROBE: Statement = { name: 'mark_task_probe', text: marking('external_task') };

/** Call it in the transaction that has claimed the task. */
export const markTaskProbe = returningNothing(MARK_TASK_PROBE, { bind });

/** Uses `outbox_pkey`. */
export const MARK_DELIVERY_PROBE: Statement = { name: 'mark_delivery_probe', text: marking('outbox') };

/** Call it in the transaction that has claimed the delivery. */
export const markDeliveryProbe = returningNothing(MARK_DELIVERY_PROBE, { bind });
