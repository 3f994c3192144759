/** This page shows why the tasks of each service wait. An operator can pause or resume a service, and change its policy. */
import { useState } from 'preact/hooks';
import { path, post, request, withQuery } from '../api/client.ts';
import type { Service, ServicePolicy } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { useApi } from '../api/use-api.ts';
import { Action, CommandForm, DialogButton } from '../components/action.tsx';
import { Field, Select, type FormValues } from '../components/fields.tsx';
import { formatCount } from '../components/format.ts';
import { Card, Page } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Table } from '../components/table.tsx';
import { ownerOf, Status, TwoLines } from '../components/values.tsx';

export function useServices() {
  return useApi<{ services: readonly Service[] }>('/sutra/services');
}

export function GateStatus({ status }: Service) {
  return (
    <Status
      value={status === 'open' ? 'healthy' : status.replace('-', ' ')}
      tone={status === 'open' ? 'good' : status === 'circuit-open' ? 'bad' : 'warn'}
    />
  );
}

function rulesOf({ policy, activeLocks, startedLastMinute }: Service): string[] {
  if (policy === null) return [];
  const { maxConcurrent, rateLimitPerMinute, rateLimitPerSecond, circuit, policyPreset, defaultTimeout } =
    policy;
  return [
    maxConcurrent !== null && `${activeLocks ?? 0} of ${formatCount(maxConcurrent)} at once`,
    rateLimitPerMinute !== null && `${startedLastMinute ?? 0} of ${formatCount(rateLimitPerMinute)} a minute`,
    rateLimitPerSecond !== undefined && `${formatCount(rateLimitPerSecond)} a second`,
    circuit !== null && `circuit opens after ${circuit.failures} failures`,
    policyPreset !== null && `${policyPreset.toLowerCase()} backoff`,
    defaultTimeout !== null && `timeout ${defaultTimeout}`,
  ].filter((rule) => rule !== false);
}

export function Services() {
  return (
    <Page
      title="Services"
      summary="The systems that your workers and HTTP channels call. Limit or pause a service to protect its system."
    >
      <Card>
        <Loaded of={useServices()}>{({ services }) => <ServiceTable services={services} />}</Loaded>
      </Card>
    </Page>
  );
}

export function ServiceTable({ services }: { services: readonly Service[] }) {
  return (
    <Table
      rows={services.toSorted(
        (one, other) => Number(one.status === 'open') - Number(other.status === 'open'),
      )}
      keyOf={(row) => urlOf(row, '')}
      empty="No deployed package has a channel for workers."
      columns={[
        [
          'Service',
          (row) => (
            <TwoLines below={ownerOf(row)}>
              <strong>{row.name}</strong>
            </TwoLines>
          ),
        ],
        [
          'State',
          (row) => (
            <TwoLines below={row.pauseReason ?? row.reason}>
              <GateStatus {...row} />
            </TwoLines>
          ),
        ],
        ['Channels', (row) => <Channels {...row} />],
        ['Policy', (row) => rulesOf(row).join(', ') || <span class="muted">none</span>],
        ['Actions', (row) => <Actions service={row} />, 'actions'],
      ]}
    />
  );
}

function Channels({ channels, httpChannels = [] }: Service) {
  return (
    <>
      {channels.map((channel) => (
        <div>
          <a href={path`/console/queues/${channel}`}>{channel}</a>
        </div>
      ))}
      {httpChannels.map((channel) => (
        <div>
          {channel} <span class="muted">HTTP</span>
        </div>
      ))}
    </>
  );
}

function urlOf({ name, tenant, module }: Service, part: string): string {
  return withQuery(path`/admin/services/${name}/${part}`, { tenant, module });
}

function Actions({ service }: { service: Service }) {
  if (!useCan('operate')) return null;
  const { name, status } = service;
  const pause = ({ reason }: FormValues) =>
    post(urlOf(service, 'pause'), reason ? { reason } : {}).then(() => `${name} is paused.`);
  const resume = () => post(urlOf(service, 'resume')).then(() => `${name} is resumed.`);
  return (
    <div class="row end">
      <DialogButton label="Edit policy" title={`The policy of ${name}`} look="quiet">
        {(close) => <PolicyForm service={service} onClose={close} />}
      </DialogButton>
      {status === 'paused' || status === 'circuit-open' || status === 'half-open' ? (
        <Action key="resume" label="Resume" title={`Resume ${name}`} run={resume}>
          <p>Its tasks and HTTP requests go out again, and its circuit is closed.</p>
        </Action>
      ) : null}
      {status !== 'paused' && (
        <Action key="pause" label="Pause" title={`Pause ${name}`} run={pause}>
          <p>Its tasks and HTTP requests wait. Those under way may finish.</p>
          <Field label="Reason" name="reason" hint="Optional." />
        </Action>
      )}
    </div>
  );
}

const PRESETS = [
  ['', 'That of each channel'],
  ['STANDARD', 'Standard'],
  ['AGGRESSIVE', 'Aggressive'],
  ['RELAXED', 'Relaxed'],
  ['CUSTOM', 'Custom'],
] as const;
const DURATION = 'Such as PT30S.';

/** An empty field is null, which means no such rule. The engine checks the values. */
function policyOf(values: FormValues): object {
  const read = (text = '') =>
    text === '' ? null : /^[\d.]+$/.test(text) && Number.isFinite(Number(text)) ? Number(text) : text;
  const { failures, openFor, ...rest } = Object.fromEntries(
    Object.entries(values).map(([name, text]) => [name, read(text?.trim())]),
  );
  return { ...rest, circuit: failures === null && openFor === null ? null : { failures, openFor } };
}

function PolicyForm({ service, onClose }: { service: Service; onClose: () => void }) {
  // The form keeps the policy version that it opened with, so that saving cannot overwrite a colleague's later change.
  const [policy] = useState<Partial<ServicePolicy>>(service.policy ?? {});
  const [preset, setPreset] = useState(policy.policyPreset ?? '');
  const { retryPolicy, circuit } = policy;
  const save = (values: FormValues) =>
    request('PUT', urlOf(service, 'policy'), {
      body: { expectedVersion: policy.policyVersion ?? 0, ...policyOf(values) },
    }).then(() => 'The policy is saved.');
  const field = (label: string, name: string, value: string | number | null | undefined, hint?: string) => (
    <Field key={name} label={label} name={name} initial={String(value ?? '')} hint={hint} />
  );
  return (
    <CommandForm submit="Save" run={save} onClose={onClose}>
      <p class="muted">An empty field means that there is no such rule.</p>
      <div class="columns">
        {field('Tasks at once', 'maxConcurrent', policy.maxConcurrent)}
        {field('Attempts a minute', 'rateLimitPerMinute', policy.rateLimitPerMinute)}
        {field('Attempts a second', 'rateLimitPerSecond', policy.rateLimitPerSecond)}
        {field('Open the circuit after', 'failures', circuit?.failures, 'Failures in a row.')}
        {field('Keep it open for', 'openFor', circuit?.openFor, DURATION)}
        {field('Timeout of an attempt', 'defaultTimeout', policy.defaultTimeout, DURATION)}
        <Select label="Backoff" name="preset" value={preset} options={PRESETS} onChange={setPreset} />
        {preset === 'CUSTOM' && [
          field('Attempts', 'maxAttempts', retryPolicy?.maxAttempts),
          field('Multiplier', 'multiplier', retryPolicy?.multiplier),
          field('First delay', 'initialDelay', retryPolicy?.initialDelay, DURATION),
          field('Longest delay', 'maxDelay', retryPolicy?.maxDelay, DURATION),
          field('Jitter, in percent', 'jitterPercent', retryPolicy?.jitterPercent),
        ]}
      </div>
    </CommandForm>
  );
}
