/** A step is one commit. So at any moment, the tables have exactly the rows that an instance's snapshot calls for. */
import { isDeepStrictEqual } from 'node:util';
import { decodePart } from '../../../../engine/core/state/snapshot-codec.ts';
import { checkInvariants, contentsOf } from '../../../engine/core/invariants.ts';
import { readFromRows } from '../../../support/tiny-storage.ts';
import { FuzzFailure } from '../fuzz-failure.ts';

const TABLES = [
  'instance_value',
  'instance_part',
  'external_task',
  'outbox',
  'timer',
  'user_task',
  'signal_wait',
  'alias',
  'incident',
  'called_instance',
];
const rowsIn = (table: string): string =>
  `(SELECT COALESCE(json_agg(r), '[]') FROM ${table} AS r WHERE r.instance_id = i.id) AS ${table}`;

/** One statement sees one moment. */
const READ_ROWS = `
SELECT i.snapshot, i.status, i.deployment_id, i.failure_element, i.turn,
  (SELECT count(*)::integer FROM history WHERE instance_id = i.id) AS history_count,
  ${TABLES.map(rowsIn).join(',\n  ')}
FROM instance AS i
WHERE i.id = $1`;

/** @throws FuzzFailure */
export async function checkStoredRows(sql, instanceId: string): Promise<void> {
  const [rows] = (await sql.query({ name: 'rows', text: READ_ROWS, values: [instanceId] })).rows;
  const values = new Map(rows.instance_value.map(({ id, data }) => [id, data]));
  const main = readFromRows(rows.snapshot, values).snapshot;
  const parts = rows.instance_part
    .map(({ data }) => decodePart(data, main))
    .sort((one, other) => one.id - other.id);
  const snapshot = parts.length === 0 ? main : { parts, ...main };
  checkInvariants(snapshot);
  const comparisons = {
    ...ofInstance(rows, snapshot),
    ...ofWaits(rows, snapshot),
    ...ofIncidents(rows, snapshot),
  };
  for (const [name, lists] of Object.entries(comparisons)) {
    const [found, expected] = lists.map((list) => list.map(String).sort());
    if (!isDeepStrictEqual(found, expected))
      throw new FuzzFailure(`stored rows: ${name}`, JSON.stringify({ found, expected }));
  }
}

/** Each entry has what is stored, and then what the snapshot calls for. */
function ofInstance(rows, snapshot) {
  const { status, deploymentId, failure, aliases } = snapshot;
  return {
    instance: [
      [rows.status, rows.deployment_id, rows.failure_element],
      [status, deploymentId, failure?.elementId ?? null],
    ],
    history: [[rows.history_count], [rows.turn]],
    aliases: [rows.alias, aliases].map((list) => list.map(({ name, value }) => [name, value])),
    'called instances': [
      rows.called_instance
        .filter((row) => row.ended_at === null)
        .map((row) => [row.call_id, row.deployment_id]),
      contentsOf(snapshot)
        .scopes.filter(({ called }) => called?.isInstance)
        .map(({ id, called }) => [id, called.deploymentId]),
    ],
  };
}

function ofWaits(rows, snapshot) {
  const { status, deploymentId, deadlineIds = [], interruptedCalls = [] } = snapshot;
  const { waits } = contentsOf(snapshot);
  const waitsOf = (kind: string) => waits.filter((wait) => wait.kind === kind);
  const isFailed = status === 'failed';
  const awaited = interruptedCalls.filter(({ timer }) => timer !== null);
  const calls = [...waitsOf('call').filter(({ kept }) => kept === undefined), ...awaited];
  const timers = [...waitsOf('timer'), ...awaited.map(({ timer }) => timer)];
  const runningIds = [...deadlineIds, ...awaited.map(({ timer }) => timer.id)];
  // The end of an attempt tells the instance by a timer with the call's id, which may outlast the call until it fires.
  const isNotice = (row): boolean =>
    !timers.some(({ id }) => id === row.wait_id) && Date.parse(row.due_at) <= Date.now();
  return {
    tasks: [
      [...rows.external_task, ...rows.outbox].map((row) => [
        row.idempotency_key,
        row.element_id,
        row.held ?? isFailed,
        row.policy.isInterrupted === true,
      ]),
      calls.map((call) => [call.idempotencyKey, call.elementId, isFailed, awaited.includes(call)]),
    ],
    'deployments of tasks': [
      rows.external_task
        .filter((row) => row.process_id === 'main' && row.deployment_id !== deploymentId)
        .map((row) => row.channel),
      [],
    ],
    timers: [
      rows.timer.filter((row) => !isNotice(row)).map((row) => [row.wait_id, row.held]),
      timers.map(({ id }) => [id, isFailed && !runningIds.includes(id)]),
    ],
    'user tasks': [
      rows.user_task.map((row) => row.token_id),
      waitsOf('user-task').map(({ tokenId }) => tokenId),
    ],
    signals: [
      rows.signal_wait.map(({ name }) => name),
      [...new Set(waitsOf('signal').map(({ name }) => name))],
    ],
  };
}

function ofIncidents(rows, { failure, interruptedCalls = [] }) {
  const placesOf = (kind: string) =>
    rows.incident.filter((row) => row.kind === kind && row.resolved_at === null).map((row) => row.element_id);
  // A handler is told of a terminal task by a timer, unless the outcome is unknown.
  const isCaught = ({ policy }): boolean =>
    policy.isInterrupted || rows.timer.some((row) => row.wait_id === policy.terminalWaitId);
  const terminal = rows.external_task.filter((row) => row.state === 'failed' && !isCaught(row));
  const unknown = interruptedCalls
    .filter(({ state }) => state === 'incident')
    .map(({ elementId }) => elementId);
  return {
    'incident of the failure': [
      placesOf('instance-failed'),
      failure === null || failure.code === 'SUTRA.CORE.SUSPENDED' ? [] : [failure.elementId],
    ],
    'incidents of tasks': [placesOf('task-terminal'), terminal.map((row) => row.element_id)],
    'incidents of deliveries': [
      placesOf('delivery-poisoned'),
      rows.outbox.filter((row) => row.state === 'poisoned').map((row) => row.element_id),
    ],
    'incidents of interrupted calls': [
      unknown.filter((id) => placesOf('outcome-unknown').includes(id)),
      unknown,
    ],
  };
}
