/** Routes that read and correct data store records. They need the admin key: a record may hold sensitive values. */
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import { encodeValue, parseWithValues } from '../../../../definitions/data/values/value-codec.ts';
import type { Value } from '../../../../definitions/data/values/value.ts';
import { MAX_ALIAS_LENGTH } from '../../../../engine/core/data/aliases.ts';
import { withNamedTypes, withTypesOf, type NamedTypes } from '../../../../engine/core/keep-types.ts';
import { ElementFailure } from '../../../../engine/core/state/element-failure.ts';
import { requireWholeTenant } from '../../../../engine/deployments/scope-checks.ts';
import { summaryOf } from '../../../../engine/deployments/version-summary.ts';
import { covers, type Scope } from '../../../../engine/ports/scope.ts';
import type { RecordName } from '../../../../engine/store/instances/data-records.ts';
import {
  listDataRecords,
  putDataRecord,
  readDataRecord,
  removeDataRecord,
  type DataRecord,
} from '../../../../engine/store/queries/records.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { catchUpWithPackages, modelsHiddenFrom, shownRecord } from '../../views/sensitive-data.ts';
import * as about from '../concerns.ts';
import { nameOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { keepTypes, namedTypes, object } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, type RestRoute } from '../rest-route.ts';

const RECORD_PATH = '/admin/data-stores/{store}/records/{key}';

const tenantParameter = {
  tenant: q.text('Whose store it is: the tenant of the packages. A caller with one tenant can leave it out.'),
};
const storeParams = { store: nameOf('a data store', MAX_ALIAS_LENGTH) };
const recordParams = { ...storeParams, key: nameOf('the key of a record', MAX_ALIAS_LENGTH) };

/** The schema needs no deeper check, because the exact JSON reader returns only plain values. */
const recordValue = z
  .custom<Value>(
    (value) => value !== undefined && value !== null,
    'must be there and not null; DELETE removes a record',
  )
  .describe('Any JSON value but null.');

export const dataStoreRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/admin/data-stores/{store}/records',
    concerns: about.place,
    grant: 'operate',
    operationId: 'listRecords',
    tag: 'data stores',
    checksScope: true,
    summary: 'The records of a data store by key, without their values.',
    params: storeParams,
    query: { ...tenantParameter, ...q.paging() },
    answers: { 200: jsonDoc('A page of records.', 'RecordPage') },
    codes: ['SUTRA.TENANT.NOT_FOUND', 'SUTRA.RECORD.IN_OWN_TABLE'],
    handle: async ({ params: { store }, query: { tenant: given, limit, cursor }, scope }, services) => {
      const tenant = tenantOfStore(services, scope, given, store);
      const page = await listDataRecords(services.database, { tenant, store }, { limit, cursor });
      return jsonAnswer(200, { records: page.rows, nextCursor: page.nextCursor });
    },
  }),
  defineRoute({
    method: 'GET',
    path: RECORD_PATH,
    concerns: about.place,
    grant: 'operate',
    operationId: 'getRecord',
    tag: 'data stores',
    checksScope: true,
    summary: 'One record of a data store.',
    params: recordParams,
    query: tenantParameter,
    answers: { 200: jsonDoc('The record.', 'DataRecord') },
    codes: ['SUTRA.RECORD.NOT_FOUND', 'SUTRA.TENANT.NOT_FOUND', 'SUTRA.RECORD.IN_OWN_TABLE'],
    handle: async ({ params, query, scope, caller }, services) => {
      const tenant = tenantOfStore(services, scope, query.tenant, params.store);
      const name = { tenant, ...params };
      const row = await readDataRecord(services.database, name);
      if (row === null) throw recordNotFound(name);
      const { secrets, ...record } = row;
      const stored = parseWithValues(record.value) as Value;
      const administered = caller.scope('admin');
      if (covers(administered, { tenant, module: null, channels: null })) return recordAnswer(record);
      await catchUpWithPackages(services);
      const models = modelsHiddenFrom(services, administered, tenant, null);
      const value = shownRecord(models, name.store, stored, secrets);
      return jsonAnswer(200, { ...record, value });
    },
  }),
  defineRoute({
    method: 'PUT',
    path: RECORD_PATH,
    concerns: about.place,
    grant: 'operate',
    operationId: 'putRecord',
    tag: 'data stores',
    checksScope: true,
    summary: 'Writes a record of a data store, whether there was one or not.',
    params: recordParams,
    query: tenantParameter,
    body: jsonBody('PutRecordRequest', object({ value: recordValue, keepTypes, types: namedTypes })),
    answers: { 200: jsonDoc('As it is now.', 'DataRecord') },
    codes: ['SUTRA.TENANT.NOT_FOUND', 'SUTRA.RECORD.IN_OWN_TABLE', 'SUTRA.CORE.TYPE_NOT_KEPT'],
    handle: async ({ params, query, body, scope }, services) => {
      const name = { tenant: tenantOfStore(services, scope, query.tenant, params.store), ...params };
      const record = await readDataRecord(services.database, name);
      const stored = record && (parseWithValues(record.value) as Value);
      const value = typedValue(stored, body.value, body.types);
      return recordAnswer(await putDataRecord(services.database, name, encodeValue(value)));
    },
  }),
  defineRoute({
    method: 'DELETE',
    path: RECORD_PATH,
    concerns: about.place,
    grant: 'operate',
    operationId: 'removeRecord',
    tag: 'data stores',
    checksScope: true,
    summary: 'Removes a record of a data store. Processes then read it as null.',
    params: recordParams,
    query: tenantParameter,
    answers: { 200: jsonDoc('Removed.', 'RemovedRecord') },
    codes: ['SUTRA.RECORD.NOT_FOUND', 'SUTRA.TENANT.NOT_FOUND', 'SUTRA.RECORD.IN_OWN_TABLE'],
    handle: async ({ params, query, scope }, services) => {
      const tenant = tenantOfStore(services, scope, query.tenant, params.store);
      const name = { tenant, ...params };
      if (!(await removeDataRecord(services.database, name))) throw recordNotFound(name);
      return jsonAnswer(200, name);
    },
  }),
];

/** A store of `datastores.yaml` has no records in the engine's table, and a write there would reach no process. */
function tenantOfStore({ deployments }: Services, scope: Scope, given: string | null, store: string): string {
  const tenant = q.tenantOf(scope, given);
  requireWholeTenant(scope, tenant);
  const models = deployments.live().flatMap(({ model }) => (model.identity.tenant === tenant ? model : []));
  if (!models.some((model) => summaryOf(model).usedStores.includes(store))) return tenant;
  throw new EngineError(
    'SUTRA.RECORD.IN_OWN_TABLE',
    `a package keeps the data store ${store} in its table data_store: use SQL`,
  );
}

function typedValue(stored: Value, value: Value, types: NamedTypes | undefined): Value {
  try {
    return withTypesOf(stored, withNamedTypes({ value }, types)['value'] ?? null, 'value');
  } catch (error) {
    throw error instanceof ElementFailure ? new EngineError(error.code, error.message) : error;
  }
}

function recordAnswer({ value, ...record }: DataRecord): Answer {
  return jsonAnswer(200, { ...record, value: parseWithValues(value) });
}

function recordNotFound({ tenant, store, key }: RecordName): EngineError {
  return new EngineError(
    'SUTRA.RECORD.NOT_FOUND',
    `the data store ${store} of tenant ${tenant} has no record ${JSON.stringify(key)}`,
    { attributes: { tenant, store, key } },
  );
}
