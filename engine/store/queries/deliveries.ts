/** Reads pending deliveries for operators. It never reads a body or a header, which may hold secrets. */
import * as lists from '../../../base/operate/list-filters.ts';
import type { Scope } from '../../ports/scope.ts';
import type { Delivery, Sent } from '../../ports/transport.ts';
import type { Database } from '../driver/database.ts';
import { returningFirst } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';
import { doubtSinceOf, IS_ADDRESS_CHANGED, isKeyExpired, isOnce, needsDecision } from '../outbox/doubt.ts';
import { undoableCallOf } from '../tasks/contract-rules.ts';
import { HIDDEN_ERROR, hidingDeliveryErrors, storedSecrets } from '../tasks/hidden-errors.ts';
import { either, whereFiltered, type FilterOf } from './filters.ts';
import { byIdText, readLargePage, runComposed, type Page, type PageRequest } from './list.ts';
import { rowsInScope, type Scoped } from './scope.ts';
import { MAX_COUNTED_ROWS } from './statistics.ts';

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
  /** This is null unless the delivery has failed and is still being tried. */
  readonly failingSince: Date | null;
  readonly effect: 'once' | null;
  /** The start of the first attempt that has ended in doubt. */
  readonly doubtSince: Date | null;
  readonly isKeyExpired: boolean;
  readonly isAddressChanged: boolean;
  readonly createdAt: Date;
}

/** This is the predicate of `outbox_failing`. An attempt whose result could not be stored leaves no error, but is repeated too. */
const IS_FAILING = `state <> 'poisoned' AND (last_error IS NOT NULL OR attempts > 1)`;

/** Older releases do not store the time of the first failure. */
const FIRST_FAILURE = 'COALESCE(failing_since, created_at)';

export const FAILING_SINCE = `CASE WHEN ${IS_FAILING} THEN ${FIRST_FAILURE} END AS "failingSince"`;

/** Readers see a paused instance's delivery as open, because it needs no repair. */
export const SHOWN_STATE = `CASE WHEN state = 'held' THEN 'open' ELSE state END AS state`;

export const COUNTED_ATTEMPTS = 'GREATEST(attempts - free_attempts, 0) AS attempts';

/** An attempt under way is not shown as doubt. A poisoned row has none, and older releases have not stored its doubt. */
const SHOWN_DOUBT = `CASE WHEN state = 'poisoned' AND transport = 'http' THEN ${doubtSinceOf('outbox')} ELSE doubt_since END`;

export const DOUBT_COLUMNS = `CASE WHEN ${isOnce('outbox')} THEN 'once' END AS effect, ${SHOWN_DOUBT} AS "doubtSince",
  ${isKeyExpired('outbox')} AS "isKeyExpired", ${IS_ADDRESS_CHANGED} AS "isAddressChanged"`;

/** Open a row that has these columns with `hidingDeliveryErrors`. */
export const LAST_ERROR = `last_error AS "lastError", ${HIDDEN_ERROR}`;

const COLUMNS = `id, tenant, module, version, channel, transport, ${SHOWN_STATE}, ${COUNTED_ATTEMPTS}, deadline,
  deployment_id AS "deploymentId", process_id AS "processId", instance_id AS "instanceId", element_id AS "elementId",
  idempotency_key AS "idempotencyKey", expects_answer AS "expectsAnswer", visible_at AS "visibleAt",
  ${FAILING_SINCE}, ${DOUBT_COLUMNS}, created_at AS "createdAt"`;

/** Lists deliveries, oldest first. Uses the primary key, `outbox_poisoned`, `outbox_failing` or `outbox_instance`. */
export function listDeliveries(
  database: Database,
  filter: DeliveryFilter,
  page: PageRequest,
): Promise<Page<DeliveryRow>> {
  const builder = rowsInScope(database, 'outbox', filter.scope).select(
    database.knex.raw(`${COLUMNS}, ${LAST_ERROR}`),
  );
  whereFiltered(builder, filter, lists.deliveries, {
    state: (state) => [state === 'poisoned' ? `state = 'poisoned'` : `state <> 'poisoned'`],
    failing: either(IS_FAILING, `NOT (${IS_FAILING})`),
  });
  const open = hidingDeliveryErrors(opening<DeliveryRow>((row) => row.id, ['lastError']));
  const table = 'outbox';
  const failing =
    filter.failing === true ? [{ table, index: 'outbox_failing', where: IS_FAILING }] : undefined;
  const walks =
    filter.state === 'poisoned'
      ? [{ table, index: 'outbox_poisoned', where: `state = 'poisoned'` }]
      : failing;
  const isNarrow = Boolean(filter.instanceId);
  return readLargePage(
    database,
    { list: 'list_deliveries', table, builder, page, open, isNarrow, walks },
    'asc',
  );
}

/** The failing deliveries of one channel. The ids and the error are those of the oldest. */
export interface FailingChannel extends Pick<Sent, 'tenant' | 'module' | 'channel' | 'instanceId'> {
  readonly count: number;
  readonly failingSince: Date;
  readonly failingSeconds: number;
  readonly deliveryId: string;
  readonly attempts: number;
  readonly lastError: string | null;
}

const OLDEST_OF_CHANNEL = `CROSS JOIN LATERAL (
  SELECT instance_id AS "instanceId", ${COUNTED_ATTEMPTS}, ${LAST_ERROR} FROM outbox WHERE id = "deliveryId" LIMIT 1
) AS oldest`;

/**
 * Counts the oldest `MAX_COUNTED_ROWS` failing deliveries, for at most `limit` channels, the longest failing first. The errors
 * stay sealed. Uses `outbox_failing`.
 */
export function countFailingDeliveries(
  database: Database,
  scope: Scope,
  limit: number,
): Promise<readonly FailingChannel[]> {
  const { knex } = database;
  const failing = rowsInScope(database, 'outbox', scope)
    .select('id', 'tenant', 'module', 'channel', knex.raw(`${FIRST_FAILURE} AS since`))
    .whereRaw(IS_FAILING)
    .orderBy('id')
    .limit(MAX_COUNTED_ROWS);
  const channels = knex
    .from(failing.as('failing'))
    .select(
      knex.raw(
        `tenant, module, channel, count(*), min(since) AS "failingSince", min(${byIdText('id')})::uuid AS "deliveryId"`,
      ),
    )
    .groupBy('tenant', 'module', 'channel')
    .orderBy('failingSince')
    .limit(limit);
  const builder = knex
    .from(channels.as('channels'))
    .joinRaw(OLDEST_OF_CHANNEL)
    .select(knex.raw(`*, date_part('epoch', now() - "failingSince") AS "failingSeconds"`))
    .orderBy('failingSince');
  return runComposed(database, builder);
}

/** This works like `countFailingDeliveries`, and decrypts the errors. */
export const listFailingChannels: typeof countFailingDeliveries = async (database, ...rest) =>
  hidingDeliveryErrors(opening<FailingChannel>((row) => row.deliveryId, ['lastError']))(
    database.cipher,
    await countFailingDeliveries(database, ...rest),
  );

/** Uses the primary key. */
export const READ_DELIVERY_STATE = {
  name: 'read_delivery_state',
  text: `
SELECT ${COLUMNS}, ${needsDecision('outbox')} AS "needsDecision", ${undoableCallOf('outbox')} AS "undoableCall",
  ${storedSecrets()} AS secrets
FROM outbox
WHERE id = $1::uuid`,
};

export type DeliveryState = Pick<
  DeliveryRow,
  'tenant' | 'module' | 'channel' | 'transport' | 'state' | 'visibleAt'
>;

/** Returns null if there is no such delivery, or it has been sent. */
export const readDeliveryState = returningFirst<
  Omit<DeliveryRow, 'lastError'> &
    Pick<Delivery, 'undoableCall' | 'secrets'> & { readonly needsDecision: boolean },
  [id: string]
>(READ_DELIVERY_STATE);
