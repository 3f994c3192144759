/**
 * Takes sensitive values out of the free text that a route's row declares, in dry runs too: error messages, notes of progress,
 * aliases, business keys and computed names. Variables and bodies are masked by their own views, which know more about them.
 */
import { getOrAdd } from '../../base/get-or-add.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import { type SensitiveDeps } from '../../engine/intake/instance-secrets.ts';
import { valuesAt, type FreeText, type JsonRow } from './http/concerns.ts';
import { isJsonObject } from './http/parse-request.ts';
import type { Route } from './http/route.ts';
import {
  maskingOfRows,
  readSensitiveData,
  secretsCheck,
  type SensitiveData,
} from './views/sensitive-data.ts';

export function hideSensitive(deps: SensitiveDeps, route: Route): Route {
  const { freeText } = route.concerns;
  if (freeText === undefined) return route;
  return {
    ...route,
    handle: async (call) => {
      const answer = await route.handle(call);
      if (answer.body.kind !== 'json') return answer;
      const mayHaveSecrets = secretsCheck(deps);
      // The instances are read one at a time, so that the variables of a whole page are not in the heap together.
      for (const [instanceId, rows] of rowsWithText(answer.body.value, freeText)) {
        const named = rows[0]?.['deploymentId'];
        const deploymentId = typeof named === 'string' ? named : null;
        // Rows that name no deployment belong to live ones, so they need no masking unless a live package has sensitive data.
        const isList = Object.keys(call.params ?? {}).length === 0;
        if (isList && deploymentId === null && !(await mayHaveSecrets())) continue;
        const data =
          (rows[0] && maskingOfRows.get(rows[0])) ??
          (await readSensitiveData(deps, instanceId, deploymentId, null, mayHaveSecrets));
        if (!data.isEmpty) for (const row of rows) maskRow(row, freeText, data);
      }
      return answer;
    },
  };
}

/** The rows in which some field of free text is set, by the id of their instance. */
function rowsWithText(answer: unknown, text: FreeText): ReadonlyMap<string, readonly JsonRow[]> {
  const paths = text.fields.map((field) => (typeof field === 'string' ? field : field.path));
  const byInstance = new Map<string, JsonRow[]>();
  for (const row of text.rows.flatMap((path) => [...valuesAt({ answer }, path)]).filter(isJsonObject)) {
    const instanceId = row[text.instanceId];
    if (typeof instanceId === 'string' && paths.some((path) => [...valuesAt(row, path)].length > 0))
      getOrAdd(byInstance, instanceId, () => []).push(row);
  }
  return byInstance;
}

/** Objects below the row are replaced by copies, because they may be part of a snapshot. */
function maskRow(row: JsonRow, { fields }: FreeText, data: SensitiveData): void {
  for (const field of fields) {
    const { path, when } = typeof field === 'string' ? { path: field, when: () => true } : field;
    const masked = (value: unknown, names: readonly string[]): unknown => {
      const [name, ...rest] = names;
      if (name === undefined)
        return typeof value === 'string' ? data.text(value) : data.value(value as Value);
      if (Array.isArray(value)) return value.map((item) => masked(item, names));
      if (!isJsonObject(value) || (value[name] ?? null) === null) return value;
      return rest.length > 0 || when(value) ? { ...value, [name]: masked(value[name], rest) } : value;
    };
    Object.assign(row, masked(row, path.split('.')));
  }
}
