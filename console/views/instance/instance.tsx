/** This page shows one instance, with its position, its history, its variables and the possible repairs. */
import { useState } from 'preact/hooks';
import { stuckTokens } from '../../../base/operate/positions.ts';
import type { ShownEntry } from '../../../history/shown-entries.ts';
import { path } from '../../api/client.ts';
import { useDiagram, type NameOf } from '../../api/models.ts';
import {
  BLOCKED,
  SUSPENDED,
  type Deployment,
  type InstanceDetail,
  type ProcessDiagram,
} from '../../api/responses.ts';
import { useApi, type Resource } from '../../api/use-api.ts';
import { Legend } from '../../components/charts.tsx';
import { Ends } from '../../components/ends.tsx';
import { formatInstant, shortId } from '../../components/format.ts';
import { Card, Facts, Notice, Page } from '../../components/layout.tsx';
import { Loaded } from '../../components/loaded.tsx';
import { InstanceLink, ownerOf } from '../../components/values.tsx';
import { Diagram } from '../../diagram/diagram.tsx';
import { query } from '../../shell/location.ts';
import { Attempts, useAttempts } from '../attempts.tsx';
import { Erase } from '../erase.tsx';
import { durationOf, InstanceStatus } from '../instances.tsx';
import { Decisions } from './decisions.tsx';
import { decorationOf } from './decoration.ts';
import { describeEntry } from './describe-entry.ts';
import { FailingDeliveries } from './failing-deliveries.tsx';
import { History, Stepper } from './history.tsx';
import { InterruptedCalls } from './interrupted-calls.tsx';
import { NoWorker } from './no-worker.tsx';
import { OpenWork } from './open-work.tsx';
import { Output } from './output.tsx';
import { PauseNotice } from './pause.tsx';
import { processIn, useProcesses } from './processes.ts';
import { Repairs } from './repairs.tsx';
import { Rerun } from './rerun.tsx';
import { Reveal } from './reveal.tsx';
import { ChosenStep, entryName } from './step-details.tsx';
import { Timeline } from './timeline.tsx';
import { useHistory, type LoadedHistory } from './use-history.ts';
import { Variables } from './variables.tsx';

export function InstancePage({ id }: { id: string }) {
  return (
    <Loaded of={useApi<InstanceDetail>(path`/sutra/instances/${id}`)}>
      {(instance) => <Instance instance={instance} />}
    </Loaded>
  );
}

const LEGEND = [
  { label: 'Path taken', tone: 'good' },
  { label: 'Token', tone: 'info' },
  { label: 'Failure', tone: 'bad' },
] as const;

export function useShownHistory(instance: InstanceDetail, diagram: ProcessDiagram | undefined) {
  const history = useHistory(instance);
  return { processes: useProcesses(instance, diagram, history.data?.entries ?? []), history };
}

function Instance({ instance }: { instance: InstanceDetail }) {
  const { deploymentId, processId } = instance;
  const diagram = useDiagram(deploymentId, processId);
  const { history, processes } = useShownHistory(instance, diagram.data);
  const attempts = useAttempts(instance.id);
  const [selected, select] = useState<string | null>(null);
  const { nameOf } = processes;
  const step = /^\d+$/.test(query()['step'] ?? '') ? Number(query()['step']) : null;
  return (
    <Page
      title={instance.businessKey ?? `Instance ${shortId(instance.id)}`}
      parent={[diagram.data?.name ?? processId, path`/console/processes/${deploymentId}/${processId}`]}
      badge={<InstanceStatus {...instance} />}
      actions={
        <>
          <Reveal key={instance.id} instance={instance} nameOf={nameOf} />
          <Actions instance={instance} diagram={diagram.data} selected={selected} />
        </>
      }
    >
      <Summary instance={instance} nameOf={nameOf} />
      <Path
        instance={instance}
        diagram={diagram}
        history={history}
        step={step}
        selected={selected}
        select={select}
      />
      <Timeline instance={instance} history={history} />
      <div class="columns">
        <History instance={instance} history={history} step={step} />
        <div class="stack">
          <InterruptedCalls instance={instance} nameOf={nameOf} />
          <OpenWork instance={instance} nameOf={nameOf} />
          <Output key={instance.id} instanceId={instance.id} nameOf={nameOf} />
          {history.data?.entries.some(({ event }) => event === 'decided') && (
            <Decisions instanceId={instance.id} nameOf={nameOf} />
          )}
          <Variables instance={instance} nameOf={nameOf} />
          <Attempts attempts={attempts} />
        </div>
      </div>
    </Page>
  );
}

interface PathProps {
  instance: InstanceDetail;
  diagram: Resource<ProcessDiagram>;
  history: LoadedHistory;
  step: number | null;
  selected: string | null;
  select: (elementId: string | null) => void;
}

/** Draws the instance's path, with the details of the step that was clicked below it. */
function Path({ instance, diagram, history, step, selected, select }: PathProps) {
  const entry = history.data?.entries[(step ?? 0) - 1];
  const { marks, badges } = decorationOf(instance, diagram.data, history.data?.entries ?? [], step);
  return (
    <>
      <Card
        title={diagramTitle(entry)}
        actions={
          <>
            <Legend items={LEGEND} />
            <Stepper history={history} step={step} />
          </>
        }
      >
        <Loaded of={diagram}>
          {(data) => (
            <Diagram
              diagram={data}
              marks={[...marks, [selected ?? '', 'selected']]}
              badges={badges}
              onSelect={select}
            />
          )}
        </Loaded>
      </Card>
      {selected !== null && history.data && (
        <ChosenStep
          key={selected}
          instanceId={instance.id}
          history={history.data}
          elementId={selected}
          onClose={() => select(null)}
        />
      )}
    </>
  );
}

function diagramTitle(entry: ShownEntry | undefined): string {
  if (entry === undefined) return 'Diagram';
  return [entryName(entry), describeEntry(entry).text].filter(Boolean).join(': ');
}

function Actions(props: Parameters<typeof Repairs>[0]) {
  return (
    <>
      <Erase
        noun="instance"
        url={path`/admin/instances/${props.instance.id}/erase`}
        next="/console/instances"
      />
      <Rerun instance={props.instance} />
      <Repairs {...props} />
    </>
  );
}

export function Summary({ instance, nameOf }: { instance: InstanceDetail; nameOf: NameOf }) {
  const { failure, aliases } = instance;
  const deployment = useApi<Deployment>(
    path`/sutra/deployments/${instance.deploymentId}`,
    'after-commands',
  ).data;
  const work = [...instance.openTasks, ...instance.deliveries];
  const stuck = work.find(({ state }) => state !== 'open');
  const nameAt = (elementId: string | null): string => {
    const token = stuckTokens(instance, work).find((each) => each.elementId === elementId);
    return nameOf(elementId, processIn(instance, token?.scopeId));
  };
  return (
    <>
      {instance.isCancelling && (
        <Notice tone="warn">It is cancelled, and ends when its work is undone and settled.</Notice>
      )}
      <PauseNotice {...instance} />
      {failure && (
        <Notice tone="bad">
          <strong>
            {failure.code === BLOCKED
              ? 'Blocked'
              : `${failure.code === SUSPENDED ? 'Suspended' : 'Failed'} at ${nameAt(failure.elementId)}`}
          </strong>
          <p>{failure.message}</p>
          <code>{failure.code}</code>
        </Notice>
      )}
      {!failure && stuck && (
        <Notice tone="bad">
          <strong>Stuck at {nameAt(stuck.elementId)}</strong>
          <p>{stuck.lastError}</p>
        </Notice>
      )}
      <FailingDeliveries instance={instance} nameOf={nameOf} />
      <NoWorker instance={instance} nameOf={nameOf} />
      <Card>
        <Facts
          facts={{
            Id: <code>{instance.id}</code>,
            Module: <a href={path`/console/deployments/${instance.deploymentId}`}>{ownerOf(instance)}</a>,
            Version: deployment && `${deployment.version} (${deployment.state})`,
            Started: formatInstant(instance.createdAt),
            Duration: durationOf(instance),
            'Ended at': (instance.ends?.length ?? 0) > 0 && <Ends {...instance} />,
            'Rerun of': instance.rerunOf && <InstanceLink id={instance.rerunOf} label={null} />,
            'Rerun as': instance.rerunAs && <InstanceLink id={instance.rerunAs} label={null} />,
            'Correlation keys':
              aliases.length > 0 &&
              aliases
                .slice(0, 10)
                .map(({ name, value }) => `${name} = ${value}`)
                .join(', ') + (aliases.length > 10 ? ', …' : ''),
          }}
        />
      </Card>
    </>
  );
}
