/** Compares migrated orders with fresh orders of the new version. A lost key needs a warning, and any other difference a note. */
import assert from 'node:assert/strict';
import { accept } from '../../support/accept.ts';
import { STARTED } from './shop.ts';

const HOUR_MS = 3_600_000;
const hasNote = ({ notes = [] }, elementId) => JSON.stringify(notes).includes(elementId);

/** Returns the answer for each order that was migrated, by its name. */
export async function migrate({ engine, ids }, deploymentId) {
  const migrations = new Map();
  for (const [name, id] of ids) {
    if (!/^(?:old (?!refund)|held)/.test(name)) continue;
    const path = `/admin/instances/${id}/migrate`;
    const { preview } = (await engine.post(path, { deploymentId, accept, dryRun: true })).body;
    const { status, body } = await engine.post(path, { deploymentId, accept });
    assert.ok(status < 500, JSON.stringify(body));
    if (status !== 200) continue;
    assert.deepEqual(preview.warnings, body.warnings);
    assert.equal(preview.notes?.length, body.notes?.length);
    migrations.set(name, { warnings: [], ...body });
  }
  return migrations;
}

export function unwarnedLosses({ seen }, migrations) {
  return [...migrations].flatMap(([name, { warnings }]) => {
    if (warnings.length > 0 || name === 'held') return [];
    const fresh = name.replace('old', 'fresh');
    const isFound = (each) => seen.get(`pay ${each}`) === `reached ${each}`;
    const isDoubled = (each) => seen.get(`order twin of ${each}`) === STARTED;
    const isDuplicate = seen.get(`order twin of ${fresh}`)?.startsWith('duplicate');
    if (isDoubled(name) && isDuplicate) return [];
    if (isDoubled(name) && !isDoubled(fresh)) return `the migration misses that "${name}" starts twice`;
    return isFound(fresh) && !isFound(name) ? `the migration misses that "${name}" gets no payment` : [];
  });
}

async function rulesOf(shop, name) {
  const task = await shop.userTaskOf(name);
  if (task === undefined) return null;
  const hoursTo = (time) => time && Math.round((Date.parse(time) - Date.now()) / HOUR_MS);
  const { waits } = await shop.engine.instance(shop.ids.get(name));
  const { assignee, candidateUsers, candidateGroups, excludedUsers, dueAt } = (
    await shop.engine.get(`/sutra/user-tasks/${task.id}`)
  ).body;
  return {
    deadline: hoursTo(waits.find(({ kind }) => kind === 'timer').dueAt),
    review: JSON.stringify([assignee, candidateUsers, candidateGroups, excludedUsers, hoursTo(dueAt)]),
  };
}

export async function unnotedRules(shop, migrations) {
  const migration = migrations.get('old unreviewed');
  const fresh = migration && (await rulesOf(shop, 'fresh unreviewed'));
  if (!fresh) return [];
  return Object.entries(await rulesOf(shop, 'old unreviewed'))
    .filter(([id, rule]) => rule !== fresh[id] && !hasNote(migration, id))
    .map(([id, rule]) => `no note says that "${id}" keeps ${rule} in place of ${fresh[id]}`);
}

export async function unnotedSteps({ engine, ids }, migrations) {
  const stepsOf = async (name) => {
    if (!ids.has(name)) return [];
    const { entries } = (await engine.get(`/sutra/instances/${ids.get(name)}/history`)).body;
    return entries.map(({ elementId }) => elementId);
  };
  const faults = [];
  for (const [name, migration] of migrations) {
    const [own, fresh] = [await stepsOf(name), await stepsOf('fresh unreviewed')];
    if (!own.includes('charge')) continue;
    for (const id of ['safety-check', 'name-it'])
      if (fresh.includes(id) && own.includes(id) === hasNote(migration, id))
        faults.push(`"${name}" ${own.includes(id) ? 'runs despite a note' : 'skips without a note'} "${id}"`);
  }
  return faults;
}
