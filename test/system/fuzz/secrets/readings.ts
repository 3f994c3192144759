/** Reads a tenant in every way that its viewer can, and takes out what differs between any two runs. */
import assert from 'node:assert/strict';
import type { Database } from '../../../../engine/store/driver/database.ts';
import type { TestEngine } from '../../../support/engine.ts';

const ACCIDENTS: readonly (readonly [RegExp, string])[] = [
  [/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g, 'ID'],
  [/\d{4}-\d\d-\d\dT[\d:.]+(?:Z|\+[\d:]+)/g, 'TIME'],
  [/ID:[cs][\da-z]{16}\b/g, 'KEY'],
  // These are the ids of events.
  [/\b\d+-\d+-\d+\b/g, 'EVENT'],
  [/("\w*[Cc]ursor":)"[^"]+"/g, '$1"CURSOR"'],
  [/tenant-\d{4}/g, 'TENANT'],
  [/dep-[\da-f]+/g, 'DEPLOYMENT'],
  [/("\w*(?:Ms|Millis|Seconds|duration)":)[\d.]+/g, '$10'],
  [/("\w+Key":)"-?\d+"/g, '$1"KEY"'],
];

export function normalised(text: string): string {
  return ACCIDENTS.reduce((all, [pattern, name]) => all.replaceAll(pattern, name), text);
}

/** Rows that one commit has written have no order. */
function sorted(body) {
  const sort = (list) =>
    list
      .map((row) => JSON.stringify(row))
      .toSorted()
      .map((row) => JSON.parse(row));
  if (Array.isArray(body)) return sort(body);
  if (body === null || typeof body !== 'object') return body;
  return Object.fromEntries(
    Object.entries(body).map(([key, inner]) => [key, Array.isArray(inner) ? sort(inner) : inner]),
  );
}

const C7_LISTS = [
  'external-task',
  'incident',
  'task',
  'process-instance',
  'variable-instance',
  'history/process-instance',
  'history/variable-instance',
  'history/task',
];
const C8_LISTS = ['process-instances', 'variables', 'incidents', 'user-tasks'];
/** These find something in the first run only, unless the engine keeps them from matching. */
const SEARCHES = ['key=4000056655665556', 'variable=salary&valueFrom=1000'];

/** @param extent with `work`, it reads only the open work, which later readings cannot show */
export async function readTenant(viewer: TestEngine, extent: 'work' | 'all'): Promise<[string, unknown][]> {
  const readings = [];
  const read = async (path: string, query?: object) => {
    const { status, body } = await (query === undefined ? viewer.get(path) : viewer.post(path, query));
    assert.ok(status < 300, `${path}: ${JSON.stringify(body)}`);
    readings.push([normalised(path), sorted(JSON.parse(normalised(JSON.stringify(body))))]);
    return body;
  };
  for (const { id } of (await read('/sutra/external-tasks')).tasks) {
    await read(`/sutra/external-tasks/${id}`);
    await read(`/engine-rest/external-task/${id}/errorDetails`);
  }
  for (const { id } of (await read('/sutra/user-tasks')).userTasks) {
    await read(`/sutra/user-tasks/${id}`);
    await read(`/engine-rest/task/${id}/variables`);
  }
  for (const { id } of (await read('/sutra/instances')).instances) {
    await read(`/sutra/instances/${id}`);
    if (extent === 'work') continue;
    for (const part of ['history?limit=200', 'decisions', 'attempts'])
      await read(`/sutra/instances/${id}/${part}`);
    await read(`/sutra/events/${id}?wait=false`);
  }
  for (const list of extent === 'all' ? C7_LISTS : ['external-task', 'task', 'variable-instance'])
    await read(`/engine-rest/${list}`);
  if (extent === 'all') {
    for (const list of [
      'incidents',
      'incidents/summary',
      'deliveries',
      'export',
      'user-tasks?completed=true&withSummaries=true',
    ])
      await read(`/sutra/${list}`);
    for (const search of SEARCHES) await read(`/sutra/instances?${search}`);
    for (const list of C8_LISTS) await read(`/v2/${list}/search`, {});
  }
  return sorted(readings);
}

/** Reads the views for reports, whose rows an analyst gets without the engine. */
export async function readReports(database: Database, tenant: string): Promise<[string, unknown][]> {
  const run = (text: string) => database.run<{ row: string }>({ name: '', text }, [tenant]);
  await run(`SELECT sutra_grant(current_user, 'read', $1::text)`);
  const readings = [];
  for (const view of ['instances', 'values', 'user_tasks', 'incidents']) {
    const rows = await run(`SELECT to_json(v)::text AS row FROM report.${view} AS v WHERE tenant = $1::text`);
    if (view === 'instances' || view === 'values') assert.ok(rows.length > 0, `${view} has rows`);
    readings.push([`report.${view}`, rows.map(({ row }) => normalised(row)).toSorted()]);
  }
  return readings;
}
