/** Lists the tasks, deliveries, timers, messages and people that an instance is waiting for. */
import { holdWords } from '../../../base/operate/hold-words.ts';
import { path, post, withQuery } from '../../api/client.ts';
import type { NameOf } from '../../api/models.ts';
import type { Delivery, InstanceDetail, Wait } from '../../api/responses.ts';
import { useCan } from '../../api/session.ts';
import { Action } from '../../components/action.tsx';
import { Field, type FormValues } from '../../components/fields.tsx';
import { formatRelative, plural } from '../../components/format.ts';
import { Card } from '../../components/layout.tsx';
import { Status, TwoLines } from '../../components/values.tsx';
import { TaskActions, TaskState } from '../task.tsx';
import { TryNow } from './failing-deliveries.tsx';
import { ResolveWaiting } from './interrupted-calls.tsx';
import { processIn } from './processes.ts';

const TIMERS: Readonly<Record<string, string>> = { 'call-timeout': 'Timeout', 'call-retry': 'Next attempt' };

function describeWait(wait: Wait): string {
  if (wait.kind === 'timer') return `${TIMERS[wait.purpose] ?? 'Timer'} ${formatRelative(wait.dueAt)}`;
  if (wait.kind === 'message') return `A message on ${wait.channel}`;
  if (wait.kind === 'call') return describeCall(wait);
  if (wait.kind === 'hold') return `Waits for ${holdWords(wait.callNumbers, wait.before)}`;
  if (wait.kind === 'signal') return `The signal ${wait.name}`;
  return wait.kind === 'user-task' ? 'A person' : wait.kind === 'condition' ? 'A condition' : 'A command';
}

function describeCall(wait: Extract<Wait, { kind: 'call' }>): string {
  const { channel, requestChannel, acceptedWith, incident, isOverdue, idempotencyKey } = wait;
  if (incident === 'unanswered')
    return `Outcome unknown. Look up the idempotency key ${idempotencyKey} at its target.`;
  if (isOverdue) return `The end of the attempt on ${requestChannel}, which has timed out`;
  if (acceptedWith === undefined) return `A response on ${channel}`;
  const where = channel === requestChannel ? ', which no channel can bring' : ` on ${channel}`;
  return `A later response${where}. ${requestChannel} answered ${acceptedWith}.`;
}

export function OpenWork({ instance, nameOf }: { instance: InstanceDetail; nameOf: NameOf }) {
  const { openTasks, deliveries, parts } = instance;
  const waits = instance.waits.filter(
    (wait) =>
      wait.kind !== 'call' ||
      wait.isOverdue === true ||
      !openTasks.some((task) => task.elementId === wait.elementId),
  );
  if (openTasks.length + deliveries.length + waits.length === 0) return null;
  return (
    <Card title="Waiting for">
      <ul class="items">
        {openTasks.map((task) => (
          <li key={task.id}>
            <div>
              <TwoLines below={`Task on ${task.channel}, ${plural(task.attempts, 'attempt')}`}>
                <strong>{nameOf(task.elementId, task.processId)}</strong>
              </TwoLines>
            </div>
            <div>
              <TaskState task={task} />
            </div>
            <TaskActions task={task} />
          </li>
        ))}
        {deliveries.map((delivery) => (
          <DeliveryItem
            key={delivery.id}
            delivery={delivery}
            name={nameOf(delivery.elementId, delivery.processId)}
          />
        ))}
        {waits.map((wait) => (
          <WaitItem key={wait.id} instance={instance} wait={wait} nameOf={nameOf} />
        ))}
        {parts.open > parts.listed && (
          <li class="muted">And {plural(parts.open - parts.listed, 'more parallel iteration')}.</li>
        )}
      </ul>
    </Card>
  );
}

function WaitItem({ instance, wait, nameOf }: { instance: InstanceDetail; wait: Wait; nameOf: NameOf }) {
  const scopeId = wait.scopeId ?? instance.tokens.find(({ id }) => id === wait.tokenId)?.scopeId;
  const name = nameOf(wait.elementId, processIn(instance, scopeId));
  return (
    <li>
      <div>
        <TwoLines below={describeWait(wait)}>
          <strong>{name}</strong>
        </TwoLines>
      </div>
      {wait.kind === 'timer' && instance.status === 'running' && (
        <FireTimer instanceId={instance.id} wait={wait} name={name} />
      )}
      {wait.kind === 'timer' && wait.purpose === 'event' && (
        <MoveTimer instanceId={instance.id} wait={wait} name={name} />
      )}
      {wait.kind === 'call' && wait.incident === 'unanswered' && (
        <ResolveWaiting instanceId={instance.id} number={wait.id} />
      )}
      {wait.kind === 'user-task' && (
        <a href={withQuery('/console/tasks', { instanceId: instance.id })}>Show the task</a>
      )}
    </li>
  );
}

function FireTimer({ instanceId, wait, name }: { instanceId: string; wait: Wait; name: string }) {
  if (!useCan('instances:write')) return null;
  const fire = () =>
    post(path`/sutra/instances/${instanceId}/timers/${String(wait.id)}/fire`).then(
      () => 'The timer has fired.',
    );
  return (
    <Action label="Fire now" title={`Fire the timer of ${name} now`} run={fire}>
      <p>The instance goes on as if the time had come. This cannot be undone.</p>
    </Action>
  );
}

function MoveTimer({ instanceId, wait, name }: { instanceId: string; wait: Wait; name: string }) {
  if (!useCan('instances:write')) return null;
  const move = ({ at = '' }: FormValues) =>
    post(path`/sutra/instances/${instanceId}/timers/${String(wait.id)}/set`, { at: new Date(at) }).then(
      () => 'The timer was moved.',
    );
  return (
    <Action label="Change time" title={`Change the time of ${name}`} run={move}>
      <Field label="Due at" name="at" type="datetime-local" isRequired hint="In your own time zone." />
      <p>A computed date keeps this time until a variable that it reads changes.</p>
    </Action>
  );
}

function DeliveryItem({ delivery, name }: { delivery: Delivery; name: string }) {
  const { heldBy } = delivery;
  const canRequeue = useCan('operate') && delivery.state === 'poisoned';
  const requeue = () =>
    post<{ warnings?: string[] }>(path`/admin/deliveries/${delivery.id}/requeue`).then(({ warnings }) =>
      warnings ? `Warning: ${warnings.join('. ')}.` : 'The delivery is on its way again.',
    );
  return (
    <li>
      <div>
        <TwoLines below={`Delivery to ${delivery.channel}, ${plural(delivery.attempts, 'attempt')}`}>
          <strong>{name}</strong>
        </TwoLines>
      </div>
      <div>
        <TwoLines
          below={
            heldBy ? `Waits for the service ${heldBy.service}. ${heldBy.explanation}` : delivery.lastError
          }
        >
          <Status value={delivery.failingSince === null ? delivery.state : 'failing'} />
        </TwoLines>
      </div>
      <TryNow delivery={delivery} />
      {canRequeue && (
        <Action label="Retry delivery" title={`Send the delivery to ${delivery.channel} again`} run={requeue}>
          <p>It is sent at once, with the same idempotency key.</p>
          {delivery.doubtSince !== null &&
            (delivery.effect === 'once' || delivery.isKeyExpired || delivery.isAddressChanged) && (
              <p>
                <strong>
                  An earlier attempt may have had its effect, and the service may do the work again.
                </strong>{' '}
                Look the request up there first. If the work is done, run{' '}
                <code>sutra delivery resolve {delivery.id}</code> instead.
              </p>
            )}
        </Action>
      )}
    </li>
  );
}
