/** Runs an ended instance again, after showing what its copy may repeat. */
import { useState } from 'preact/hooks';
import { RERUN_NOTES } from '../../../base/operate/rerun-words.ts';
import { path, post } from '../../api/client.ts';
import { NO_MOVE_TARGETS, useDiagram } from '../../api/models.ts';
import type { InstanceDetail, RerunAnswer } from '../../api/responses.ts';
import { useCan } from '../../api/session.ts';
import { useLoad } from '../../api/use-api.ts';
import { CommandForm, DialogButton } from '../../components/action.tsx';
import { Field, Select } from '../../components/fields.tsx';
import { Notice } from '../../components/layout.tsx';
import { Problem } from '../../components/loaded.tsx';
import { navigate } from '../../shell/location.ts';
import { useVersions } from '../versions.ts';

export function Rerun({ instance }: { instance: InstanceDetail }) {
  if (!useCan('operate') || instance.endedAt === null || instance.rerunAs !== undefined) return null;
  return (
    <DialogButton label="Run again" title="Run this instance again">
      {(close) => <RerunForm instance={instance} onClose={close} />}
    </DialogButton>
  );
}

function RerunForm({ instance, onClose }: { instance: InstanceDetail; onClose: () => void }) {
  const { fields, children } = useRerunChoice(instance, instance.processId, true);
  const url = path`/admin/instances/${instance.id}/rerun`;
  const { data, error } = useLoad(
    JSON.stringify([url, fields]),
    () => post<RerunAnswer>(url, { ...fields, dryRun: true }),
    'never',
  );
  return (
    <CommandForm
      submit="Start the copy"
      isDisabled={data === undefined}
      onClose={onClose}
      run={async ({ reason = '' }) => {
        const { rerunAs, duplicate } = await post<RerunAnswer>(url, {
          ...fields,
          reason: reason.trim() || undefined,
        });
        navigate(path`/console/instances/${rerunAs ?? instance.id}`);
        return duplicate ? 'The instance already had this copy.' : 'The copy has started.';
      }}
    >
      {children}
      <p>{RERUN_NOTES.join(' ')}</p>
      <Field label="Reason" name="reason" hint="Optional. It goes into the history of the copy." />
      {error && <Problem error={error} />}
      {data?.effects && (
        <Notice>
          <strong>
            On version {data.version}, the copy{' '}
            {data.effects.length === 0 ? 'has no effects.' : 'may have these effects:'}
          </strong>
          {data.effects.map(({ message }) => (
            <p>{message}</p>
          ))}
        </Notice>
      )}
      {data?.warnings?.map((warning) => (
        <Notice tone="warn">{warning}</Notice>
      ))}
    </CommandForm>
  );
}

const CONSENTS = {
  includeOnce: 'Repeat work that has effect: once',
  includeUnknown: 'Go ahead although the outcome of a call is unknown',
  includeCopies: 'Include copies',
  includeTriggered: 'Include instances that another instance may have started',
};

const UNTIL_HINT =
  'A past time, such as 2027-01-31T09:00:00Z. It confirms that no instance up to then has started another through an outside system. Give the same time when you repeat this.';

/** Returns the fields of a rerun's request, and their controls. The steps are those of the module's active version. */
export function useRerunChoice(owner: Parameters<typeof useVersions>[0], processId: string, hasIds: boolean) {
  const [from, setFrom] = useState('');
  const [until, setUntil] = useState('');
  const [consents, setConsents] = useState<Readonly<Record<string, true | undefined>>>({});
  const toggle = (field: string): void =>
    setConsents({ ...consents, [field]: consents[field] ? undefined : true });
  const offered = Object.entries(CONSENTS).filter(([field]) => hasIds || field !== 'includeCopies');
  const active = useVersions(owner)?.find(({ state }) => state === 'active');
  const steps = (useDiagram(active?.id, processId).data?.elements ?? [])
    .filter(({ kind }) => !NO_MOVE_TARGETS.has(kind))
    .map(({ id, name }) => [id, name && name !== id ? `${name} (${id})` : id] as const);
  return {
    fields: { from: from || undefined, includeUntil: until.trim() || undefined, ...consents },
    children: (
      <>
        <Select label="Begin at" value={from} options={[['', 'The start'], ...steps]} onChange={setFrom} />
        {offered.map(([field, label]) => (
          <label class="row" key={field}>
            <input type="checkbox" checked={consents[field] !== undefined} onChange={() => toggle(field)} />
            {label}
          </label>
        ))}
        <Field label="Include until" hint={UNTIL_HINT} initial={until} onChange={setUntil} />
      </>
    ),
  };
}
