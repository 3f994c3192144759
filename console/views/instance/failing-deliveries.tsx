/** Shows the deliveries of an instance that have failed and are still being tried. */
import { positionsIn } from '../../../base/operate/positions.ts';
import type { NameOf } from '../../api/models.ts';
import type { Delivery, HistoryEntry, InstanceDetail, ProcessDiagram } from '../../api/responses.ts';
import { useCan } from '../../api/session.ts';
import { Action } from '../../components/action.tsx';
import { formatRelative, plural } from '../../components/format.ts';
import { Notice } from '../../components/layout.tsx';
import { NO_ERROR, requeue } from '../overview/failing-work.tsx';

/** The notice names this many deliveries. "Waiting for" lists all of them. */
const MAX_NAMED = 3;

function failingOf({ deliveries }: InstanceDetail): readonly Delivery[] {
  return deliveries.filter(({ failingSince }) => failingSince !== null);
}

export function FailingDeliveries({ instance, nameOf }: { instance: InstanceDetail; nameOf: NameOf }) {
  const failing = failingOf(instance);
  if (failing.length === 0) return null;
  return (
    <Notice tone="warn">
      <strong>
        {failing.length === 1 ? 'A delivery is failing' : `${failing.length} deliveries are failing`}
      </strong>
      {failing.slice(0, MAX_NAMED).map((delivery) => (
        <p key={delivery.id}>
          {nameOf(delivery.elementId, delivery.processId)} on <code>{delivery.channel}</code>,{' '}
          {plural(delivery.attempts, 'attempt')}, first failure {formatRelative(delivery.failingSince ?? '')}:{' '}
          {delivery.lastError ?? NO_ERROR}
        </p>
      ))}
    </Notice>
  );
}

export function TryNow({ delivery }: { delivery: Delivery }) {
  if (!useCan('operate') || delivery.failingSince === null) return null;
  const run = () => requeue(delivery.id).then((held) => `The delivery is due now.${held}`);
  return (
    <Action label="Try now" title={`Try the delivery to ${delivery.channel} now`} run={run}>
      <p>
        Its next attempt, which is due {formatRelative(delivery.visibleAt)}, is made now under the same
        idempotency key. That attempt counts like any other.
      </p>
    </Action>
  );
}

/** Returns the elements of the instance's own process that have a failing delivery. One of a called process counts at its call. */
export function failingElementIds(
  instance: InstanceDetail,
  diagram: ProcessDiagram | undefined,
  entries: readonly HistoryEntry[],
): ReadonlySet<string> {
  const positionOf = positionsIn(instance);
  const callIds = new Set(
    diagram?.elements.filter(({ kind }) => kind === 'callActivity').map(({ id }) => id),
  );
  const ownElementId = ({ idempotencyKey, processId, elementId }: Delivery): string | null | undefined => {
    const wait = instance.waits.find(
      (each) => each.kind === 'call' && each.idempotencyKey === idempotencyKey,
    );
    const token = instance.tokens.find(({ id }) => id === wait?.tokenId);
    if (token !== undefined) return positionOf(token)[0]?.elementId;
    if (processId === instance.processId) return elementId;
    // No token waits for a send, and its process may have ended. The history says which call was entered before it.
    const sentAt = entries.findLastIndex(
      ({ event, detail }) => event === 'sent' && detail['idempotencyKey'] === idempotencyKey,
    );
    return entries.findLast(
      (each, at) =>
        at < sentAt &&
        each.event === 'entered' &&
        each.calledProcessId === undefined &&
        callIds.has(each.elementId ?? ''),
    )?.elementId;
  };
  return new Set(failingOf(instance).flatMap((delivery) => ownElementId(delivery) ?? []));
}
