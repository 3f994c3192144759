/** The dialogs that erase an instance, a person or a run. Each first shows the result of a dry run. */
import { useState } from 'preact/hooks';
import { post } from '../api/client.ts';
import { useCan } from '../api/session.ts';
import { useLoad } from '../api/use-api.ts';
import { CommandForm, DialogButton } from '../components/action.tsx';
import { Field, valuesOf, type FormValues } from '../components/fields.tsx';
import { plural } from '../components/format.ts';
import { Notice } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { navigate } from '../shell/location.ts';

interface Named {
  kind: string;
  id: string;
}

interface Erasure {
  instanceId?: string;
  instanceIds?: readonly string[];
  matched?: number;
  runId?: string;
  messages?: readonly Named[];
  kept?: readonly (Named & { columns: readonly string[]; command: string | null })[];
  warnings: readonly string[];
}

interface EraseProps {
  url: string;
  /** The console opens this address after the erasure. */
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
  if (person !== undefined)
    return (
      <Confirmation url="/admin/subjects/erase" body={person} next="/console/instances" onClose={onClose} />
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

function Confirmation({ url, body, next, onClose }: EraseProps & { body: FormValues; onClose: () => void }) {
  const preview = useLoad(url, () => post<Erasure>(url, { ...body, dryRun: true }), 'never');
  const erase = async (): Promise<string> => {
    await post(url, body);
    navigate(next);
    return 'Erased.';
  };
  const isEmpty = preview.data === undefined || erasedIn(preview.data).length === 0;
  return (
    <CommandForm submit="Erase permanently" isDanger isDisabled={isEmpty} run={erase} onClose={onClose}>
      <Loaded of={preview}>{(erasure) => <Preview {...erasure} />}</Loaded>
    </CommandForm>
  );
}

function erasedIn({ instanceId, instanceIds, runId, messages = [] }: Erasure): readonly Named[] {
  if (runId !== undefined) return [{ kind: 'run', id: runId }];
  const ids = instanceId === undefined ? (instanceIds ?? []) : [instanceId];
  return [...ids.map((id) => ({ kind: 'instance', id })), ...messages];
}

function Preview(erasure: Erasure) {
  const { warnings, kept = [], matched = 0, instanceIds = [] } = erasure;
  const erased = erasedIn(erasure);
  const leftCount = matched - instanceIds.length;
  return (
    <>
      {warnings.map((warning) => (
        <Notice tone="warn">{warning}</Notice>
      ))}
      {leftCount > 0 && (
        <Notice tone="warn">
          This leaves {plural(leftCount, 'instance')}. Erase the person again afterwards.
        </Notice>
      )}
      <h3>{erased.length === 0 ? 'Nothing would be erased' : 'These will be erased'}</h3>
      {erased.map(({ kind, id }) => (
        <div>
          {kind} <code>{id}</code>
        </div>
      ))}
      {kept.length > 0 && <h3>These have the same text and stay, because they may be somebody else’s</h3>}
      {kept.map(({ kind, id, columns, command }) => (
        <div>
          {kind} <code>{id}</code>
          <p class="muted">
            Found in {columns.join(', ')}.{' '}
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
