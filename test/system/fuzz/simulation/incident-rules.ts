/** The converse of rule 6: an incident closes once its cause is gone. */
import { demand } from '../fuzz-failure.ts';
import { isBlocked } from './history.ts';
import type { View } from './world.ts';

const RULE = 'rule 6: incident without a cause';

/** @param settledKeys the keys of the calls whose outcome a worker or an operator has given between the two views */
export function checkIncidentsClose(before: View, after: View, settledKeys: readonly string[]): void {
  const { status, tokens, waits, tasks, incidents } = after;
  const ofKind = (wanted: string) => incidents.filter(({ kind }) => kind === wanted);
  const stuckId = incidents.find(({ code }) => code === 'SUTRA.CORE.JOIN_STUCK')?.elementId;
  const hasCause =
    isBlocked(after) || tokens.some(({ state, elementId }) => state === 'failed' || elementId === stuckId);
  const terminal = tasks.filter(
    ({ state, channel }) => ['failed', 'blocked'].includes(state) && channel !== 'job',
  );
  const suspended = waits.filter(({ isSuspended }) => isSuspended);

  demand(ofKind('instance-failed').length <= Number(hasCause), RULE, 'a failure has outlasted its token');
  demand(ofKind('task-terminal').length <= terminal.length, RULE, 'an incident has outlasted its task');
  demand(suspended.length <= terminal.length, RULE, 'a suspension has outlasted its task');
  demand(status !== 'failed' || hasCause || suspended.length > 0, RULE, 'the instance stays failed');
  demand(status === 'failed' || !isBlocked(after), 'rule 6: block lifted', `a blocked instance is ${status}`);

  for (const { id, elementId, message } of ofKind('outcome-unknown')) {
    const isAbout = (key: string): boolean => message.includes(`key ${key} `);
    const wasOpen = before.incidents.some((earlier) => earlier.id === id);
    // A success that nothing can undo still needs a person.
    const isNotUndone = ({ event, detail }): boolean =>
      event === 'notUndone' && isAbout(detail.idempotencyKey);
    const isKnown = settledKeys.some(isAbout) && !after.history.some(isNotUndone);
    demand(!(wasOpen && isKnown), RULE, `the outcome of ${elementId} is known`);
  }
}
