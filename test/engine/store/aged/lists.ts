/** Says how each filter of each list is tried on the aged database: with a common value and a rare one, or with all its values. */
import assert from 'node:assert/strict';
import * as lists from '../../../../base/operate/list-filters.ts';
import { listAuditEntries } from '../../../../engine/store/audit/entries.ts';
import { incidentTable, instanceTable } from '../../../../engine/store/camunda/search.ts';
import { listCompatTasks } from '../../../../engine/store/camunda/tasks.ts';
import { ITEM_OUTCOMES, listOperationItems } from '../../../../engine/store/operations/items.ts';
import { listBufferedMessages } from '../../../../engine/store/queries/buffered-messages.ts';
import { listPossibleCallers, readIncidentsIn } from '../../../../engine/store/queries/callers.ts';
import { listDeadLetters } from '../../../../engine/store/queries/dead-letters.ts';
import { listDeliveries } from '../../../../engine/store/queries/deliveries.ts';
import { countEnds } from '../../../../engine/store/queries/ends.ts';
import { listOpenIncidents, summarizeOpenIncidents } from '../../../../engine/store/queries/incidents.ts';
import { listInstances } from '../../../../engine/store/queries/instances.ts';
import { listDataRecords } from '../../../../engine/store/queries/records.ts';
import { listRuns } from '../../../../engine/store/queries/runs.ts';
import { listExternalTasks } from '../../../../engine/store/queries/tasks.ts';
import { listUserTasks } from '../../../../engine/store/queries/user-tasks.ts';
import { listSchedules } from '../../../../engine/store/runs/schedules.ts';
import { countTeamTasks, listCompleters } from '../../../../engine/store/team-counts.ts';
import type { Probe, Scan } from './meter.ts';
import { idOf, rareRow, timeOf } from './rows.ts';

const PAGE = { limit: 10, cursor: null };

/** A page that may end early looks at so many rows, which is fewer than the small database has. */
const PARTIAL_PAGE = { ...PAGE, maxScannedRows: 200 };

/** The values of each type of filter, by name. */
function valuesOf(type, size: number): Record<string, unknown> {
  if (Array.isArray(type)) return Object.fromEntries(type.map((word) => [word, word]));
  const rareId = idOf(rareRow(size));
  return {
    text: { common: 'a', rare: 'rare', old: 'old' },
    texts: { common: ['a'], rare: ['rare'] },
    uuid: { rare: rareId },
    uuids: { rare: [rareId, idOf(3)] },
    instant: { recent: timeOf(5), middle: timeOf(rareRow(size)), old: timeOf(size - 5) },
    flag: { true: true, false: false },
    number: { low: -1, high: 99 },
    suffix: { rare: rareId.slice(-8) },
    scope: { common: [{ tenant: 'a' }], rare: [{ tenant: 'rare' }] },
    instances: { rare: [{ instanceId: idOf(3), callId: 0 }] },
    person: { common: { name: 'a', groups: ['a'] }, rare: { name: 'rare', groups: ['rare'] } },
  }[type];
}

const byPeriod = (table: string): Scan => [
  table,
  'A short id is looked up in each period of 17 minutes.',
  200,
];

const BY_ALIAS: Scan = [
  'alias',
  'Without a tenant and a module, the index of the live aliases is read.',
  300,
];

const EVERYONE = { all: null, own: null, person: null };

/**
 * The native lists. The filters in `indexed` must be cheap on a whole page, and the others on a page that may end early. Those
 * in `elsewhere` are applied by the route.
 */
const NATIVE = {
  instances: {
    read: listInstances,
    indexed:
      'scope status processId deploymentId tenant module createdAfter createdBefore endedAfter idSuffix ids key aliasValue',
    elsewhere: 'aliasName variable value valueFrom valueTo ends',
    scans: { idSuffix: byPeriod('instance'), key: BY_ALIAS, aliasValue: BY_ALIAS },
  },
  runs: { read: listRuns, indexed: 'scope tenant idSuffix endedAfter', scans: { idSuffix: byPeriod('run') } },
  tasks: { read: listExternalTasks, indexed: 'instanceId' },
  deliveries: { read: listDeliveries, indexed: 'instanceId' },
  deadLetters: { read: listDeadLetters },
  bufferedMessages: { read: listBufferedMessages },
  schedules: { read: listSchedules },
  incidents: {
    read: async (database, filter) => [
      await listOpenIncidents(database, filter, PAGE),
      await summarizeOpenIncidents(database, filter),
    ],
  },
  userTasks: {
    read: (database, { scope, ...filter }, page) =>
      listUserTasks(database, { ...EVERYONE, all: scope }, filter, { order: 'created', ...page }),
    indexed: 'scope tenant processId instanceId assignee candidateUser candidateGroup',
    elsewhere: 'mine title completed completedBy variable value valueFrom valueTo',
    scans: {
      common: [
        'user_task',
        "Until the table's first ANALYZE, the open tasks with a common value are sorted.",
        250,
      ],
    },
  },
  auditEntries: {
    read: (database, { scope, ...filter }, page) =>
      listAuditEntries(database, scope, { order: null, ...filter }, page),
    indexed: 'after before',
  },
};

/** The tables of these lists do not grow with age. `timings` is a sample of at most 250,000 rows. */
const NOT_AGED = ['operations', 'contracts', 'deployments', 'timerStarts', 'timings', 'releases', 'workers'];

/** The export's statements are measured one by one, in `statements.ts`. */
const BY_STATEMENTS = ['exported'];

function nativeProbes(size: number): Probe[] {
  assert.deepEqual(
    Object.keys(lists).sort(),
    [...Object.keys(NATIVE), ...NOT_AGED, ...BY_STATEMENTS].sort(),
    'a list has no row',
  );
  return Object.entries(NATIVE).flatMap(([list, { read, indexed = '', elsewhere = '', scans = {} }]) => {
    const types = Object.entries(Reflect.get(lists, list)).map(([name, { type }]) => [
      name,
      name === 'idSuffix' ? 'suffix' : type,
    ]);
    return [['scope', 'scope'], ...types]
      .filter(([filter]) => !elsewhere.split(' ').includes(filter))
      .flatMap(([filter, type]) =>
        Object.entries(valuesOf(type, size)).map(([label, value]) => ({
          name: `${list}: ${filter} ${label}`,
          scan: scans[filter] ?? scans[label],
          read: (database) => {
            const given = {
              scope: null,
              ...(filter === 'aliasValue' && { aliasName: 'a' }),
              [filter]: value,
            };
            return read(database, given, indexed.split(' ').includes(filter) ? PAGE : PARTIAL_PAGE);
          },
        })),
      );
  });
}

/** Filters that operators combine. Each must be cheap on a whole page. */
function combinedProbes(size: number): Probe[] {
  const middle = timeOf(rareRow(size));
  const end = (endId) => [{ tenant: 'a', module: 'a', processId: 'a', endId }];
  const filters = {
    'no filter': {},
    'a tenant and a rare status': { tenant: 'a', status: 'terminated' },
    'a process before a time': { processId: 'rare', createdBefore: timeOf(5) },
    'a status within some minutes': {
      status: 'completed',
      createdAfter: middle,
      createdBefore: timeOf(rareRow(size) - 5),
    },
    'stuck instances': { stuck: true },
    'a common end': { ends: end('a') },
    'a rare end': { ends: end('rare') },
    'an end that nobody has reached': { ends: end('none'), deploymentId: 'a' },
    'a rare end within a short period': { ends: end('rare'), endedAfter: timeOf(size * 0.3 + 50) },
    'an id within a long period': { ids: [idOf(size - 9)], endedAfter: timeOf(size) },
  };
  return [
    ...Object.entries(filters).map(([name, filter]) => ({
      name: `instances: ${name}`,
      read: (database) => listInstances(database, { scope: null, ...filter }, PAGE),
    })),
    ...[listInstances, listRuns].map((list) => ({
      name: `${list.name}: a rare tenant within a long period`,
      read: (database) =>
        list(database, { scope: null, tenant: 'rare', endedAfter: timeOf(size) }, PARTIAL_PAGE),
    })),
    ...['a', 'old', 'rare'].map((deploymentId) => ({
      name: `counts of ends: ${deploymentId}`,
      read: (database) => countEnds(database, deploymentId, ['a', 'rare'], { each: 100, all: 1_000 }),
    })),
    ...['a', 'rare'].map((name) => ({
      name: `possible callers: ${name}`,
      read: (database) =>
        listPossibleCallers(
          database,
          [{ tenant: name }],
          { deploymentId: name, processIds: [name], elementIds: [name] },
          PAGE,
        ),
    })),
    ...['a', 'old', 'rare'].map((tenant) => ({
      name: `figures of a team: ${tenant}`,
      read: (database) =>
        countTeamTasks(database, { scope: null, tenant, since: timeOf(size) }, { tasks: 20, rows: 5 }),
    })),
    { name: 'completers of a tenant', read: (database) => listCompleters(database, 'a', 20) },
    { name: 'incidents of callers', read: (database) => readIncidentsIn(database, [idOf(3)], 'a') },
    ...['RUNNING', 'SUCCEEDED', 'FAILED'].map((status) => ({
      name: `runs: whole page of ${status}`,
      read: (database) => listRuns(database, { scope: null, status }, PAGE),
      scan:
        status === 'FAILED'
          ? ['run external_task', 'A run has failed if one of its tasks has, so the open runs are read.']
          : undefined,
    })),
    ...['due', 'priority'].flatMap((order) =>
      [{}, { elementId: 'rare' }, { dueBefore: middle }, { overdue: true }].map((filter) => ({
        name: `userTasks: by ${order} ${Object.keys(filter).join()}`,
        read: (database) => listUserTasks(database, EVERYONE, filter, { order, ...PARTIAL_PAGE }),
      })),
    ),
    ...[null, 'a', 'rare'].map((completedBy) => ({
      name: `userTasks: completed by ${completedBy}`,
      read: (database) =>
        listUserTasks(
          database,
          EVERYONE,
          { outcomes: ['completed'], completedBy },
          { order: 'ended', isReversed: true, ...PAGE },
        ),
      scan:
        completedBy === 'a'
          ? ['ended_user_task', "Until the table's first ANALYZE, one person's tasks are sorted.", 800]
          : undefined,
    })),
    ...[null, ...ITEM_OUTCOMES].map((outcome) => ({
      name: `operation items: ${outcome}`,
      read: (database) => listOperationItems(database, idOf(3), outcome, PARTIAL_PAGE),
    })),
    { name: 'records', read: (database) => listDataRecords(database, { tenant: 'a', store: 'a' }, PAGE) },
  ];
}

/** Camunda's protocols have no page that ends early, so a filter without an index reads until its page is full. */
const noIndex = (tables: string): Scan => [tables, "Camunda's pages cannot end early"];

const ALL_INSTANCES = noIndex('instance called_instance incident timer');

/** The fields of Camunda's lists of instances, with their types. Those with a scan have no index. */
const INSTANCE_FIELDS = {
  id: ['uuids'],
  instanceId: ['uuids'],
  rootId: ['uuids'],
  parentId: ['uuids'],
  childId: ['uuids'],
  liveChildId: ['uuids'],
  within: ['uuids'],
  tenant: ['texts'],
  deploymentId: ['texts'],
  processId: ['texts'],
  definition: [['a a', 'rare rare', 'old a']],
  businessKey: ['texts'],
  currentBusinessKey: ['texts'],
  startedAt: ['instant', noIndex('called_instance')],
  outcome: [['active', 'completed', 'cancelled', 'interrupted'], ALL_INSTANCES],
  endedAt: ['instant', ALL_INSTANCES],
  callId: [[0, 1, 2], ALL_INSTANCES],
  callElementId: ['texts', ALL_INSTANCES],
  durationMs: [[1], ALL_INSTANCES],
  hasIncident: [[true, false], ALL_INSTANCES],
  isLeaf: [[true], ALL_INSTANCES],
  mayHaveJobs: [[true], ALL_INSTANCES],
};

const ALL_INCIDENTS = noIndex('incident instance called_instance');

const INCIDENT_FIELDS = {
  id: ['uuids'],
  instanceId: ['uuids'],
  rootId: ['uuids'],
  ...Object.fromEntries(
    ['tenant', 'processId', 'kind', 'elementId', 'code'].map((field) => [field, ['texts', ALL_INCIDENTS]]),
  ),
  subjectId: ['uuids', ALL_INCIDENTS],
  raisedAt: ['instant', ALL_INCIDENTS],
  resolvedAt: ['instant', ALL_INCIDENTS],
};

function searchProbes(list: string, table, fields, size: number, always = []): Probe[] {
  const probe = (name: string, conditions, scan?: Scan, scope = null): Probe => ({
    name: `${list}: ${name}`,
    read: (database) =>
      table.find(database, { scope, conditions: [...always, ...conditions], orders: [] }, 0, 10),
    scan,
  });
  const probes = Object.entries(fields).flatMap(([field, [type, scan]]) =>
    Object.entries(valuesOf(type, size)).flatMap(([label, value]) =>
      (type === 'instant' ? ['<', '>'] : ['in']).map((operator) =>
        probe(
          `${field} ${operator} ${label}`,
          [{ field, operator, value: type === 'instant' ? value : [value].flat() }],
          scan,
        ),
      ),
    ),
  );
  return [probe('no filter', []), probe('scope', [], fields.tenant[1], [{ tenant: 'rare' }]), ...probes];
}

const TASK_FILTERS = {
  ids: 'uuids',
  instances: 'instances',
  channel: 'text',
  lockOwner: 'text',
  deploymentId: 'text',
  elementIds: 'texts',
  processIds: 'texts',
  tenants: 'texts',
  isLocked: 'flag',
  hasRetries: 'flag',
  isHeld: 'flag',
  lockExpiresAfter: 'instant',
  lockExpiresBefore: 'instant',
  minPriority: 'number',
  maxPriority: 'number',
};

const USER_TASK_FILTERS = {
  ids: 'uuids',
  instances: 'instances',
  businessKeys: 'texts',
  tenants: 'texts',
  deploymentIds: 'texts',
  processIds: 'texts',
  elementIds: 'texts',
  candidateGroups: 'texts',
  inboxOf: 'person',
};

/** These tables hold open work only, so they grow with a backlog and not with age. Only ids and instances must be cheap. */
function workProbes(list: string, table: string, filters, size: number, read): Probe[] {
  return Object.entries(filters).flatMap(([filter, type]) =>
    Object.entries(valuesOf(type, size)).map(([label, value]) => ({
      name: `${list}: ${filter} ${label}`,
      read: (database) => read(database, { [filter]: value }),
      scan: ['ids', 'instances'].includes(filter) ? undefined : noIndex(table),
    })),
  );
}

export function listProbes(size: number): Probe[] {
  const unset = (field: string) => [{ field, operator: 'exists', value: false }];
  const unscanned = Object.fromEntries(
    Object.entries(INCIDENT_FIELDS).map(([field, [type]]) => [field, [type]]),
  );
  return [
    ...nativeProbes(size),
    ...combinedProbes(size),
    ...searchProbes("Camunda's history", instanceTable, INSTANCE_FIELDS, size),
    ...searchProbes("Camunda's live instances", instanceTable, INSTANCE_FIELDS, size, unset('endedAt')),
    ...searchProbes("Camunda's incidents", incidentTable, INCIDENT_FIELDS, size),
    ...searchProbes("Camunda's open incidents", incidentTable, unscanned, size, unset('resolvedAt')),
    ...workProbes("Camunda's tasks", 'external_task', TASK_FILTERS, size, (database, filter) =>
      listCompatTasks(database, { scope: null, ...filter }, { orders: [], offset: 0, limit: 10 }),
    ),
    ...workProbes("Camunda's user tasks", 'user_task', USER_TASK_FILTERS, size, (database, filter) =>
      listUserTasks(database, EVERYONE, filter, { order: 'created', ...PAGE }),
    ),
    ...(['created', 'ended'] as const).flatMap((order) =>
      [{}, { assignee: 'rare' }, { instanceId: idOf(3) }].map((filter) => ({
        name: `Camunda's ended user tasks: by ${order} ${Object.keys(filter).join()}`,
        read: (database) =>
          listUserTasks(
            database,
            EVERYONE,
            { outcomes: ['completed'], ...filter },
            { order, isReversed: true, ...PAGE },
          ),
      })),
    ),
  ];
}
