/** This page shows a team's lead where one tenant's user tasks pile up, and how many were done in time. */
import { withQuery } from '../../api/client.ts';
import type { ProcessList, TeamFigures } from '../../api/responses.ts';
import { useApi } from '../../api/use-api.ts';
import { Select } from '../../components/fields.tsx';
import { formatCount, formatInstant, formatPeriod, plural, sum } from '../../components/format.ts';
import { Empty, Notice, Page, Tabs } from '../../components/layout.tsx';
import { Loaded } from '../../components/loaded.tsx';
import { linkWith, navigate, query } from '../../shell/location.ts';
import { isUnknownAssignee, OPEN_FIGURES, shareInTime, tasksAddress, TeamTables } from './tables.tsx';

const PERIODS = [
  ['1', '24 h'],
  ['', '7 days'],
  ['30', '30 days'],
  ['90', '90 days'],
] as const;

export function Team() {
  const list = useApi<ProcessList>('/sutra/processes', 'never');
  const tenants = [...new Set(list.data?.processes.map(({ tenant }) => tenant))].toSorted();
  const { tenant = tenants[0], days } = query();
  const figures = useApi<TeamFigures>(
    tenant === undefined ? null : withQuery('/sutra/team', { tenant, days }),
  );
  return (
    <Page
      title="Team"
      summary={tenant && `The user tasks of ${tenant}`}
      actions={<Tabs name="days" label="Period" tabs={PERIODS} />}
    >
      {tenants.length > 1 && (
        <div class="row">
          <Select
            label="Tenant"
            value={tenant}
            options={tenants.map((name) => [name, name])}
            onChange={(value) => navigate(linkWith({ tenant: value }))}
          />
        </div>
      )}
      {tenant === undefined ? (
        <Loaded of={list}>{() => <Empty icon="inbox">No process is deployed.</Empty>}</Loaded>
      ) : (
        <Loaded of={figures}>
          {(data) => (
            <>
              {warningsOf(data).map((warning) => (
                <Notice tone="warn">{warning}</Notice>
              ))}
              <Totals {...data} />
              <TeamTables figures={data} processes={list.data?.processes ?? []} />
            </>
          )}
        </Loaded>
      )}
    </Page>
  );
}

function warningsOf(figures: TeamFigures): readonly string[] {
  const retention = formatPeriod(Date.parse(figures.now) - Date.parse(figures.since));
  const unknown = figures.people.filter(isUnknownAssignee);
  const names = unknown.map(({ name }) => name).join(', ');
  return [
    unknown.length > 0 &&
      `${plural(sum(unknown.map(({ open }) => open)), 'open task')} with an assignee who is not known here: ${names}. Such a task may be in nobody's inbox.`,
    figures.isPeriodCut &&
      `Completed tasks may be deleted after ${retention}, so the figures cover no more than that.`,
    figures.isOpenCut && 'Too many tasks are open to count them all. These figures are of the oldest ones.',
    figures.isCompletedCut &&
      'Too many tasks have ended to count them all. These figures are of the latest ones.',
    figures.areRowsCut &&
      'A table is too long, and shows only the rows with the most overdue and open tasks.',
  ].filter((warning) => warning !== false);
}

function Totals({ tenant, total, since, firstCompletedAt, isCompletedCut }: TeamFigures) {
  const { inTime, late, withoutDue } = total;
  const start = isCompletedCut ? (firstCompletedAt ?? since) : since;
  return (
    <>
      <div class="figures">
        {OPEN_FIGURES.map(({ name, label, filter, isBad }) => (
          <a class="card" href={tasksAddress({ tenant, ...filter })}>
            <span class="muted">{label}</span>
            <strong class={isBad && total[name] > 0 ? 'bad-text' : undefined}>
              {formatCount(total[name])}
            </strong>
          </a>
        ))}
        <a class="card" href={tasksAddress({ tenant, completed: true })}>
          <span class="muted">Done in time</span>
          <strong>{shareInTime(total)}</strong>
        </a>
      </div>
      <p class="muted">
        {plural(inTime + late + withoutDue, 'task')} done since {formatInstant(start)}: {formatCount(inTime)}{' '}
        in time, {formatCount(late)} late, and {formatCount(withoutDue)} without a due time, which the share
        leaves out.{' '}
        {firstCompletedAt !== null &&
          !isCompletedCut &&
          `The earliest on record is from ${formatInstant(firstCompletedAt)}. `}
        An ownerless task has neither an assignee nor candidates, so it is in nobody's inbox.
      </p>
    </>
  );
}
