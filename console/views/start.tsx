/** This page starts a process by its id, or sends a message to an HTTP channel. */
import { useRef, useState } from 'preact/hooks';
import { ApiError, path, randomText, request, withQuery } from '../api/client.ts';
import type { DeploymentDetail, Process, ProcessList } from '../api/responses.ts';
import { useApi } from '../api/use-api.ts';
import { CommandForm } from '../components/action.tsx';
import { Field, jsonOf, Select, TextArea, type FormValues } from '../components/fields.tsx';
import { Card, Empty, Page } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { ownerOf } from '../components/values.tsx';
import { linkWith, navigate, query } from '../shell/location.ts';

export function Start() {
  return (
    <Page title="Start" summary="Start a process, or send it a message.">
      <Loaded of={useApi<ProcessList>('/sutra/processes', 'never')}>
        {({ processes }) => <Forms processes={processes.filter(({ state }) => state === 'active')} />}
      </Loaded>
    </Page>
  );
}

function Forms({ processes }: { processes: readonly Process[] }) {
  const { deploymentId, processId } = query();
  const process =
    processes.find((each) => each.deploymentId === deploymentId && each.id === processId) ?? processes[0];
  if (process === undefined)
    return (
      <Card>
        <Empty icon="package">No process is active. Deploy a package first.</Empty>
      </Card>
    );
  const linkOf = (each: Process): string => linkWith({ deploymentId: each.deploymentId, processId: each.id });
  return (
    <>
      <div class="row">
        <Select
          label="Process"
          value={linkOf(process)}
          options={processes.map((each) => [linkOf(each), `${each.name ?? each.id} (${ownerOf(each)})`])}
          onChange={(link) => navigate(link, true)}
        />
      </div>
      <div class="columns" key={linkOf(process)}>
        {process.startsById && <StartForm process={process} />}
        <MessageForm process={process} />
      </div>
    </>
  );
}

interface FormProps {
  process: Process;
  /** By default, the console goes to the instance's page. */
  onStarted?: (instanceId: string) => void;
  /** If this rejects, the form shows the error and sends nothing. */
  beforeSend?: () => Promise<void>;
  onFailed?: () => void;
}

/** Holds the body with which the form begins, for each channel. */
export interface Samples {
  get(channel: string): string | undefined;
  set(channel: string, body: string): void;
}

function showInstance(id: string): void {
  navigate(path`/console/instances/${id}`);
}

/** Sends with an idempotency key, which stays the same until the engine has answered. A second click then starts nothing twice. */
function useSend({
  onStarted = showInstance,
  beforeSend,
  onFailed,
}: FormProps): (url: string, body: unknown, headers?: Record<string, string>) => Promise<void> {
  const key = useRef(randomText());
  return async (url, body, headers) => {
    await beforeSend?.();
    try {
      const { instanceId } = await request<{ instanceId?: string }>('POST', url, {
        body,
        headers: { 'idempotency-key': key.current, ...headers },
      });
      key.current = randomText();
      if (typeof instanceId === 'string') onStarted(instanceId);
    } catch (error) {
      // A 401 does not tell whether an earlier, unanswered try has started an instance.
      const status = error instanceof ApiError ? error.status : 0;
      if (status >= 400 && status < 500 && status !== 401) key.current = randomText();
      onFailed?.();
      throw error;
    }
  };
}

export function StartForm(props: FormProps) {
  const { process } = props;
  const send = useSend(props);
  const start = async ({ businessKey, variables }: FormValues): Promise<string> => {
    const url = withQuery(path`/sutra/processes/${process.id}/start`, {
      tenant: process.tenant,
      module: process.module,
    });
    await send(url, { variables: jsonOf('Variables', variables), ...(businessKey ? { businessKey } : {}) });
    return 'Started.';
  };
  return (
    <Card title="Start an instance">
      <div class="boxed">
        <CommandForm submit="Start" run={start}>
          <Field
            label="Business key"
            name="businessKey"
            hint="Optional. You can search for the instance by it."
          />
          <TextArea label="Variables" name="variables" initial="{}" hint="A JSON object." />
        </CommandForm>
      </div>
    </Card>
  );
}

const CONTENT_TYPES = ['application/json', 'application/xml', 'application/yaml', 'text/csv', 'text/plain'];

/** @param props.only the names of the channels to offer; by default all */
export function MessageForm(props: FormProps & { only?: readonly string[]; samples?: Samples }) {
  const { process, only, samples } = props;
  const send = useSend(props);
  const [chosenUrl, setUrl] = useState('');
  const deployment = useApi<DeploymentDetail>(path`/sutra/deployments/${process.deploymentId}`, 'never');
  const channels = (deployment.data?.channels ?? [])
    // A path that begins with two slashes would be another host's address.
    .filter(({ bind }) => /^POST \/(?![/\\])/.test(bind))
    .filter(({ name }) => only?.includes(name) !== false)
    .toSorted(
      (one, other) =>
        Number(process.startChannels.includes(other.name)) - Number(process.startChannels.includes(one.name)),
    );
  const channel = (channels.find(({ bind }) => bind === `POST ${chosenUrl}`) ?? channels[0])?.name ?? '';
  const run = async ({ url = '', type = '', body = '' }: FormValues): Promise<string> => {
    await send(url, new Blob([body]), { 'content-type': type });
    return 'The message was accepted.';
  };
  return (
    <Card title="Send a message">
      <Loaded of={deployment}>
        {() =>
          channels.length === 0 ? (
            <Empty icon="letter">This module has no HTTP channel for incoming messages.</Empty>
          ) : (
            <div class="boxed">
              <CommandForm submit="Send" run={run}>
                <Select
                  label="Channel"
                  name="url"
                  onChange={setUrl}
                  options={channels.map(({ name, bind }) => [
                    bind.slice('POST '.length),
                    process.startChannels.includes(name) ? `${name} (starts this process)` : name,
                  ])}
                />
                <Select
                  label="Content type"
                  name="type"
                  options={CONTENT_TYPES.map((type) => [type, type])}
                />
                <TextArea
                  key={samples && channel}
                  label="Body"
                  name="body"
                  initial={samples?.get(channel) ?? '{}'}
                  onChange={(body) => samples?.set(channel, body)}
                />
              </CommandForm>
            </div>
          )
        }
      </Loaded>
    </Card>
  );
}
