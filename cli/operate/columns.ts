/** Defines the columns of the tables that commands print. With `--json`, commands print the API's responses instead. */
import type { Position } from '../../base/operate/positions.ts';
import { exactNameOf } from '../../base/operate/step-names.ts';
import { formatGrant, ROLES } from '../../config/roles.ts';
import { numberOf, rowOf, rowsOf, shown, stringField, type Row } from '../client/row.ts';
import type { Column } from './table.ts';
import { ageOf } from './time.ts';

export type Columns = (nowMs: number) => readonly Column<Row>[];

const id: Column<Row> = { title: 'ID', value: (row) => shown(row, 'id'), isWhole: true };

function field(title: string, name: string): Column<Row> {
  return { title, value: (row) => shown(row, name) };
}

function age(title: string, name: string, nowMs: number): Column<Row> {
  return { title, value: (row) => ageOf(stringField(row, name), nowMs), isWhole: true };
}

export const instanceColumns: Columns = (nowMs) => [
  id,
  { title: 'STATUS', value: instanceState, isWhole: true },
  age('AGE', 'createdAt', nowMs),
  field('PROCESS', 'processId'),
  { title: 'CODE', value: (row) => failureField(row, 'code'), keepsEnd: true },
  { title: 'AT', value: (row) => failureField(row, 'elementId') },
  { title: 'MESSAGE', value: (row) => failureField(row, 'message') },
];

/** Returns the columns of instances, with those that the command's options ask for. */
export function withAskedColumns(options: Readonly<Record<string, unknown>>): Columns {
  const asked: Column<Row>[] = [];
  if (options['waits'] === true) asked.push({ title: 'WAITS AT', value: positionsText, keepsEnd: true });
  if (['withEnds', 'ends', 'endedAfter'].some((name) => options[name] !== undefined))
    asked.push({ title: 'ENDS', value: endsText });
  return (nowMs) =>
    instanceColumns(nowMs).flatMap((column) => (column.title === 'PROCESS' ? [column, ...asked] : [column]));
}

export function endsText({ ends }: Row): string {
  return Array.isArray(ends) ? ends.join(', ') : '';
}

function positionsText(instance: Row): string {
  const positions = instance['waitsAt'] as readonly Position[];
  return positions.map(exactNameOf).join(', ');
}

/** Returns the instance's status, or `stuck` for a running instance that has an incident. It also says if it is paused. */
export function instanceState(instance: Row): string {
  const status = shown(instance, 'status');
  const state = status === 'running' && rowOf(instance, 'incident') !== null ? 'stuck' : status;
  if (stringField(instance, 'pausedAt') === null) return state;
  return state === 'running' ? 'paused' : `${state}, paused`;
}

function failureField(row: Row, name: string): string {
  return shown(rowOf(row, 'failure') ?? rowOf(row, 'incident') ?? {}, name);
}

export const taskColumns: Columns = (nowMs) => [
  id,
  { title: 'STATE', value: taskState, isWhole: true },
  age('AGE', 'createdAt', nowMs),
  field('CHANNEL', 'channel'),
  field('ELEMENT', 'elementId'),
  { title: 'RETRIES', value: (row) => shown(row, 'retries'), isWhole: true },
  field('WORKER', 'lockOwner'),
  field('LAST ERROR', 'lastError'),
];

function whole(title: string, name: string): Column<Row> {
  return { isWhole: true, ...field(title, name) };
}

export const runColumns: Columns = (nowMs) => [
  id,
  whole('STATUS', 'detailedStatus'),
  age('AGE', 'createdAt', nowMs),
  whole('STEPS', 'stepCount'),
  field('NAME', 'name'),
];

export const operationColumns: Columns = (nowMs) => [
  id,
  whole('ACTION', 'action'),
  whole('STATE', 'state'),
  age('AGE', 'createdAt', nowMs),
  whole('MATCHED', 'matched'),
  whole('SUCCEEDED', 'succeeded'),
  whole('FAILED', 'failed'),
  field('BY', 'actor'),
  field('REASON', 'reason'),
];

export const scheduleColumns: Columns = () => [
  whole('NAME', 'name'),
  field('CRON', 'cron'),
  field('ZONE', 'timeZone'),
  field('CHANNEL', 'channel'),
  whole('NEXT', 'nextAt'),
  { ...field('LAST', 'lastOutcome'), keepsEnd: true },
  { title: 'MODULE', value: (row) => `${shown(row, 'tenant')}/${shown(row, 'module')}` },
];

export const timerStartColumns: Columns = () => [
  whole('PROCESS', 'processId'),
  field('ELEMENT', 'elementId'),
  field('CRON', 'cron'),
  whole('NEXT', 'nextAt'),
  whole('OVERLAP', 'overlap'),
  whole('RUNNING', 'runningInstanceId'),
  { title: 'MODULE', value: (row) => `${shown(row, 'tenant')}/${shown(row, 'module')}` },
];

export const deploymentColumns: Columns = () => [
  whole('DEPLOYMENT', 'id'),
  { title: 'MODULE', value: (row) => `${shown(row, 'tenant')}/${shown(row, 'module')}` },
  field('VERSION', 'version'),
  whole('STATE', 'state'),
  whole('DEPLOYED', 'deployedAt'),
];

export const stepColumns: Columns = (nowMs) => [
  whole('STEP', 'id'),
  whole('STATUS', 'status'),
  field('CHANNEL', 'channel'),
  {
    title: 'ATTEMPTS',
    value: (row) => `${shown(row, 'attempts')} of ${shown(row, 'maxAttempts')}`,
    isWhole: true,
  },
  age('DUE', 'dueAt', nowMs),
  field('LAST ERROR', 'lastError'),
];

export const executionColumns: Columns = () => [
  whole('ATTEMPT', 'attempt'),
  whole('ENDED', 'endedAt'),
  whole('STATUS', 'status'),
  field('CHANNEL', 'channel'),
  field('WORKER', 'workerId'),
  field('ERROR', 'error'),
];

export const upgradeColumns: Columns = () => [
  whole('UPGRADE TO', 'contractVersion'),
  whole('SELECTABLE', 'isSelectable'),
  field('EFFECT', 'effect'),
  field('REPLAY', 'replaySafety'),
  { title: 'CHANGES', value: ({ changes }) => (Array.isArray(changes) ? changes.join(', ') : '') },
  field('INPUT', 'inputError'),
];

export const contractColumns: Columns = () => [
  whole('CHANNEL', 'channel'),
  field('TENANT', 'tenant'),
  field('MODULE', 'module'),
  field('SOURCE', 'source'),
  field('EFFECT', 'effect'),
  field('TIMEOUT', 'timeout'),
  field('REPLAY', 'replaySafety'),
];

/** Returns one word that says whether a worker can fetch the task, and if not, why. */
export function taskState(task: Row): string {
  if (stringField(task, 'state') === 'failed') return 'terminal';
  if (stringField(task, 'state') === 'blocked') return 'blocked';
  if (stringField(task, 'lockOwner') !== null) return 'locked';
  if (task['isHeld'] === true) return 'held';
  return task['isDelayed'] === true ? 'waiting' : 'open';
}

export function effectOf(task: Row): string | null {
  return stringField(rowOf(task, 'contract') ?? {}, 'effect');
}

export const incidentColumns: Columns = (nowMs) => [
  { title: 'KIND', value: (row) => shown(row, 'kind'), isWhole: true },
  {
    title: 'ID',
    value: (row) =>
      (row['kind'] === 'outcome-unknown' ? null : stringField(row, 'subjectId')) ?? shown(row, 'instanceId'),
    isWhole: true,
  },
  age('AGE', 'createdAt', nowMs),
  field('PROCESS', 'processId'),
  field('ELEMENT', 'elementId'),
  { ...field('CODE', 'code'), keepsEnd: true },
  field('MESSAGE', 'message'),
];

export const incidentGroupColumns: Columns = () => [
  { title: 'COUNT', value: (row) => String(numberOf(row, 'count') ?? ''), isWhole: true },
  { ...field('KIND', 'kind'), isWhole: true },
  field('PROCESS', 'processId'),
  field('ELEMENT', 'elementId'),
  { ...field('CODE', 'code'), keepsEnd: true },
];

export const deadLetterColumns: Columns = (nowMs) => [
  id,
  { ...field('KIND', 'kind'), isWhole: true },
  age('AGE', 'createdAt', nowMs),
  field('CHANNEL', 'channel'),
  field('SIGNAL', 'signalName'),
  field('PROCESS', 'processId'),
  field('ELEMENT', 'startEventId'),
  { title: 'TRIED', value: (row) => String(numberOf(row, 'attempts') ?? ''), isWhole: true },
  { ...field('CODE', 'code'), keepsEnd: true },
  field('MESSAGE', 'message'),
];

export const messageColumns: Columns = (nowMs) => [
  id,
  age('AGE', 'createdAt', nowMs),
  age('EXPIRES', 'expiresAt', nowMs),
  field('CHANNEL', 'channel'),
  list('KEYS', 'correlationKeys'),
  field('INSTANCE', 'instanceId'),
  list('RECEIVED BY', 'receivedBy'),
];

export const releaseColumns: Columns = (nowMs) => [
  id,
  {
    title: 'STATUS',
    value: (row) => (row['withdrawnAt'] === null ? 'admitted' : 'withdrawn'),
    isWhole: true,
  },
  age('AGE', 'admittedAt', nowMs),
  field('DIGEST', 'digest'),
  field('TENANT', 'tenant'),
  field('MODULE', 'module'),
  {
    title: 'CHANNELS',
    value: (row) =>
      rowsOf(row, 'capabilities')
        .map((one) => shown(one, 'channel'))
        .join(', '),
  },
];

export const workerColumns: Columns = (nowMs) => [
  id,
  { title: 'STATE', value: workerState, isWhole: true },
  age('SEEN', 'lastContactAt', nowMs),
  { ...field('SLOTS', 'slots'), isWhole: true },
  { ...field('LOCKS', 'activeLocks'), isWhole: true },
  field('NAME', 'name'),
  list('CHANNELS', 'channels'),
  field('RELEASE', 'releaseDigest'),
];

function workerState(worker: Row): string {
  if (worker['status'] === 'revoked') return 'revoked';
  return worker['isPresent'] === true ? shown(worker, 'kind') : 'silent';
}

function list(title: string, name: string): Column<Row> {
  return { title, value: (row) => (Array.isArray(row[name]) ? row[name].join(', ') : '') };
}

export const deliveryColumns: Columns = (nowMs) => [
  id,
  { ...field('STATE', 'state'), isWhole: true },
  age('AGE', 'createdAt', nowMs),
  field('CHANNEL', 'channel'),
  field('ELEMENT', 'elementId'),
  { title: 'TRIED', value: (row) => String(numberOf(row, 'attempts') ?? ''), isWhole: true },
  field('LAST ERROR', 'lastError'),
];

export const principalColumns: Columns = () => [
  id,
  field('NAME', 'name'),
  { title: 'STATE', value: (row) => (row['isDisabled'] === true ? 'disabled' : 'enabled'), isWhole: true },
  { title: 'GRANTS', value: (row) => grantsOf(row).join(' ') },
  { title: 'GROUPS', value: (row) => groupsOf(row).join(', ') },
  field('SUBJECT', 'subject'),
];

/** Formats each grant of a principal in the syntax of `--grant`. */
export function grantsOf(principal: Row): readonly string[] {
  return rowsOf(principal, 'grants').map((grant) => {
    const role = ROLES.find((known) => known === grant['role']);
    if (role === undefined) return shown(grant, 'role');
    const channels = Array.isArray(grant['channels']) ? grant['channels'].map(String) : null;
    return formatGrant({
      role,
      tenant: stringField(grant, 'tenant'),
      module: stringField(grant, 'module'),
      channels,
    });
  });
}

export function groupsOf({ groups }: Row): readonly string[] {
  return Array.isArray(groups) ? groups.map(String) : [];
}

export const auditColumns: Columns = () => [
  { ...field('AT', 'at'), isWhole: true },
  { title: 'ACTOR', value: (row) => shown(rowOf(row, 'actor') ?? {}, 'name') },
  { ...field('STATUS', 'status'), isWhole: true },
  { title: 'REQUEST', value: (row) => `${shown(row, 'action').split(' ')[0] ?? ''} ${shown(row, 'target')}` },
  {
    title: 'DETAIL',
    value: (row) => stringField(row, 'code') ?? JSON.stringify(row['detail']).replace(/^\{\}$/, ''),
  },
];

export const userTaskColumns: Columns = (nowMs) => [
  id,
  age('AGE', 'createdAt', nowMs),
  age('DUE', 'dueAt', nowMs),
  field('PRIORITY', 'priority'),
  field('ASSIGNEE', 'assignee'),
  list('GROUPS', 'candidateGroups'),
  field('PROCESS', 'processId'),
  field('NAME', 'name'),
];
