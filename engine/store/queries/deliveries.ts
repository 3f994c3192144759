/** Reads pending deliveries for operators. It never reads a body or a header, which may hold secrets. */
import * as lists from '../../../base/operate/list-filters.ts';
import type { Sent } from '../../ports/transport.ts';
import type { Database } from '../driver/database.ts';
import { opening } from '../encryption/open-rows.ts';
import { stateIs, whereFiltered, type FilterOf } from './filters.ts';
import { readLargePage, type Page, type PageRequest } from './list.ts';
import { rowsInScope, type Scoped } from './scope.ts';

export const DELIVERY_STATES = lists.deliveries.state.type;

export type DeliveryFilter = Scoped & FilterOf<typeof lists.deliveries>;

export interface DeliveryRow extends Sent {
  readonly transport: string;
  readonly expectsAnswer: boolean;
  readonly state: (typeof DELIVERY_STATES)[number];
  readonly attempts: number;
  /** An open delivery is next tried at this time. */
  readonly visibleAt: Date;
  /** The delivery is not tried after this time. */
  readonly deadline: Date | null;
  readonly lastError: string | null;
  readonly createdAt: Date;
}

const COLUMNS = `id, tenant, module, version, channel, transport, state, attempts, deadline,
  deployment_id AS "deploymentId", process_id AS "processId", instance_id AS "instanceId", element_id AS "elementId",
  idempotency_key AS "idempotencyKey", expects_answer AS "expectsAnswer", visible_at AS "visibleAt",
  last_error AS "lastError", created_at AS "createdAt"`;

/** Lists deliveries, oldest first. Uses the primary key, `outbox_poisoned` or `outbox_instance`. */
export function listDeliveries(
  database: Database,
  filter: DeliveryFilter,
  page: PageRequest,
): Promise<Page<DeliveryRow>> {
  const builder = rowsInScope(database, 'outbox', filter.scope).select(database.knex.raw(COLUMNS));
  whereFiltered(builder, filter, lists.deliveries, { state: stateIs('state', 'poisoned') });
  const open = opening<DeliveryRow>((row) => row.id, ['lastError']);
  const table = 'outbox';
  const walks =
    filter.state === 'poisoned'
      ? [{ table, index: 'outbox_poisoned', where: `state = 'poisoned'` }]
      : undefined;
  const isNarrow = Boolean(filter.instanceId);
  return readLargePage(
    database,
    { list: 'list_deliveries', table, builder, page, open, isNarrow, walks },
    'asc',
  );
}

/** Uses the primary key. */
export const READ_DELIVERY_STATE = {
  name: 'read_delivery_state',
  text: `
SELECT state
FROM outbox
WHERE id = $1::uuid`,
};

/** Returns null if there is no such delivery, or it has been sent. */
export async function readDeliveryState(
  database: Database,
  id: string,
): Promise<DeliveryRow['state'] | null> {
  const [row] = await database.run<Pick<DeliveryRow, 'state'>>(READ_DELIVERY_STATE, [id]);
  return row?.state ?? null;
}
