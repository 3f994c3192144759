/** Withholds the free text and payloads that a route's row declares, if they belong to an instance with old secrets (views/old-secrets.ts). */
import { getOrAdd } from '../../base/get-or-add.ts';
import { UNKNOWN } from '../../engine/core/secrets/mark.ts';
import { withheld, WITHHELD_TEXT, withheldText } from '../../engine/core/secrets/masking.ts';
import { type SensitiveDeps } from '../../engine/intake/instance-secrets.ts';
import { valuesAt, type FreeText, type JsonRow } from './http/concerns.ts';
import { isJsonObject } from './http/parse-request.ts';
import type { Route } from './http/route.ts';
import { hasOldSecrets } from './views/old-secrets.ts';

export function hideSensitive(deps: SensitiveDeps, route: Route): Route {
  const { freeText } = route.concerns;
  if (freeText === undefined) return route;
  return {
    ...route,
    handle: async (call) => {
      const answer = await route.handle(call);
      if (answer.body.kind !== 'json') return answer;
      // The instances are read one at a time, so that the variables of a whole page are not in the heap together.
      for (const [instanceId, rows] of rowsWithText(answer.body.value, freeText)) {
        const { tenant, deploymentId } = rows[0] ?? {};
        if (await hasOldSecrets(deps, { instanceId, tenant, deploymentId }))
          for (const row of rows) maskRow(row, freeText);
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
function maskRow(row: JsonRow, { fields }: FreeText): void {
  for (const field of fields) {
    const { path, when } = typeof field === 'string' ? { path: field, when: () => true } : field;
    const text = /message|error/i.test(path.split('.').at(-1) ?? '') ? withheldText(UNKNOWN) : WITHHELD_TEXT;
    const masked = (value: unknown, names: readonly string[]): unknown => {
      const [name, ...rest] = names;
      if (name === undefined) return typeof value === 'string' ? text : withheld(UNKNOWN);
      if (Array.isArray(value)) return value.map((item) => masked(item, names));
      if (!isJsonObject(value) || (value[name] ?? null) === null) return value;
      return rest.length > 0 || when(value) ? { ...value, [name]: masked(value[name], rest) } : value;
    };
    Object.assign(row, masked(row, path.split('.')));
  }
}
