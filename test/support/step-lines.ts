/** Reads the lines of an instance's steps through the API, as the command and the console do. */
import assert from 'node:assert/strict';
import { processesIn, readOutlines, shownEntries } from '../../history/shown-entries.ts';
import { hasLine, lineOf } from '../../history/step-lines.ts';
import { barOf } from '../../history/timeline-bars.ts';
import { visitsOf } from '../../history/visits.ts';
import { eventually } from './eventually.ts';

export async function stepsOf(engine, id) {
  const instance = await engine.instance(id);
  const { entries } = (await engine.get(`/sutra/instances/${id}/history`)).body;
  const outlines = await readOutlines(
    processesIn(entries, instance),
    async (path) => (await engine.get(path)).body,
  );
  return visitsOf(shownEntries(entries, instance, outlines), instance.openTasks)
    .filter(hasLine)
    .map((visit) => ({ ...lineOf(visit, JSON.stringify), bar: barOf(visit, Date.now()) }));
}

export async function linesOf(engine, id) {
  return (await stepsOf(engine, id)).map(({ name, notes, text, preview }) =>
    [name, ...notes, text, preview].filter(Boolean).join(' | '),
  );
}

/** Completes the open user task that has this place among those of the instance. */
export async function submit(engine, id, user, variables, index = 0) {
  const task = await eventually(
    async () => (await engine.get(`/sutra/user-tasks?instanceId=${id}`)).body.userTasks[index],
  );
  const { status, body } = await engine.post(`/sutra/user-tasks/${task.id}/complete`, { user, variables });
  assert.equal(status, 200, JSON.stringify(body));
}
