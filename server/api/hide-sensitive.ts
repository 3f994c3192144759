/**
 * Takes sensitive values out of the free text in every answer to an operator, dry runs included: error messages, notes of
 * progress, aliases, business keys and computed names of signals and messages. It wraps the route, so that a new view cannot forget it.
 *
 * A field belongs to the instance that the outermost object around it names. Variables and bodies are masked by their own
 * views, which know more about them.
 */
import { getOrAdd } from '../../base/get-or-add.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import type { Grant } from './http/grants.ts';
import type { Route } from './http/route.ts';
import {
  hasSensitivePackage,
  readSensitiveData,
  type SensitiveData,
  type SensitiveDeps,
} from './views/sensitive-data.ts';

const FREE_TEXT: ReadonlySet<string> = new Set([
  ...['message', 'errorMessage', 'lastError', 'lastErrorDetails', 'reason', 'progress'],
  ...['aliases', 'businessKey', 'dedupKey', 'signal'],
]);
const OPERATORS_GRANTS: ReadonlySet<Grant> = new Set(['read', 'instances:write', 'operate'] as const);
/** Users' data, in which a property of those names means something else. */
const USERS_DATA: ReadonlySet<string> = new Set(['variables', 'body', 'headers', 'payload', 'value']);

type Row = Record<string, unknown>;

interface Subject {
  readonly instanceId: string;
  readonly deploymentId: string | null;
}

/** A field to be masked. */
interface Field extends Subject {
  readonly row: Row;
  readonly key: string;
}

export function hideSensitive(deps: SensitiveDeps, route: Route): Route {
  if (!OPERATORS_GRANTS.has(route.grant)) return route;
  const isOfInstances = /\/(?:instances|process-instance)(?:\/\{id\})?$/.test(route.path);
  return {
    ...route,
    handle: async (call) => {
      const answer = await route.handle(call);
      if (answer.body.kind !== 'json') return answer;
      const fields: Field[] = [];
      findFields(answer.body.value, null, isOfInstances, fields);
      // A list is of live deployments, unless its rows name theirs.
      const isUnused = !route.path.includes('{id}') && !hasSensitivePackage(deps);
      const byInstance = new Map<string, Field[]>();
      for (const field of fields) {
        if (!isUnused || field.deploymentId !== null)
          getOrAdd(byInstance, field.instanceId, () => []).push(field);
      }
      // One at a time, so that the variables of a whole page are not in the heap together.
      for (const [instanceId, own] of byInstance) {
        const data = await readSensitiveData(deps, instanceId, own[0]?.deploymentId ?? null);
        if (!data.isEmpty) for (const { row, key } of own) row[key] = masked(data, key, row[key]);
      }
      return answer;
    },
  };
}

/** @param isInstance the outermost rows are instances, and name themselves by `id` */
function findFields(value: unknown, outer: Subject | null, isInstance: boolean, fields: Field[]): void {
  if (Array.isArray(value)) for (const item of value) findFields(item, outer, isInstance, fields);
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return;
  const row = value as Row;
  const subject = outer ?? subjectOf(row, isInstance);
  for (const [key, inner] of Object.entries(row)) {
    if (inner === null || USERS_DATA.has(key) || (Array.isArray(inner) && inner.length === 0)) continue;
    if (subject !== null) for (const name of computedNames(row, key)) fields.push({ ...name, ...subject });
    if (subject !== null && FREE_TEXT.has(key)) fields.push({ row, key, ...subject });
    else findFields(inner, subject, isInstance, fields);
  }
}

/** The names of signals and messages below `row[key]`. A model may compute them, but other names and channels are its own. */
function computedNames(row: Row, key: string): readonly Pick<Field, 'row' | 'key'>[] {
  const inner = row[key];
  if ((key !== 'waits' && key !== 'signals') || !Array.isArray(inner)) return [];
  return (inner as readonly Row[])
    .map((item) => ({ row: item, key: item['kind'] === 'message' ? 'channel' : 'name' }))
    .filter((name) => name.key in name.row);
}

function subjectOf(row: Row, isInstance: boolean): Subject | null {
  const instanceId = row['instanceId'] ?? row['processInstanceId'] ?? (isInstance ? row['id'] : null);
  const { deploymentId } = row;
  if (typeof instanceId !== 'string') return null;
  return { instanceId, deploymentId: typeof deploymentId === 'string' ? deploymentId : null };
}

function masked(data: SensitiveData, key: string, value: unknown): unknown {
  if (typeof value === 'string') return data.text(value);
  if (key !== 'aliases') return data.value(value as Value);
  return (value as readonly { readonly value: string }[]).map((alias) => ({
    ...alias,
    value: data.text(alias.value),
  }));
}
