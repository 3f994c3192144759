/** The figures of one tenant's user tasks, with the period that they cover. */
import type { Scope } from '../../../engine/ports/scope.ts';
import { readClock } from '../../../engine/store/queries/statistics.ts';
import { countTeamTasks, type TaskCounts, type TeamRow } from '../../../engine/store/team-counts.ts';
import { knownPeople } from '../identity/known-people.ts';
import type { Services } from '../services.ts';

const DAY_MS = 86_400_000;

const NONE: TaskCounts = {
  open: 0,
  overdue: 0,
  unassigned: 0,
  ownerless: 0,
  inTime: 0,
  late: 0,
  withoutDue: 0,
};

export async function teamFiguresOf(
  { database, identity, settings }: Services,
  scope: Scope,
  { tenant, days }: { readonly tenant: string; readonly days: number },
): Promise<object> {
  const now = await readClock(database);
  // Of the tasks before the retention, only those of long-lived instances are left, and they would distort the share.
  const periodMs = Math.min(days * DAY_MS, settings.instance.retentionMs ?? Infinity);
  const since = new Date(now.getTime() - periodMs);
  const { rows, ...extent } = await countTeamTasks(database, { scope, tenant, since });
  // Without authentication anybody may come, so no name is unknown.
  const known = identity.authenticator.isRequired
    ? new Set(await knownPeople({ database, identity }, tenant))
    : null;
  const rowsOf = (kind: TeamRow['kind']) => rows.filter((row) => row.kind === kind);
  return {
    tenant,
    now,
    since,
    isPeriodCut: periodMs < days * DAY_MS,
    ...extent,
    total: rowsOf('total')[0]?.counts ?? NONE,
    processes: rowsOf('process').map(({ module, name, counts }) => ({ module, processId: name, ...counts })),
    groups: rowsOf('group').map(({ name, counts }) => ({ name, ...counts })),
    people: rowsOf('person').map(({ name, counts }) => ({
      name,
      isKnown: known?.has(name) ?? null,
      ...counts,
    })),
  };
}
