/**
 * Incidents and jobs.
 *
 * J1 A terminal task is a `failedExternalTask`. A failed instance and a poisoned delivery are each a `failedJob`, whose
 *    `configuration` is the id of a job without retries. Giving that job retries repairs it.
 * J2 Timers are the only other jobs: a step that Camunda would run as a job runs here without one.
 */
import { databaseNowMs } from '../../../../../base/database-time.ts';
import type { FoundIncident, FoundInstance } from '../../../../../engine/store/camunda/search.ts';
import type { Services } from '../../../services.ts';
import {
  exists,
  incidents,
  insideInstances,
  isIn,
  openIncidentsOf,
  type Criterion,
} from '../../shared/lists/listing.ts';
import { repair } from '../../shared/repair.ts';
import { requiredFields, CamundaFields } from '../camunda-request.ts';
import { camundaDate } from '../engine-ids.ts';
import { MAX_RESULTS } from '../engine-queries.ts';
import { command } from '../protocol.ts';
import {
  byDefinition,
  flag,
  insideById,
  is,
  placeOf,
  queryRoutes,
  requireRow,
  TENANT_FILTERS,
  time,
  type Query,
} from './search.ts';

const JOB_KINDS = ['instance-failed', 'delivery-poisoned', 'outcome-unknown'];
const KINDS = new Map([
  ['failedExternalTask', ['task-terminal']],
  ['failedJob', JOB_KINDS],
]);

const jobIdOf = ({ instanceId, id }: FoundIncident): string => `${instanceId}:${id}`;

const open: Query<FoundIncident> = {
  path: 'incident',
  always: [exists('resolvedAt', false)],
  view: incidentView,
  listing: incidents,
  isGetOnly: true,
  byId: (id) => [isIn('id', id)],
  filters: {
    incidentId: is('id'),
    causeIncidentId: is('id'),
    rootCauseIncidentId: is('id'),
    incidentType: (fields, name) => [isIn('kind', ...(KINDS.get(fields.text(name) ?? '') ?? []))],
    // Camunda repeats an incident in each calling instance. We list it once, and this filter also finds it by its callers' ids.
    processInstanceId: is('within'),
    executionId: is('instanceId'),
    processDefinitionId: byDefinition,
    processDefinitionKeyIn: is('processId'),
    activityId: is('elementId'),
    failedActivityId: is('elementId'),
    configuration: (fields, name) => {
      const [taskId = '', incidentId] = (fields.text(name) ?? '').split(':');
      return [incidentId === undefined ? isIn('subjectId', taskId) : isIn('id', incidentId)];
    },
    incidentTimestampBefore: time('raisedAt', '<'),
    incidentTimestampAfter: time('raisedAt', '>'),
    ...TENANT_FILTERS,
  },
  orders: {
    incidentId: 'id',
    incidentTimestamp: 'raisedAt',
    activityId: 'elementId',
    processInstanceId: 'instanceId',
    executionId: 'instanceId',
    tenantId: 'tenant',
  },
};

async function incidentView(row: FoundIncident, services: Services): Promise<object> {
  const { id, kind, elementId } = row;
  return {
    id,
    ...(await placeOf(services, row)),
    incidentType: kind === 'task-terminal' ? 'failedExternalTask' : 'failedJob',
    activityId: elementId,
    failedActivityId: elementId,
    causeIncidentId: id,
    rootCauseIncidentId: id,
    configuration: kind === 'task-terminal' ? row.subjectId : jobIdOf(row),
    incidentMessage: row.message,
    incidentTimestamp: camundaDate(row.raisedAt),
    jobDefinitionId: null,
    annotation: null,
  };
}

interface FoundJob extends FoundInstance {
  readonly elementId: string | null;
  /** A failed job has no due time. */
  readonly dueAt: Date | null;
  readonly incident: FoundIncident | null;
  /** The wait of a timer. A failed job has none. */
  readonly waitId?: number;
}

const hasFailed: readonly Criterion<FoundJob>[] = [isIn('hasIncident', true), exists('dueAt', false)];

/** A URL has `gt_<date>,lt_<date>`, and a body a list of objects with `operator` and `value`. */
function dueDates(fields: CamundaFields, name: string): readonly Criterion<FoundJob>[] {
  const given = fields.raw(name);
  const bounds: unknown =
    typeof given === 'string'
      ? given.split(',').map((text) => ({ operator: text.split('_')[0], value: text.slice(3) }))
      : given;
  if (!Array.isArray(bounds) || bounds.length > 2)
    throw fields.refuse(name, 'must be a list of one or two bounds');
  return bounds.flatMap((item: unknown) => {
    const bound = new CamundaFields(item, ['operator', 'value'], `${name}.`);
    const operator = bound.text('operator');
    if (operator !== 'gt' && operator !== 'lt') throw bound.refuse('operator', 'must be gt or lt');
    if (!bound.has('value')) throw bound.refuse('value', 'is required');
    return time('dueAt', operator === 'gt' ? '>' : '<')(bound, 'value');
  });
}

const jobs: Query<FoundJob> = {
  path: 'job',
  listing: insideInstances(async (instance, reader) => {
    const failed = instance.hasIncident
      ? await openIncidentsOf(reader, instance.id, isIn('kind', ...JOB_KINDS))
      : [];
    const timers = (await reader.read(instance.id))?.active().timers ?? [];
    return [
      ...failed.map((incident) => ({
        ...instance,
        id: jobIdOf(incident),
        elementId: incident.elementId,
        dueAt: null,
        incident,
      })),
      ...timers.map((timer) => ({
        ...instance,
        ...timer,
        id: `${instance.id}:${timer.waitId}`,
        incident: null,
      })),
    ];
  }),
  always: [isIn('mayHaveJobs', true)],
  byId: insideById,
  filters: {
    jobId: (fields, name) => insideById(fields.text(name) ?? ''),
    processInstanceId: is('instanceId'),
    jobIds: (fields, name) => {
      const ids = fields.texts(name) ?? [];
      if (ids.length > MAX_RESULTS) throw fields.refuse(name, `has more than ${MAX_RESULTS} ids`);
      return insideById(...ids);
    },
    processInstanceIds: is('instanceId'),
    executionId: is('instanceId'),
    processDefinitionId: byDefinition,
    processDefinitionKey: is('processId'),
    activityId: is('elementId'),
    failedActivityId: (fields, name) => [...hasFailed, ...is('elementId')(fields, name)],
    withException: flag(...hasFailed),
    noRetriesLeft: flag(...hasFailed),
    messages: flag(...hasFailed),
    timers: flag(exists('dueAt', true)),
    withRetriesLeft: flag(exists('dueAt', true)),
    executable: flag({ holds: ({ dueAt }) => dueAt !== null && dueAt.getTime() <= databaseNowMs() }),
    dueDates,
    active: flag(isIn('isPaused', false)),
    suspended: flag(isIn('isPaused', true)),
    ...TENANT_FILTERS,
  },
  orders: {
    jobId: 'id',
    processInstanceId: 'instanceId',
    executionId: 'instanceId',
    processDefinitionKey: 'processId',
    jobDueDate: 'dueAt',
    tenantId: 'tenant',
  },
  view: async ({ incident, dueAt, ...row }, services) => ({
    id: row.id,
    ...(await placeOf(services, row)),
    processDefinitionKey: row.processId,
    dueDate: dueAt && camundaDate(dueAt),
    retries: incident === null ? 1 : 0,
    exceptionMessage: incident?.message ?? null,
    failedActivityId: incident?.elementId ?? null,
    createTime: incident && camundaDate(incident.raisedAt),
    suspended: row.isPaused,
    priority: 0,
    jobDefinitionId: null,
  }),
};

const retriesRoute = command(
  'PUT',
  'job/{id}/retries',
  { grant: 'operate', checksScope: true, body: requiredFields(['retries']) },
  async (services, call) => {
    const { incident } = await requireRow(jobs, services, call);
    const retries = call.body.integer('retries', { min: 0, max: 2 ** 31 - 1 });
    if (retries === null) throw call.body.refuse('retries', 'is required');
    if (incident === null) throw call.body.refuse('retries', 'cannot be set for a timer that has not failed');
    if (retries > 0) await repair(services, call, incident);
  },
);

const executeRoute = command(
  'POST',
  'job/{id}/execute',
  { grant: 'instances:write', checksScope: true, isRepair: () => true },
  async (services, { caller, params, scope }) => {
    const { rootId, waitId } = await requireRow(jobs, services, { params, scope });
    if (waitId !== undefined) {
      await services.instances
        .by(caller.principal)
        .run(rootId, { kind: 'fireTimer', waitId }, 'executed by a client of Camunda 7');
      return;
    }
    // Executing a failed job is a repair, which needs the same grant as giving it retries.
    caller.authorize('operate');
    const { incident } = await requireRow(jobs, services, { params, scope: caller.scope('operate') });
    if (incident !== null) await repair(services, { caller }, incident);
  },
);

export const incidentRoutes = [...queryRoutes(open), ...queryRoutes(jobs), retriesRoute, executeRoute];
