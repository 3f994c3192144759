/** Starts an instance of the saved model and follows it. It consists of the parts of the console's other pages. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { ModelCheck } from '../../base/operate/editor.ts';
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
import { MessageForm, StartForm, StartForms, type Samples } from '../views/start.tsx';
import { TaskCard } from '../views/tasks/user-task.tsx';
import type { FileAddress } from './file-session.ts';
import { rememberTrial, useFreshStart, type FreshStart } from './fresh-start.tsx';
import type { Session } from './session.ts';

const POLL_MS = 150;
const MAX_POLLS = 400;
/** These conflicts end when a fresh start cancels the earlier instances. */
const ABOUT_OLD_WORK = [
  'SUTRA.CHANGE.CONTRACT_BROKEN',
  'SUTRA.CHANGE.CHANNEL_GONE',
  'SUTRA.CHANGE.IDENTITY_CHANGED',
  'SUTRA.CHANGE.OLD_REQUEST_KEPT',
];

/** A typed message is offered again in the next trial. Its key includes the channel's sample, so other fields bring a new message. */
const typedMessages = new Map<string, string>();

interface Deployed {
  readonly deploymentId: string;
  readonly processes: readonly Process[];
  readonly channels: ModelCheck['channels'];
}

interface Started {
  readonly id: string;
  readonly process: Process;
  /** The browser and the engine are on one machine, so their times can be compared. */
  readonly sentAt: number;
}

export function Trial({ session: { address }, revision }: { session: Session; revision: string }) {
  const [started, setStarted] = useState<Started | null>(null);
  const fresh = useFreshStart(address.package);
  const loading = useLoad(revision, () => loadDeployed(address), 'never');
  // The form stays while a later save is being deployed, because a message may be on its way.
  const loaded = useRef(loading);
  if ((loading.data ?? loading.error) !== undefined) loaded.current = loading;
  const deployed = loaded.current;
  const sampleOf = (channel: string): string | undefined =>
    deployed.data?.channels.find(({ name }) => name === channel)?.sample;
  const keyOf = (channel: string): string => [address.package, channel, sampleOf(channel)].join(' ');
  const samples: Samples = {
    get: (channel) => typedMessages.get(keyOf(channel)) ?? sampleOf(channel),
    set: (channel, body) => typedMessages.set(keyOf(channel), body),
  };
  // A file may have been saved since the page last asked.
  const prepare = async (process: Process): Promise<void> => {
    const deploymentId = await currentDeployment(address.package);
    if (fresh.isOn) await fresh.clear(process, deploymentId);
  };
  const instance = useApi<InstanceDetail>(started && path`/sutra/instances/${started.id}`);
  if (started !== null)
    return (
      <Loaded of={instance}>
        {(data) => (
          <>
            <Outdated instance={data} started={started} deploymentId={deployed.data?.deploymentId} />
            <Run
              instance={data}
              process={{ ...started.process, deploymentId: data.deploymentId }}
              samples={samples}
              onRestart={() => setStarted(null)}
            />
          </>
        )}
      </Loaded>
    );
  return (
    <Loaded of={deployed}>
      {({ processes }) => (
        <Begin
          processes={processes}
          samples={samples}
          fresh={fresh}
          prepare={prepare}
          onStarted={setStarted}
        />
      )}
    </Loaded>
  );
}

function Outdated(props: { instance: InstanceDetail; started: Started; deploymentId: string | undefined }) {
  const { instance, started, deploymentId } = props;
  if (Date.parse(instance.createdAt) < started.sentAt)
    return (
      <Notice tone="warn">
        The message started nothing, because its key belongs to this earlier instance.
      </Notice>
    );
  // After a save just before the start, the instance is newer than the page.
  if (deploymentId === instance.deploymentId || deploymentId === started.process.deploymentId) return null;
  return (
    <Notice tone="warn">The files have changed since this instance began. Start another to try them.</Notice>
  );
}

async function loadDeployed(address: FileAddress): Promise<Deployed> {
  const deploymentId = await currentDeployment(address.package);
  const check = await callEditor<ModelCheck>('check', { ...address, edit: null, elementId: '' });
  const ids = check.processes.filter(({ isInFile }) => isInFile).map(({ id }) => id);
  const { processes } = await get<ProcessList>('/sutra/processes');
  return {
    deploymentId,
    channels: check.channels,
    processes: processes.filter((each) => each.deploymentId === deploymentId && ids.includes(each.id)),
  };
}

/** Waits until `sutra dev` has deployed the files on disk, so that a trial never runs an earlier version. */
async function currentDeployment(packageName: string): Promise<string> {
  for (let count = 0; count < MAX_POLLS; count++) {
    const outcome = (await listPackages()).find(({ name }) => name === packageName)?.outcome;
    if (outcome?.deploymentId) return outcome.deploymentId;
    if (outcome)
      throw new Error(`The package is not deployed, because it has an error: ${outcome.errors[0] ?? ''}`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  throw new Error('The package has not been deployed. See what sutra dev prints.');
}

interface BeginProps {
  processes: readonly Process[];
  samples: Samples;
  fresh: FreshStart;
  prepare: (process: Process) => Promise<void>;
  onStarted: (started: Started) => void;
}

function Begin(props: BeginProps) {
  const { processes, samples } = props;
  const [chosenId, choose] = useState('');
  const process = processes.find(({ id }) => id === chosenId) ?? processes[0];
  const diagram = useDiagram(process?.deploymentId, process?.id);
  const report = useApi<{ findings: readonly Finding[] }>(
    process === undefined ? null : path`/sutra/deployments/${process.deploymentId}/findings`,
    'never',
  );
  const sending = useNewInstance(process, props);
  const findings = report.data?.findings.filter(
    ({ code }) => !props.fresh.isOn || !ABOUT_OLD_WORK.includes(code),
  );
  if (process === undefined) return <Notice tone="warn">This file has no process that can run.</Notice>;
  const hasMessage = process.startChannels.length > 0;
  return (
    <div class="trial">
      <Card>
        <Loaded of={diagram}>
          {(data) => <Diagram diagram={data} marks={[]} badges={[]} onSelect={() => {}} />}
        </Loaded>
      </Card>
      <div class="stack" key={process.id}>
        <RunningWarnings findings={findings ?? []} />
        {processes.length > 1 && (
          <Select
            label="Process"
            value={process.id}
            options={processes.map(({ id, name }) => [id, name ?? id])}
            onChange={choose}
          />
        )}
        {(hasMessage || process.startsById) && props.fresh.view}
        <StartForms process={process} {...sending}>
          {hasMessage && (
            <MessageForm process={process} only={process.startChannels} samples={samples} {...sending} />
          )}
          {process.startsById && <StartForm process={process} {...sending} />}
        </StartForms>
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
  { prepare, onStarted: follow }: BeginProps,
): { beforeSend: () => Promise<void>; onStarted: (id: string) => void; onFailed: () => void } {
  const [isSent, setSent] = useState(false);
  const sentAt = useRef(Infinity);
  const failedAt = useRef(Infinity);
  const isFound = useRef(false);
  const url = withQuery('/sutra/instances', {
    tenant: process?.tenant,
    module: process?.module,
    processId: process?.id,
    limit: 1,
  });
  const newest = useApi<{ instances: readonly { id: string; createdAt: string }[] }>(isSent ? url : null).data
    ?.instances[0];
  const show = (id: string): void => {
    if (process !== undefined && !isFound.current) follow({ id, process, sentAt: sentAt.current });
    isFound.current = true;
  };
  useEffect(() => {
    if (newest === undefined) return;
    const createdAt = Date.parse(newest.createdAt);
    if (createdAt >= sentAt.current && createdAt <= failedAt.current) show(newest.id);
  }, [newest?.id]);
  return {
    beforeSend: async () => {
      if (process !== undefined) await prepare(process);
      sentAt.current = Date.now();
      failedAt.current = Infinity;
      setSent(true);
    },
    // Only the answer proves whose instance it is. The newest of the list may be another sender's.
    onStarted: (id) => {
      rememberTrial({ id, sentAt: sentAt.current });
      show(id);
    },
    onFailed: () => {
      failedAt.current = Date.now();
    },
  };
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
