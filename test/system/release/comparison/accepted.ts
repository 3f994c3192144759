/**
 * Lists the ways in which today's build may differ from the last release. The runs may go separate ways after a
 * difference, so after a line that matches only their secrets are compared. Keep each `matches` narrow. No line can accept
 * that a build shows more of a secret (`leaks.ts`).
 */
import { isDeepStrictEqual } from 'node:util';
import { changesBetween } from './changes.ts';
import { onlyHides } from './leaks.ts';
import { CARD, ORDER } from './sagas.ts';

export const acceptedDifferences = {
  '0.6.0': [
    {
      reason:
        'An order is shown although it has the year of a sensitive card in it. Release 0.6.0 withheld it.',
      matches: ({ aspects, older, newer }) =>
        aspects.every((aspect) => ['ends', 'userTasks', 'views'].includes(aspect)) &&
        older.ends.variables?.order?.id?.withheld === 'card' &&
        isDeepStrictEqual(newer.ends.variables.order, ORDER) &&
        !JSON.stringify([newer.ends, newer.userTasks, newer.views]).includes(CARD.number),
    },
    {
      reason:
        'A call whose `throws` fails keeps its answer, and its undo steps are owed. Release 0.6.0 lost them when it left the call.',
      matches: ({ actions, older, newer }) =>
        unjudgedCallIds(actions).some((id) => owedCountOf(newer, id) > owedCountOf(older, id)),
    },
    { reason: 'The history has the warnings of a migration.', matches: hasOnlyMoreWarnings },
    {
      reason:
        'A retry that fails for another cause gets a new incident. Release 0.6.0 went on naming the old cause.',
      matches: ({ actions, aspects, older, newer }) =>
        actions.at(-1)?.[0] === 'repair' &&
        aspects.every((aspect) => ['incidents', 'views'].includes(aspect)) &&
        !namesFailure(older.views) &&
        namesFailure(newer.views),
    },
  ],
  '0.7.0': [{ reason: 'The history has more warnings of a migration.', matches: hasOnlyMoreWarnings }],
};

function hasOnlyMoreWarnings({ subject: { secrets }, aspects, changes, older, newer }): boolean {
  if (aspects.join() !== 'records' || !changes.every(({ path }) => path.startsWith('records.history.')))
    return false;
  const isWarning = ({ event }) => event === 'migrationWarning';
  const known = older.records.history.filter(isWarning).map(({ detail }) => detail.message);
  const rest = newer.records.history.filter(
    (entry) => !isWarning(entry) || known.includes(entry.detail.message),
  );
  // The added entries shift the later ones, so the comparison could not tell that those only hide more.
  return changesBetween(older.records.history, rest, 'records.history').every(
    (change) => secrets !== undefined && onlyHides(change, secrets),
  );
}

const namesFailure = ({ incidents, instance }): boolean =>
  incidents.some(({ message }) => message === instance.failure?.message);

/** Lists the calls whose answers have lacked the field that a story's conditions read. */
function unjudgedCallIds(actions): string[] {
  return actions.flatMap(([verb, channel, , report]) =>
    verb === 'report' && report.result && 'risk' in report.result && report.result.risk === undefined
      ? channel
      : [],
  );
}

/** Counts the signs that a call is to be undone: a late success, an incident, or a task of its undo step. */
function owedCountOf({ views: { instance } }, id: string): number {
  const { interruptedCalls = [], openTasks } = instance;
  return (
    interruptedCalls.filter(({ channel }) => channel === id).length +
    openTasks.filter(({ channel }) => channel === `undo-${id}`).length
  );
}
