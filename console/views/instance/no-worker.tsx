/** Says which of an instance's tasks wait on a channel that no worker serves. */
import { withQuery } from '../../api/client.ts';
import type { NameOf } from '../../api/models.ts';
import type { Backlog, InstanceDetail } from '../../api/responses.ts';
import { useApi } from '../../api/use-api.ts';
import { Notice } from '../../components/layout.tsx';
import { phaseOf } from '../task.tsx';

export function NoWorker({ instance, nameOf }: { instance: InstanceDetail; nameOf: NameOf }) {
  const ready = instance.openTasks.filter((task) => phaseOf(task)[0] === 'ready');
  const url = ready.length === 0 ? null : withQuery('/sutra/backlog', { tenant: instance.tenant });
  const tasks = (useApi<Backlog>(url).data?.queues ?? [])
    .filter(({ unserved }) => unserved !== null)
    .flatMap(
      (queue) =>
        ready.find(({ module, channel }) => module === queue.module && channel === queue.channel) ?? [],
    );
  if (tasks.length === 0) return null;
  return (
    <Notice tone="warn">
      <strong>No worker</strong>
      {tasks.map(({ elementId, processId, channel }) => (
        <p>
          {nameOf(elementId, processId)} waits on the channel <code>{channel}</code>, which none of the{' '}
          <a href="/console/workers">workers</a> serves.
        </p>
      ))}
    </Notice>
  );
}
