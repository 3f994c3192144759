/** Starts an operation on all instances that a list's filter matches. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { RERUN_NOTES } from '../../base/operate/rerun-words.ts';
import { path, post, type Query } from '../api/client.ts';
import { NO_MOVE_TARGETS, useDiagram } from '../api/models.ts';
import type { Deployment, OperationDryRun, ProcessDiagram } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { useApi, useLoad } from '../api/use-api.ts';
import { useAcceptance } from '../components/acceptance.tsx';
import { CommandForm, DialogButton } from '../components/action.tsx';
import { applyTypedFilters, Field, Select } from '../components/fields.tsx';
import { plural } from '../components/format.ts';
import { Notice } from '../components/layout.tsx';
import { Problem } from '../components/loaded.tsx';
import { navigate } from '../shell/location.ts';
import { CancelChoice, cancelEffect, cancelFields } from './instance/cancel-choice.tsx';
import { PAUSE_EFFECT } from './instance/pause.tsx';
import { useRerunChoice } from './instance/rerun.tsx';
import { fittingCount, OperationCheck } from './operation-check.tsx';
import { ACTION_LABELS, filterText, type ActionName } from './operations.tsx';
import { useVersions, versionOption } from './versions.ts';

const EFFECTS: Readonly<Record<Exclude<ActionName, 'cancel'>, string>> = {
  retry:
    'Each failed instance runs its failed elements again. Remove the cause first. Stuck instances are left out; retry those from their incidents.',
  migrate:
    'Each instance goes on with the other version. One that does not fit it, or may come to harm, stays as it is.',
  rerun: `Each ended instance gets one copy on the active version. Copies are left out unless they are ticked and included. ${RERUN_NOTES.join(' ')}`,
  pause: `Each instance stands still until it is resumed. ${PAUSE_EFFECT}`,
  resume: 'Each paused instance takes its kept results first, then what has become due, oldest first.',
  move: 'The token leaves its element, whose work is removed, and begins at the other.',
};

/** The engine checks no more instances than this in one dry run. */
const CHECKED_COUNT = 1_000;

interface FormProps {
  action: ActionName;
  filter: Query;
  /** These are further fields of the request, or a message that says which input is still missing. */
  fields?: object | string;
  onClose: () => void;
  children?: ComponentChildren;
}

/** Says how many instances match, and then starts the operation and opens its page. */
export function OperationForm({ action, filter: all, fields = {}, onClose, children }: FormProps) {
  const filter = Object.fromEntries(Object.entries(all).filter(([, value]) => (value ?? '') !== ''));
  const acceptance = useAcceptance(JSON.stringify([filter, fields]));
  const request =
    typeof fields === 'string'
      ? null
      : { action, filter, onlyApplicable: true, ...fields, ...acceptance.fields };
  const check = action === 'retry' || action === 'pause' ? undefined : CHECKED_COUNT;
  const { data, error } = useLoad(
    request && JSON.stringify(request),
    () => post<OperationDryRun>('/sutra/operations', { ...request, dryRun: true, check }),
    'never',
  );
  const counted = data && `${data.isCut ? 'more than ' : ''}${plural(data.matched, 'instance')}`;
  const fitting = data === undefined ? null : fittingCount(data);
  return (
    <CommandForm
      submit={`${ACTION_LABELS[action]} ${fitting === null ? (counted ?? 'instances') : plural(fitting, 'instance')}`}
      isDanger={action === 'cancel'}
      isDisabled={data === undefined || fitting === 0 || (data.matched === 0 && !data.isCut)}
      onClose={onClose}
      run={async ({ reason = '' }) => {
        // Refusals that the operator has seen must not pause the operation.
        const stopWhenFailing =
          !['migrate', 'rerun'].includes(action) || fitting === null || fitting === data?.matched;
        const body = { ...request, stopWhenFailing, reason: reason.trim() || undefined };
        navigate(path`/console/operations/${(await post<{ id: string }>('/sutra/operations', body)).id}`);
        return 'The operation has begun.';
      }}
    >
      {children}
      <p>
        {action === 'cancel'
          ? cancelEffect('Each instance', Object.hasOwn(request ?? {}, 'abandon'))
          : EFFECTS[action]}
      </p>
      <Field label="Reason" name="reason" hint="Optional. It goes into the history of each instance." />
      {error ? (
        <Problem error={error} />
      ) : (
        <Notice>
          {typeof fields === 'string'
            ? fields
            : counted
              ? `This ${check === undefined ? 'applies to' : 'selects'} ${counted}. Filter: ${filterText(filter)}`
              : 'Counting the instances.'}
        </Notice>
      )}
      {data && <OperationCheck dryRun={data} />}
      {acceptance.choices(data?.check?.reasons)}
    </CommandForm>
  );
}

/** @param deploymentId the deployment whose diagram of the filtered process the page has */
export function ChangeAll({ filter, deploymentId }: { filter: Query; deploymentId: string | undefined }) {
  const [canOperate, canWrite] = [useCan('operate'), useCan('instances:write')];
  const haveEnded =
    ['completed', 'terminated'].includes(String(filter['status'])) || filter['ends'] || filter['endedAfter'];
  if (!canWrite || (haveEnded && !canOperate)) return null;
  const isTicked = Boolean(filter['ids']);
  const granted: readonly ActionName[] = canOperate
    ? ['retry', 'migrate', 'move', 'pause', 'resume', 'cancel', 'rerun']
    : ['cancel'];
  const actions: readonly ActionName[] = haveEnded ? ['rerun'] : granted;
  return (
    <DialogButton
      label={`${haveEnded ? 'Rerun' : 'Change'} ${isTicked ? 'ticked' : 'all'}`}
      title={`${haveEnded ? 'Rerun' : 'Change'} ${isTicked ? 'the ticked instances' : 'all instances that match'}`}
      onOpen={applyTypedFilters}
    >
      {(close) => <Choice actions={actions} filter={filter} deploymentId={deploymentId} onClose={close} />}
    </DialogButton>
  );
}

const optionsOf = (elements: ProcessDiagram['elements'], none: string) => [
  ['', none] as const,
  ...elements.map(({ id, name }) => [id, name || id] as const),
];

const UNCONFIRMED =
  'If one instance has started another through an outside system, running both again would repeat work twice. If none has, enter a time under Include until.';

type ActionForm = Partial<Pick<FormProps, 'filter' | 'fields' | 'children'>>;

function Choice(
  props: Pick<FormProps, 'filter' | 'onClose'> & {
    actions: readonly ActionName[];
    deploymentId: string | undefined;
  },
) {
  const { actions, filter, deploymentId, onClose } = props;
  const [action, setAction] = useState(actions[0] ?? 'cancel');
  const [abandons, setAbandons] = useState(false);
  const elements = useDiagram(deploymentId, String(filter['processId'] ?? '')).data?.elements;
  const own = useApi<Deployment>(
    deploymentId === undefined ? null : path`/sutra/deployments/${deploymentId}`,
    'never',
  ).data;
  const rerun = useRerunChoice(own, String(filter['processId'] ?? ''), Boolean(filter['ids']));
  const migrate = useMigration(filter, own, elements ?? []);
  const move = useMove(filter, elements ?? []);
  const lacking: ActionForm | null = elements ? null : { fields: 'Filter the list by a process first.' };
  const forms: Record<ActionName, ActionForm> = {
    retry: {},
    pause: {},
    resume: {},
    rerun: rerun.fields.includeUntil === undefined ? { ...rerun, fields: UNCONFIRMED } : rerun,
    cancel: {
      fields: cancelFields(abandons),
      children: <CancelChoice abandons={abandons} onChange={setAbandons} />,
    },
    migrate: lacking ?? migrate,
    move: lacking ?? move,
  };
  const { children, ...form } = forms[action];
  return (
    <OperationForm action={action} filter={filter} onClose={onClose} {...form}>
      <Select
        label="Action"
        value={action}
        options={actions.map((each) => [each, ACTION_LABELS[each]] as const)}
        onChange={(value) => setAction(value as ActionName)}
      />
      {children}
    </OperationForm>
  );
}

function useMigration(
  filter: Query,
  own: Deployment | undefined,
  elements: ProcessDiagram['elements'],
): ActionForm {
  const [chosenId, choose] = useState<string>();
  const [mapping, setMapping] = useState<Readonly<Record<string, string>>>({});
  const versions = useVersions(own)?.filter(
    ({ id, state }) => state !== 'retired' && id !== filter['deploymentId'],
  );
  const deploymentId = chosenId ?? versions?.[0]?.id;
  const target = useDiagram(deploymentId, String(filter['processId'] ?? '')).data?.elements;
  if (versions === undefined) return { fields: 'Loading the versions.' };
  if (deploymentId === undefined)
    return { fields: 'This module has no other version that is active or draining.' };
  const missing = elements.filter(({ id }) => target?.every((each) => each.id !== id));
  const mapped = Object.entries(mapping).filter(
    ([from, to]) => to !== '' && missing.some(({ id }) => id === from),
  );
  return {
    filter: { ...filter, tenant: own?.tenant, module: own?.module },
    fields: { deploymentId, elements: Object.fromEntries(mapped) },
    children: (
      <>
        <Select
          label="To version"
          value={deploymentId}
          options={versions.map(versionOption)}
          onChange={choose}
        />
        {missing.map(({ id, name, kind }) => (
          <Select
            key={id}
            label={`${name || id} becomes`}
            value={mapping[id] ?? ''}
            options={optionsOf(target?.filter((each) => each.kind === kind) ?? [], 'No element')}
            onChange={(to) => setMapping({ ...mapping, [id]: to })}
          />
        ))}
      </>
    ),
  };
}

function useMove(filter: Query, elements: ProcessDiagram['elements']): ActionForm {
  const at = String(filter['elementId'] ?? '');
  const [{ from, to }, setMove] = useState({ from: at, to: '' });
  const parentId = elements.find(({ id }) => id === from)?.parentId;
  const sources = elements.filter(({ id }) => at === '' || id === at);
  const targets = elements.filter((each) => each.parentId === parentId && !NO_MOVE_TARGETS.has(each.kind));
  return {
    filter: { ...filter, elementId: from },
    fields: from && to ? { moves: [{ from, to }] } : 'Choose both elements.',
    children: (
      <div class="columns">
        <Select
          label="From"
          value={from}
          options={optionsOf(sources, 'Choose an element')}
          onChange={(id) => setMove({ from: id, to: '' })}
        />
        <Select
          label="To"
          value={to}
          options={optionsOf(targets, 'Choose an element')}
          onChange={(id) => setMove({ from, to: id })}
        />
      </div>
    ),
  };
}
