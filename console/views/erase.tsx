/** The dialogs that erase an instance, a person or a run. Each first shows the result of a dry run. */
import { useState } from 'preact/hooks';
import { KEPT_BECAUSE } from '../../base/operate/kept-reasons.ts';
import { path, post } from '../api/client.ts';
import type { SubjectErasure } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { useLoad } from '../api/use-api.ts';
import { CommandForm, DialogButton } from '../components/action.tsx';
import { Field, valuesOf, type FormValues } from '../components/fields.tsx';
import { plural } from '../components/format.ts';
import { Notice } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Table } from '../components/table.tsx';
import { InstanceLink, Status, TwoLines } from '../components/values.tsx';
import { navigate } from '../shell/location.ts';

/** The answers about an instance and a run have only some of the fields. */
type Erasure = Partial<SubjectErasure> & { runId?: string };

interface EraseProps {
  url: string;
  /** The console opens this address after an erasure that leaves nothing to look at. */
  next: string;
}

export function Erase({ noun, ...props }: EraseProps & { noun: 'instance' | 'run' }) {
  if (!useCan('admin')) return null;
  return (
    <DialogButton label="Erase" title={`Erase this ${noun}`}>
      {(close) => <Confirmation {...props} body={{}} onClose={close} />}
    </DialogButton>
  );
}

export function ErasePerson() {
  if (!useCan('admin')) return null;
  return (
    <DialogButton label="Erase a person" title="Erase a person">
      {(close) => <PersonForm onClose={close} />}
    </DialogButton>
  );
}

function PersonForm({ onClose }: { onClose: () => void }) {
  const [person, setPerson] = useState<FormValues>();
  const [includeShared, setIncludeShared] = useState(false);
  if (person !== undefined)
    return (
      <div class="stack">
        <label class="row">
          <input type="checkbox" checked={includeShared} onChange={() => setIncludeShared(!includeShared)} />
          Also erase instances that concern other people too, or no longer have this value
        </label>
        <Confirmation
          key={includeShared}
          url="/admin/subjects/erase"
          body={{ ...person, includeShared }}
          next="/console/instances"
          onClose={onClose}
        />
      </div>
    );
  return (
    <form
      class="stack"
      onSubmit={(event) => {
        event.preventDefault();
        setPerson(valuesOf(event.currentTarget));
      }}
    >
      <Field label="Tenant" name="keyId" isRequired />
      <Field
        label="Subject key"
        name="subjectName"
        hint="The variable that names the person, such as customerId."
        isRequired
      />
      <Field label="Its value" name="value" isRequired />
      <div class="row end">
        <button type="button" onClick={onClose}>
          Close
        </button>
        <button type="submit" class="primary">
          Preview
        </button>
      </div>
    </form>
  );
}

function Confirmation({ url, body, next, onClose }: EraseProps & { body: object; onClose: () => void }) {
  const preview = useLoad(url, () => post<Erasure>(url, { ...body, dryRun: true }), 'never');
  const erase = async (): Promise<string> => {
    const erased = await post<Erasure>(url, body);
    const { operationId = null, kept = [], warnings = [] } = erased;
    if (operationId === null || kept.length + warnings.length === 0) navigate(next);
    else navigate(path`/console/operations/${operationId}`);
    return 'Erased.';
  };
  return (
    <CommandForm submit="Erase permanently" isDanger isDisabled={!preview.data} run={erase} onClose={onClose}>
      <Loaded of={preview}>{(erasure) => <Preview {...erasure} />}</Loaded>
    </CommandForm>
  );
}

function Preview(erasure: Erasure) {
  const { matched = 0, instances = [], messages = [], runId } = erasure;
  const others = runId === undefined ? messages : [{ kind: 'run', id: runId }];
  const leftCount = matched - instances.length;
  return (
    <>
      <KeptList {...erasure} />
      {leftCount > 0 && (
        <Notice tone="warn">
          This leaves {plural(leftCount, 'instance')}. Erase the person again afterwards.
        </Notice>
      )}
      <h3>{instances.length + others.length === 0 ? 'Nothing would be erased' : 'These will be erased'}</h3>
      <InstanceTable rows={instances} />
      {others.map(({ kind, id }) => (
        <div>
          {kind} <code>{id}</code>
        </div>
      ))}
    </>
  );
}

function InstanceTable({ rows = [] }: { rows: Erasure['instances'] }) {
  if (rows.length === 0) return null;
  return (
    <Table
      rows={rows}
      empty=""
      columns={[
        [
          'Instance',
          ({ id, doubt }) => (
            <TwoLines below={doubt && KEPT_BECAUSE[doubt]}>
              <InstanceLink id={id} />
            </TwoLines>
          ),
        ],
        ['Process', ({ processId }) => processId ?? '–'],
        ['Key', ({ businessKey }) => businessKey ?? '–'],
        ['State', ({ status }) => <Status value={status ?? 'deleted'} />],
      ]}
    />
  );
}

export function KeptList({
  warnings = [],
  kept = [],
  keptInstances,
}: Pick<Erasure, 'warnings' | 'kept' | 'keptInstances'>) {
  return (
    <>
      {warnings.map((warning) => (
        <Notice tone="warn">{warning}</Notice>
      ))}
      {kept.length > 0 && <h3>These stay</h3>}
      <InstanceTable rows={keptInstances} />
      {kept.map(({ kind, id, reason, columns, command }) => (
        <div>
          {kind} {kind === 'instance' ? <InstanceLink id={id} /> : <code>{id}</code>} {KEPT_BECAUSE[reason]}.
          <p class="muted">
            {columns.length > 0 && `Found in ${columns.join(', ')}. `}
            {command === null ? (
              'No command removes it now.'
            ) : (
              <>
                To remove it: <code>{command}</code>
              </>
            )}
          </p>
        </div>
      ))}
    </>
  );
}
