/** This page starts a process with its form or by its id, or sends a message to an HTTP channel. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { get, path, withQuery } from '../api/client.ts';
import type { DeploymentDetail, Process, ProcessList, RequestFormList } from '../api/responses.ts';
import { useApi, useLoad } from '../api/use-api.ts';
import { CommandForm } from '../components/action.tsx';
import { Field, jsonOf, Select, TextArea, type FormValues } from '../components/fields.tsx';
import { Card, Empty, Page } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { ownerOf } from '../components/values.tsx';
import { linkWith, navigate, query } from '../shell/location.ts';
import { RequestCard } from './requests/request-card.tsx';
import { useSend, type Sending } from './requests/use-send.ts';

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
      <StartForms key={linkOf(process)} process={process}>
        <div class="columns">
          {process.startsById && <StartForm process={process} />}
          <MessageForm process={process} />
        </div>
      </StartForms>
    </>
  );
}

interface FormProps extends Sending {
  process: Process;
}

/** Holds the body with which the form begins, for each channel. */
export interface Samples {
  get(channel: string): string | undefined;
  set(channel: string, body: string): void;
}

/** Shows the forms of the process's starts. If it has any, the other ways to start it, which are the children, are folded. */
export function StartForms({ process, children, ...sending }: FormProps & { children: ComponentChildren }) {
  const { tenant, module, id: processId, deploymentId } = process;
  const url = withQuery('/sutra/request-forms', { tenant, module, processId });
  const starts =
    useLoad(`${url} ${deploymentId}`, () => get<RequestFormList>(url), 'never').data?.requestForms ?? [];
  if (starts.length === 0) return <>{children}</>;
  return (
    <>
      {starts.map((start) => (
        <RequestCard key={start.startEventId} start={start} {...sending} />
      ))}
      <details>
        <summary>Send raw data instead</summary>
        {children}
      </details>
    </>
  );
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
