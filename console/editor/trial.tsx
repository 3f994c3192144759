/** Starts an instance of the saved model and follows it. It consists of the parts of the console's other pages. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { ModelCheck, SaveOutcome } from '../../base/operate/editor.ts';
import { get, path, withQuery } from '../api/client.ts';
import { callEditor, listPackages } from '../api/editor.ts';
import { useDiagram } from '../api/models.ts';
import type {
  Finding,
  InstanceDetail,
  Process,
  ProcessList,
  UserTask,
  UserTaskDetail,
} from '../api/responses.ts';
import { useApi, useLoad } from '../api/use-api.ts';
import { Select } from '../components/fields.tsx';
import { Card, Notice } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { RunningWarnings } from '../components/running-warnings.tsx';
import { Diagram } from '../diagram/diagram.tsx';
import { decorationOf } from '../views/instance/decoration.ts';
import { Summary, useShownHistory } from '../views/instance/instance.tsx';
import { OpenWork } from '../views/instance/open-work.tsx';
import { Repairs } from '../views/instance/repairs.tsx';
import { Variables } from '../views/instance/variables.tsx';
import { InstanceStatus } from '../views/instances.tsx';
import { MessageForm, StartForm, type Samples } from '../views/start.tsx';
import { TaskCard } from '../views/tasks/user-task.tsx';
import type { FileAddress } from './file-session.ts';
import type { Session } from './session.ts';

const POLL_MS = 150;
const MAX_POLLS = 400;

/** A message that the author has typed is offered again in the next trial, by package and channel. */
const typedMessages = new Map<string, string>();

export function Trial({ session: { address }, revision }: { session: Session; revision: string }) {
  const [started, setStarted] = useState<{ id: string; process: Process } | null>(null);
  const loading = useLoad(revision, () => loadDeployed(address), 'never');
  // The form stays while a later save is being deployed, because a message may be on its way.
  const loaded = useRef(loading);
  if ((loading.data ?? loading.error) !== undefined) loaded.current = loading;
  const deployed = loaded.current;
  const samples: Samples = {
    get: (channel) =>
      typedMessages.get(`${address.package} ${channel}`) ??
      deployed.data?.channels.find(({ name }) => name === channel)?.sample,
    set: (channel, body) => typedMessages.set(`${address.package} ${channel}`, body),
  };
  const instance = useApi<InstanceDetail>(started && path`/sutra/instances/${started.id}`);
  if (started !== null)
    return (
      <Loaded of={instance}>
        {(data) => (
          <Run
            instance={data}
            process={started.process}
            samples={samples}
            onRestart={() => setStarted(null)}
          />
        )}
      </Loaded>
    );
  return (
    <Loaded of={deployed}>
      {({ processes }) => (
        <Begin
          processes={processes}
          samples={samples}
          onStarted={(id, process) => setStarted({ id, process })}
        />
      )}
    </Loaded>
  );
}

/** Waits until `sutra dev` has deployed the files on disk, so that a trial never runs an earlier version. */
async function loadDeployed(
  address: FileAddress,
): Promise<{ processes: readonly Process[]; channels: ModelCheck['channels'] }> {
  const { deploymentId, errors } = await outcomeOf(address.package);
  if (deploymentId === null)
    throw new Error(`The package is not deployed, because it has an error: ${errors[0] ?? ''}`);
  const check = await callEditor<ModelCheck>('check', { ...address, edit: null, elementId: '' });
  const ids = check.processes.filter(({ isInFile }) => isInFile).map(({ id }) => id);
  const { processes } = await get<ProcessList>('/sutra/processes');
  return {
    channels: check.channels,
    processes: processes.filter((each) => each.deploymentId === deploymentId && ids.includes(each.id)),
  };
}

async function outcomeOf(packageName: string): Promise<SaveOutcome> {
  for (let count = 0; count < MAX_POLLS; count++) {
    const outcome = (await listPackages()).find(({ name }) => name === packageName)?.outcome;
    if (outcome) return outcome;
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  throw new Error('The package has not been deployed. See what sutra dev prints.');
}

function Begin(props: {
  processes: readonly Process[];
  samples: Samples;
  onStarted: (id: string, process: Process) => void;
}) {
  const { processes, samples } = props;
  const [chosenId, choose] = useState('');
  const process = processes.find(({ id }) => id === chosenId) ?? processes[0];
  const diagram = useDiagram(process?.deploymentId, process?.id);
  const report = useApi<{ findings: readonly Finding[] }>(
    process === undefined ? null : path`/sutra/deployments/${process.deploymentId}/findings`,
    'never',
  );
  const { onSubmit, onStarted } = useNewInstance(process, props.onStarted);
  if (process === undefined) return <Notice tone="warn">This file has no process that can run.</Notice>;
  const hasMessage = process.startChannels.length > 0;
  return (
    <div class="trial">
      <Card>
        <Loaded of={diagram}>
          {(data) => <Diagram diagram={data} marks={[]} badges={[]} onSelect={() => {}} />}
        </Loaded>
      </Card>
      <div class="stack" key={process.id} onSubmitCapture={onSubmit}>
        <RunningWarnings findings={report.data?.findings ?? []} />
        {processes.length > 1 && (
          <Select
            label="Process"
            value={process.id}
            options={processes.map(({ id, name }) => [id, name ?? id])}
            onChange={choose}
          />
        )}
        {hasMessage && (
          <MessageForm
            process={process}
            only={process.startChannels}
            samples={samples}
            onStarted={onStarted}
          />
        )}
        {process.startsById && <StartForm process={process} onStarted={onStarted} />}
        {!hasMessage && !process.startsById && (
          <Notice>
            <p>
              No message starts this process. Run a timer start from{' '}
              <a href="/console/schedules">Schedules</a>.
            </p>
          </Notice>
        )}
      </div>
    </div>
  );
}

/**
 * A channel may hold its answer until the instance ends, or answer with a reply that has no id. So after a submit, the list of
 * instances is watched too, and whichever names the instance first counts.
 */
function useNewInstance(
  process: Process | undefined,
  follow: (id: string, process: Process) => void,
): { onSubmit: () => void; onStarted: (id: string) => void } {
  const [sentAt, setSentAt] = useState<number | null>(null);
  const isFound = useRef(false);
  const url = withQuery('/sutra/instances', {
    deploymentId: process?.deploymentId,
    processId: process?.id,
    limit: 1,
  });
  const newest = useApi<{ instances: readonly { id: string; createdAt: string }[] }>(
    sentAt === null ? null : url,
  ).data?.instances[0];
  const onStarted = (id: string): void => {
    if (process !== undefined && !isFound.current) follow(id, process);
    isFound.current = true;
  };
  useEffect(() => {
    // The browser and the engine are on one machine, so their times can be compared.
    if (newest !== undefined && Date.parse(newest.createdAt) >= (sentAt ?? Infinity)) onStarted(newest.id);
  }, [newest?.id]);
  return { onSubmit: () => setSentAt(sentAt ?? Date.now()), onStarted };
}

function Run(props: { instance: InstanceDetail; process: Process; samples: Samples; onRestart: () => void }) {
  const { instance, process, samples, onRestart } = props;
  const diagram = useDiagram(instance.deploymentId, instance.processId);
  const { history, processes } = useShownHistory(instance, diagram.data);
  const [selected, select] = useState<string | null>(null);
  const { marks, badges } = decorationOf(instance, diagram.data, history.data?.entries ?? [], null);
  const awaited = instance.waits.flatMap((wait) => (wait.kind === 'message' ? [wait.channel] : []));
  const people = useApi<{ userTasks: readonly UserTask[] }>(
    withQuery('/sutra/user-tasks', { instanceId: instance.id, limit: 3 }),
  );
  const actions = (
    <>
      <InstanceStatus {...instance} />
      <a href={path`/console/instances/${instance.id}`}>History</a>
      <Repairs instance={instance} diagram={diagram.data} selected={selected} />
      <button type="button" onClick={onRestart}>
        Start another
      </button>
    </>
  );
  return (
    <div class="trial">
      <div class="stack">
        <Card title="Instance" actions={actions}>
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
        <Summary instance={instance} nameOf={processes.nameOf} />
      </div>
      <div class="stack">
        <OpenWork instance={instance} nameOf={processes.nameOf} />
        {people.data?.userTasks.map(({ id }) => (
          <PersonsTask key={id} id={id} />
        ))}
        {awaited.length > 0 && (
          <MessageForm
            key={awaited.join()}
            process={process}
            only={awaited}
            samples={samples}
            onStarted={() => {}}
          />
        )}
        <Variables instance={instance} nameOf={processes.nameOf} />
      </div>
    </div>
  );
}

function PersonsTask({ id }: { id: string }) {
  const [isDone, setDone] = useState(false);
  const task = useApi<UserTaskDetail>(isDone ? null : path`/sutra/user-tasks/${id}`, 'after-commands').data;
  if (task === undefined) return null;
  return <TaskCard key={task.id} task={task} onDone={() => setDone(true)} />;
}
