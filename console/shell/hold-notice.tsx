/** Says on every page that the engine is held, and what it will do as soon as the hold ends. */
import type { Hold } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { useApi } from '../api/use-api.ts';
import { Notice } from '../components/layout.tsx';
import { Table } from '../components/table.tsx';
import { InstanceLink, Time } from '../components/values.tsx';
import { OwnerLink } from '../views/task.tsx';

/** The engine counts no further. */
const MAX_COUNT = 10_000;

const KINDS = [
  ['timers', 'timer', 'timers'],
  ['timerStarts', 'timer start', 'timer starts'],
  ['schedules', 'schedule', 'schedules'],
  ['deliveries', 'outgoing message', 'outgoing messages'],
  ['expiredLocks', 'task whose lock has expired', 'tasks whose locks have expired'],
  ['sentBySql', 'message or job sent by SQL', 'messages or jobs sent by SQL'],
  ['operations', 'unfinished operation', 'unfinished operations'],
] as const;

export function HoldNotice() {
  const { data } = useApi<Hold>(useCan('read') ? '/sutra/hold' : null);
  if (data?.isHeld === false) return null;
  const { overdue, timers = [], repeats } = data ?? {};
  return (
    <Notice tone="warn">
      <strong>The engine is held</strong>
      <p>
        It takes your commands, but does nothing by itself and refuses senders and workers. To end the hold,
        start it without <code>--hold</code>.
      </p>
      {overdue && (
        <p>
          {describeOverdue(overdue)} Signals, the expiry of buffered messages and retention wait too, and are
          not counted.
        </p>
      )}
      {overdue && timers.length > 0 && (
        // The key closes the list when a link has opened its instance.
        <details key={location.pathname}>
          <summary>
            {overdue.timers > timers.length ? `The ${timers.length} oldest overdue timers` : 'Overdue timers'}
          </summary>
          <Table
            rows={timers}
            empty={null}
            columns={[
              ['Instance', ({ instanceId }) => <InstanceLink id={instanceId} />],
              ['Process', ({ processId }) => processId],
              ['Element', ({ elementId }) => elementId],
              ['Due', ({ dueAt }) => <Time at={dueAt} />],
            ]}
          />
        </details>
      )}
      {repeats && <Repeats repeats={repeats} />}
    </Notice>
  );
}

function Repeats({ repeats: { count, items } }: { repeats: NonNullable<Hold['repeats']> }) {
  return (
    <>
      <p>
        The engine cannot know what was done after a backup, and will do it again: also with{' '}
        <code>effect: once</code>, after a key has expired, and in steps that instances have yet to reach.
      </p>
      {count > 0 && (
        <details key={location.pathname}>
          <summary>Waiting work to look up at its receiver ({count.toLocaleString()})</summary>
          <Table
            rows={items}
            empty={null}
            columns={[
              ['Instance', (item) => <OwnerLink {...item} />],
              ['Work', ({ kind, id, channel }) => `${kind} ${id} on ${channel}`],
              ['Idempotency key', ({ idempotencyKey }) => idempotencyKey],
              ['Key expires', ({ keyExpiresAt: at }) => (at === null ? 'effect: once' : <Time at={at} />)],
            ]}
          />
        </details>
      )}
    </>
  );
}

function describeOverdue(overdue: NonNullable<Hold['overdue']>): string {
  const parts = KINDS.filter(([kind]) => overdue[kind] > 0).map(([kind, one, several]) => {
    const count = overdue[kind];
    return `${count >= MAX_COUNT ? 'at least ' : ''}${count.toLocaleString()} ${count === 1 ? one : several}`;
  });
  if (parts.length === 0) return 'No timer, schedule, delivery, lock or operation is overdue.';
  return `This is overdue, and will be carried out as soon as the hold ends: ${parts.join(', ')}.`;
}
