/**
 * Retries the incidents of one cause: failed instances by an operation in the engine, and others each by its own request.
 * The dialog belongs to the shell, because a cause's row disappears when its last incident does.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import { get, path, post, refresh, withQuery } from '../api/client.ts';
import {
  BLOCKED,
  SUSPENDED,
  type CommandResult,
  type Incident,
  type IncidentGroup,
  type Page,
} from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { asError } from '../api/use-api.ts';
import { Dialog } from '../components/action.tsx';
import { formatCount, plural } from '../components/format.ts';
import { Notice } from '../components/layout.tsx';
import { OperationForm } from './start-operation.tsx';

/** One use of the dialog retries at most this many incidents. */
const MAX_INCIDENTS = 10_000;
const CONCURRENCY = 4;

type OtherKind = Exclude<Incident['kind'], 'instance-failed' | 'outcome-unknown'>;
type OtherGroup = IncidentGroup & { kind: OtherKind };

const RETRIES: Readonly<Record<OtherKind, readonly [effect: string, urlOf: (incident: Incident) => string]>> =
  {
    'task-terminal': [
      'Each task gets new attempts, and workers run it again. If an earlier attempt had its effect, that may happen twice, so the engine leaves out such a task with effect: once.',
      ({ subjectId }) => path`/admin/external-tasks/${subjectId ?? ''}/retries?keepDoubt=true`,
    ],
    'delivery-poisoned': [
      'Each delivery is sent again, with the same idempotency key. The engine leaves out one with effect: once that may have had its effect.',
      ({ subjectId }) => path`/admin/deliveries/${subjectId ?? ''}/requeue?keepDoubt=true`,
    ],
    'dead-letter': [
      'Each dead letter is processed as if it had just arrived.',
      ({ subjectId }) => path`/admin/dead-letters/${subjectId ?? ''}/replay`,
    ],
  };

/** A bulk retry ends no incident with these codes. For any other, the engine decides which work it may repeat. */
const ONE_BY_ONE = new Set(['SUTRA.OUTBOX.KEY_EXPIRED', 'SUTRA.OUTBOX.ADDRESS_CHANGED', SUSPENDED, BLOCKED]);

interface Progress {
  total: number;
  retried: number;
  failed: number;
  lastError: string | null;
  isOver: boolean;
}

export function RetryAll({ group }: { group: IncidentGroup }) {
  if (!useCan('operate')) return null;
  if (group.kind === 'outcome-unknown' || ONE_BY_ONE.has(group.code))
    return <small class="muted">Decide one by one</small>;
  return (
    <button type="button" onClick={() => dispatchEvent(new CustomEvent('retry-all', { detail: group }))}>
      Retry all
    </button>
  );
}

export function RetryAllDialog() {
  const [group, setGroup] = useState<IncidentGroup>();
  useEffect(
    () => addEventListener('retry-all', (event) => setGroup((event as CustomEvent<IncidentGroup>).detail)),
    [],
  );
  if (group === undefined) return null;
  const close = (): void => setGroup(undefined);
  const { kind, processId, code, elementId } = group;
  if (kind === 'outcome-unknown') return null;
  if (kind !== 'instance-failed') return <Retrying group={{ ...group, kind }} onClose={close} />;
  return (
    <Dialog title="Retry all instances with this cause" onClose={close}>
      <OperationForm
        action="retry"
        filter={{ processId, failureCode: code, failureElement: elementId }}
        onClose={close}
      />
    </Dialog>
  );
}

function Retrying({ group, onClose }: { group: OtherGroup; onClose: () => void }) {
  const [progress, setProgress] = useState<Progress>();
  const stopping = useRef(new AbortController());
  useEffect(() => () => stopping.current.abort(), []);
  const isRunning = progress?.isOver === false;
  return (
    <Dialog title={`Retry ${plural(Math.min(group.count, MAX_INCIDENTS), 'incident')}`} onClose={onClose}>
      <div class="stack">
        <p>
          <code>{group.code}</code>
          {group.elementId !== null && (
            <>
              {' '}
              at <code>{group.elementId}</code>
            </>
          )}
        </p>
        <p>{RETRIES[group.kind][0]} Remove the cause first, and keep this dialog open until the end.</p>
        {progress && (
          <>
            <progress aria-label="Progress" max={progress.total} value={progress.retried + progress.failed} />
            <p role="status">
              {progress.isOver && 'Finished. '}
              {formatCount(progress.retried)} of {formatCount(progress.total)} retried,{' '}
              {formatCount(progress.failed)} failed again.
            </p>
            {progress.lastError !== null && <Notice tone="warn">{progress.lastError}</Notice>}
          </>
        )}
        <div class="row end">
          <button type="button" onClick={isRunning ? () => stopping.current.abort() : onClose}>
            {isRunning ? 'Stop' : 'Close'}
          </button>
          {!progress && (
            <button
              type="button"
              class="primary"
              onClick={() => void retryAll(group, setProgress, stopping.current.signal)}
            >
              Retry
            </button>
          )}
        </div>
      </div>
    </Dialog>
  );
}

async function retryAll(
  group: OtherGroup,
  report: (progress: Progress) => void,
  signal: AbortSignal,
): Promise<void> {
  const progress: Progress = { total: group.count, retried: 0, failed: 0, lastError: null, isOver: false };
  report({ ...progress });
  const note = (thrown: unknown): null => {
    progress.lastError = asError(thrown).message;
    return null;
  };
  const incidents = (await incidentsOf(group).catch(note)) ?? [];
  progress.total = incidents.length;
  const pending = incidents.values();
  const work = async (): Promise<void> => {
    for (const incident of pending) {
      if (signal.aborted) return;
      const result = await post<CommandResult>(RETRIES[group.kind][1](incident)).catch(note);
      progress[result === null || result.status === 'failed' ? 'failed' : 'retried'] += 1;
      report({ ...progress });
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
  report({ ...progress, isOver: true });
  refresh();
}

/** Reads a group's incidents before any is retried, up to the confirmed count, so that one that recurs is not retried twice. */
async function incidentsOf({ count, ...cause }: IncidentGroup): Promise<Incident[]> {
  const wanted = Math.min(count, MAX_INCIDENTS);
  const found: Incident[] = [];
  let cursor: string | null = null;
  do {
    const page: Page<'incidents', Incident> = await get(
      withQuery('/sutra/incidents', { ...cause, cursor, limit: 200 }),
    );
    // The API cannot filter for a missing process or element.
    found.push(
      ...page.incidents.filter(
        (each) => each.processId === cause.processId && each.elementId === cause.elementId,
      ),
    );
    cursor = page.nextCursor;
  } while (cursor !== null && found.length < wanted);
  return found.slice(0, wanted);
}
