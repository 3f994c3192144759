/** Parses the body of an operation's request. The body is stored, and parsed again for each step. */
import { z } from 'zod';
import { parseExactJsonText } from '../../../../definitions/data/values/exact-json.ts';
import { isFeelNumber } from '../../../../definitions/data/values/number.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import type { CommandStimulus } from '../../../../engine/intake/instance-commands.ts';
import type { RerunRequest } from '../../../../engine/intake/rerun/plan.ts';
import type { OperationOwner } from '../../../../engine/store/operations/operations.ts';
import type { InstanceSummary } from '../../../../engine/store/queries/instances.ts';
import type { Caller } from '../../http/access.ts';
import type { Exchange } from '../../http/exchange.ts';
import type { Grant } from '../../http/grants.ts';
import { requireJson } from '../../http/json-body.ts';
import { isJsonObject } from '../../http/parse-request.ts';
import { instanceFilter } from '../instance-list.ts';
import { cancelCommand, cancelFields, checkCancel } from '../repair/cancel.ts';
import { migrateFields } from '../repair/migrate.ts';
import { moveFields } from '../repair/move.ts';
import { rerunChoicesOf, rerunFields } from '../repair/rerun.ts';
import { object, reason, refuse, whole } from '../request-fields.ts';
import { jsonBody } from '../rest-route.ts';

export const ACTIONS = ['retry', 'cancel', 'migrate', 'move', 'rerun', 'pause', 'resume'] as const;

/** Both concurrency values are guesses: high enough to share a commit, and low enough that live turns in it hardly wait. */
const DEFAULT_CONCURRENCY = 50;
const MAX_CONCURRENCY = 200;

/** Each checked instance is locked for a dry turn. This is a guess at how many take a few seconds. */
export const MAX_CHECKED = 1_000;

const OWN_FIELDS = {
  deploymentId: 'migrate',
  elements: 'migrate',
  useCurrent: 'migrate',
  accept: 'migrate',
  strict: 'migrate',
  moves: 'move',
  variables: 'move',
  compensate: 'cancel',
  from: 'rerun',
  includeOnce: 'rerun',
  includeUnknown: 'rerun',
  includeCopies: 'rerun',
  includeTriggered: 'rerun',
  includeUntil: 'rerun',
} as const;

/** Converts a JSON filter's numbers and booleans to strings, because the filter's schema expects query parameters. */
function asQuery(given: unknown): unknown {
  if (!isJsonObject(given)) return given;
  const isScalar = (value: unknown): boolean => typeof value === 'boolean' || isFeelNumber(value);
  return Object.fromEntries(
    Object.entries(given).map(([key, value]) => [key, isScalar(value) ? toPlainJson(value) : value]),
  );
}

export const stopWhenFailing = z
  .boolean()
  .describe('It pauses itself when nearly all of the latest instances fail.');

const fields = object({
  action: z.enum(ACTIONS, `must be one of ${ACTIONS.join(', ')}`),
  filter: z
    .preprocess(asQuery, object(instanceFilter))
    .describe('The filters of GET /sutra/instances. `{}` matches all.'),
  dryRun: z
    .boolean()
    .default(false)
    .describe('Nothing is changed; the answer says how many instances match.'),
  check: whole(MAX_CHECKED)
    .optional()
    .describe(
      'A dry run also tries the action on so many instances, the newest first. For a cancellation and a rerun, the default is 1,000.',
    ),
  reason,
  limit: whole(999_999_999).optional().describe('Only so many, the newest first.'),
  concurrency: whole(MAX_CONCURRENCY)
    .default(DEFAULT_CONCURRENCY)
    .describe('How many instances are changed at once.'),
  onlyApplicable: z
    .boolean()
    .default(false)
    .describe(
      'Leaves out instances that have ended, that a retry finds not failed, that a pause finds paused or a resume does not, or that a migration finds at its target. A rerun leaves out live instances, copies, and those that have this copy.',
    ),
  stopWhenFailing: stopWhenFailing.default(true),
  deploymentId: migrateFields.deploymentId.optional(),
  useCurrent: migrateFields.useCurrent,
  accept: migrateFields.accept,
  strict: migrateFields.strict,
  elements: migrateFields.elements.optional(),
  moves: moveFields.moves.optional(),
  variables: moveFields.variables.optional(),
  abandon: cancelFields.abandon.describe('As for the cancellation or the move of one instance.'),
  compensate: cancelFields.compensate,
  ...rerunFields,
});

const schema = fields.check(checkCancel).transform((given, context) => {
  if (given.abandon !== undefined && given.action !== 'cancel' && given.action !== 'move')
    return refuse(context, { reason: 'belongs to the actions cancel and move' }, 'abandon');
  for (const [field, action] of Object.entries(OWN_FIELDS)) {
    if (action !== given.action && (Reflect.get(given, field) ?? null) !== null)
      return refuse(context, { reason: `belongs to the action ${action}` }, field);
  }
  if (given.check !== undefined && !given.dryRun) return refuse(context, { reason: 'needs dryRun' }, 'check');
  // A repeated operation would otherwise match the copies that the first has started.
  if (given.includeCopies === true && given.filter.ids === null)
    return refuse(context, { reason: 'needs the ids of the copies, and not only a filter' }, 'includeCopies');
  for (const name of ['ends', 'endedAfter'] as const) {
    const why = 'matches only instances that have ended, which no operation can change';
    if (given.filter[name] !== null && given.action !== 'rerun')
      return refuse(context, { reason: why }, 'filter', name);
  }
  const command = commandOf(given);
  if (typeof command !== 'string') return { command, ...given };
  return refuse(context, { reason: `is required for the action ${given.action}` }, command);
});

type RerunCommand = RerunRequest & { readonly kind: 'rerun' };

/** Builds the operation's command. If a required field is missing, it returns that field's name instead. */
function commandOf(given: z.output<typeof fields>): CommandStimulus | RerunCommand | string {
  const { action: kind, deploymentId, elements = {}, useCurrent, accept, moves, variables = {} } = given;
  if (kind === 'rerun') return { kind, ...rerunChoicesOf(given), reason: given.reason };
  if (kind === 'migrate')
    return deploymentId === undefined
      ? 'deploymentId'
      : { kind, deploymentId, elements, ...(useCurrent && { useCurrent }), accepted: accept };
  if (kind === 'move')
    return moves === undefined
      ? 'moves'
      : { kind, moves, variables, ...(given.abandon === true && { abandons: true }) };
  if (kind === 'pause') return { kind, reason: given.reason };
  return kind === 'cancel' ? cancelCommand(given) : { kind };
}

export type OperationRequest = z.output<typeof schema> & { readonly json: string };

const body = jsonBody('OperationRequest', schema);

/** The request is kept small, because each step and each row of the list reads it again. A map of 1,000 elements fits. */
const MAX_REQUEST_BYTES = 256 * 1024;

export const operationBody = {
  ...body,
  read: (exchange: Exchange, maxBytes: number) => body.read(exchange, Math.min(maxBytes, MAX_REQUEST_BYTES)),
  parse: (decoded: unknown): OperationRequest => {
    const request = body.parse(decoded);
    const isUndoing = request.action === 'cancel' && request.abandon !== true;
    return {
      ...request,
      json: toPlainJson(isUndoing ? { ...(decoded as object), compensate: true } : decoded),
    };
  },
};

export function storedRequest(json: string): OperationRequest {
  return { ...body.parse(readStored(json)), json };
}

/** A stored cancellation runs the undo steps only if it has `compensate: true`, so one that release 0.8.0 began keeps its meaning. */
function readStored(json: string): Record<string, unknown> {
  const { compensate, ...given } = requireJson(parseExactJsonText(json)) as Record<string, unknown>;
  return given['action'] === 'cancel' && compensate !== true ? { ...given, abandon: true } : given;
}

/** Returns the grant that a bulk action needs, which is the same as for that action on one instance. */
export function grantOf(action: string): Grant {
  if (action === 'erase' || action === 'remove-tenant') return 'admin';
  return action === 'cancel' ? 'instances:write' : 'operate';
}

export function ownerOf({ principal, authority }: Caller): OperationOwner {
  return { authority, actorName: principal?.name ?? null };
}

export function isApplicable(
  { action, deploymentId, filter, from }: OperationRequest,
  instance: InstanceSummary,
): boolean {
  if (action === 'rerun') {
    const isDone = instance.rerunAs !== null && instance.rerunFrom === (from ?? null);
    return instance.endedAt !== null && !isDone && (instance.rerunOf === null || filter.ids !== null);
  }
  if (action === 'retry') return instance.status === 'failed';
  if (action === 'resume') return instance.pausedAt !== null;
  if (action === 'pause' && instance.pausedAt !== null) return false;
  return instance.endedAt === null && instance.deploymentId !== deploymentId;
}

/** The filters that hold users' data. */
const DATA_FILTERS: ReadonlySet<string> = new Set(['key', 'aliasValue', 'value', 'valueFrom', 'valueTo']);

/** Returns the part of a request that others may read. It needs no schema, so a replica also shows the requests of a newer release. */
export function shownRequest(json: string, showsData: boolean): Readonly<Record<string, unknown>> {
  const given = readStored(json) as Record<string, object | undefined>;
  const { filter = {}, reason = null, deploymentId = null, moves = null } = given;
  const shown = Object.entries(filter).map(
    ([key, value]: [string, unknown]) =>
      [key, DATA_FILTERS.has(key) && !showsData ? '[withheld]' : value] as const,
  );
  return {
    filter: Object.fromEntries(shown),
    reason,
    deploymentId,
    moves,
    ...('from' in given && { from: given['from'] }),
    ...('abandon' in given && { abandon: given['abandon'] }),
  };
}
