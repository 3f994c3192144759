/** Lists the instances at the selected element of a process: its own, those that have called it, or those that have ended there. */
import { path } from '../../api/client.ts';
import { labelsOf } from '../../api/models.ts';
import type { ElementStatistics, ProcessDiagram } from '../../api/responses.ts';
import { Card, Notice, Tabs } from '../../components/layout.tsx';
import { useTicks } from '../../components/ticks.tsx';
import { query } from '../../shell/location.ts';
import { InstanceTable, stateFilter, STATUSES } from '../instances.tsx';
import { ChangeAll } from '../start-operation.tsx';

interface Shown {
  deploymentId: string;
  processId: string;
  diagram: ProcessDiagram;
  statistics: ElementStatistics | undefined;
}

const LISTS = { ended: 'Ended here', callers: 'In a call', own: 'Started directly' } as const;

/** Returns the lists that the selection has. An end has its ended instances, and a called process has its callers. */
function listsOf({ diagram, statistics }: Shown, elementId: string | undefined): (keyof typeof LISTS)[] {
  const hasWork = (elements: ElementStatistics['elements'] = []): boolean =>
    elements.some((each) => (elementId ?? each.elementId) === each.elementId);
  const isEnd = elementId !== undefined && diagram.ends.includes(elementId);
  const hasEnded = statistics?.ended?.ends.some((end) => end.elementId === elementId && end.instances > 0);
  const [hasCallers, hasOwn] = [hasWork(statistics?.callers?.elements), hasWork(statistics?.elements)];
  const lists: (keyof typeof LISTS)[] = [];
  if (isEnd && (hasEnded === true || !(hasCallers || hasOwn))) lists.push('ended');
  // If the count was cut, the list may find callers that it has not reached.
  if (hasCallers || (!isEnd && statistics?.callers?.isCut === true)) lists.push('callers');
  if (hasOwn || elementId === undefined || lists.length === 0) lists.push('own');
  return lists;
}

export function InstancesAt(shown: Shown) {
  const { deploymentId, processId, diagram } = shown;
  const { elementId, status, list: chosen } = query();
  const lists = listsOf(shown, elementId);
  const list = lists.find((each) => each === chosen) ?? lists[0];
  const filter = { deploymentId, processId, elementId, ...stateFilter(status) };
  const ticks = useTicks(filter);
  const place = `${list === 'ended' ? 'that ended ' : ''}at ${labelsOf(diagram)(elementId ?? null)}`;
  const labelOf = (each: keyof typeof LISTS) =>
    each === 'own' && lists[0] === 'ended' ? 'Still here' : LISTS[each];
  return (
    <Card
      title={elementId === undefined ? 'Instances' : `Instances ${place}`}
      actions={
        <>
          {lists.length > 1 && (
            <Tabs
              name="list"
              label="Instances"
              tabs={lists.map((each, at) => [at === 0 ? '' : each, labelOf(each)])}
            />
          )}
          {list === 'own' && <Tabs name="status" label="State" tabs={STATUSES} />}
          {list === 'own' && <ChangeAll filter={ticks.filter} deploymentId={deploymentId} />}
        </>
      }
    >
      {list === 'own' && <InstanceTable filter={filter} ticks={ticks} />}
      {list === 'ended' && (
        <InstanceTable filter={{ deploymentId, ends: `${processId}/${elementId ?? ''}` }} />
      )}
      {list === 'callers' && (
        <InstanceTable
          filter={{ elementId }}
          callersUrl={path`/sutra/deployments/${deploymentId}/processes/${processId}/callers`}
        />
      )}
    </Card>
  );
}

/** Explains why the selected end lists fewer instances than have passed it. */
export function UncountedEnd({ diagram, statistics }: Pick<Shown, 'diagram' | 'statistics'>) {
  const { elementId } = query();
  const element = diagram.elements.find(({ id, kind }) => id === elementId && kind === 'endEvent');
  if (element === undefined) return null;
  if (!diagram.ends.includes(element.id))
    return <Notice>Instances only pass this end on their way to another, so it is not counted.</Notice>;
  const end = statistics?.ended?.ends.find((each) => each.elementId === elementId);
  if (!statistics?.callers || end?.countsCallers !== false) return null;
  return <Notice>Calls of this process are not counted at this end, because it has no name.</Notice>;
}
