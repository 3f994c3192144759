/** These dialogs give a user task its form, and a channel its schema, while the model stays open behind them. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { OfferedChannel } from '../../../base/operate/editor.ts';
import { refresh } from '../../api/client.ts';
import { callEditor, listPackages } from '../../api/editor.ts';
import { asError, useLoad } from '../../api/use-api.ts';
import { CommandForm, Dialog } from '../../components/action.tsx';
import { Field, Select, type FormValues } from '../../components/fields.tsx';
import { Notice } from '../../components/layout.tsx';
import { Problem } from '../../components/loaded.tsx';
import { checkNewId, CREATED_LATER, fileIdOf } from '../file-ids.ts';
import { Notices, useSession, useWatched } from '../file-page.tsx';
import type { FileAddress } from '../file-session.ts';
import type { SchemaRequest } from '../panel/panel-host.ts';
import type { Session } from '../session.ts';
import { OpenSchema } from './schema-page.tsx';
import { SchemaSession } from './schema-session.ts';

interface Target {
  readonly path: string;
  /** Makes the task or the channel use a new file, once that exists. */
  readonly use?: () => unknown;
}

interface StepProps {
  session: Session;
  /** The paths of the package's forms, or of its messages. */
  paths: readonly string[];
  edit: (target: Target) => void;
  close: () => void;
}

/** No folder can have this name. */
const NEW_SCHEMA = '/';

const TITLES = { 'new-form': 'New form', form: 'Form', channel: "The channel's schema", message: 'Message' };

export function SchemaDialog({ session, request }: { session: Session; request: SchemaRequest }) {
  const { data, error } = useLoad('packages', listPackages, 'never');
  const [chosen, edit] = useState<Target>();
  // The second of two dialogs does not know which button opened the first.
  const [opener] = useState(document.activeElement);
  useLayoutEffect(() => () => void setTimeout(() => opener instanceof HTMLElement && opener.focus()), []);
  if (data === undefined) return error ? <Problem error={error} /> : null;
  const { files = [] } = data.find(({ name }) => name === session.address.package) ?? {};
  const wanted = request.kind === 'form' || request.kind === 'new-form' ? 'form' : 'message';
  const paths = files.filter(({ kind }) => kind === wanted).map(({ path }) => path);
  const own = paths.filter((path) => 'id' in request && fileIdOf(path) === request.id);
  const target = chosen ?? (own.length === 1 ? { path: own[0] ?? '' } : undefined);
  const close = (): void => session.askForSchema(null);
  if (target !== undefined)
    return <EditDialog address={{ ...session.address, path: target.path }} use={target.use} close={close} />;
  const step = { session, paths, edit, close };
  return (
    <Dialog title={TITLES[request.kind]} onClose={close}>
      {request.kind === 'new-form' && <NameForm {...step} onAdded={request.onAdded} />}
      {request.kind === 'channel' && <ChooseSchema {...step} channel={request.channel} />}
      {'id' in request && <ChooseFile {...step} paths={own} />}
    </Dialog>
  );
}

function NameForm({ session, paths, edit, close, onAdded }: StepProps & { onAdded: (id: string) => void }) {
  const create = ({ id = '' }: FormValues): Promise<string> => {
    checkNewId(id, [...(session.check?.forms ?? []), ...paths.map(fileIdOf)]);
    edit({ path: `forms/${id}.json`, use: () => onAdded(id) });
    return Promise.resolve(CREATED_LATER);
  };
  return (
    <CommandForm submit="Create" run={create} onClose={close} staysOpen>
      <Field label="Id" name="id" hint="Such as approval. It also names the file." isRequired />
    </CommandForm>
  );
}

function ChooseSchema({ session, paths, edit, close, channel }: StepProps & { channel: OfferedChannel }) {
  const [choice, choose] = useState(channel.schema ?? NEW_SCHEMA);
  const folders = [...new Set([...paths.map(fileIdOf), channel.schema].flatMap((id) => id ?? []))];
  const use = (schema: string | null): Promise<unknown> =>
    callEditor('set-channel-schema', { package: session.address.package, channel: channel.name, schema });
  const run = async ({ id = '' }: FormValues): Promise<string> => {
    if (choice === NEW_SCHEMA) {
      checkNewId(id, folders);
      edit({ path: `schemas/${id}/default.json`, use: () => use(id) });
      return CREATED_LATER;
    }
    await use(choice || null);
    close();
    return 'The channel is saved.';
  };
  return (
    <CommandForm submit={choice === NEW_SCHEMA ? 'Create' : 'Save'} run={run} onClose={close} staysOpen>
      <Select
        label="Schema"
        hint={`The channel ${channel.name} refuses whatever does not fit it.`}
        value={choice}
        options={[[NEW_SCHEMA, 'A new schema'], ...folders.map((id) => [id, id] as const), ['', 'No schema']]}
        onChange={choose}
      />
      {choice === NEW_SCHEMA && (
        <Field label="Id" name="id" initial={channel.name} hint="It also names the folder." isRequired />
      )}
    </CommandForm>
  );
}

/** A folder has a schema for each type of message. */
function ChooseFile({ paths, edit, close }: StepProps) {
  return (
    <div class="stack">
      {paths.length === 0 && (
        <Notice>Only JSON Schemas are edited here, and the package has none of this name.</Notice>
      )}
      {paths.map((path) => (
        <button key={path} type="button" onClick={() => edit({ path })}>
          {path}
        </button>
      ))}
      <div class="row end">
        <button type="button" onClick={close}>
          Close
        </button>
      </div>
    </div>
  );
}

interface EditProps {
  address: FileAddress;
  use: Target['use'];
  close: () => void;
}

function EditDialog({ address, use, close }: EditProps) {
  const session = useSession(() => new SchemaSession(address));
  const watched = useWatched(session);
  const [refusal, setRefusal] = useState<Error>();
  const body = useRef<HTMLDivElement>(null);
  // The dialog opens before the file has loaded.
  useLayoutEffect(
    () => body.current?.querySelector<HTMLElement>('.schema-rows :is(input, button)')?.focus(),
    [session.model === null],
  );
  const finish = async (): Promise<void> => {
    try {
      if (session.model?.version) await use?.();
      close();
      refresh();
    } catch (thrown) {
      setRefusal(asError(thrown));
    }
  };
  const leave = (): void => {
    if (session.hasUnsavedWork() && !confirm('Your changes are not saved. Close and lose them?')) return;
    // Ctrl+S may have created the file.
    if (refusal === undefined) void finish();
    else close();
  };
  const save = async (): Promise<void> => {
    if (await session.save()) await finish();
  };
  const error = refusal ?? session.fileError ?? session.checkError;
  return (
    <Dialog title={address.path} onClose={leave} staysOpen>
      <div class="stack schema-dialog" ref={body}>
        {error && <Problem error={error} />}
        <Notices session={session} watched={watched} />
        {session.findings
          .filter(({ file }) => file === address.path)
          .map(({ message }) => (
            <Notice key={message} tone="warn">
              {message}
            </Notice>
          ))}
        <OpenSchema session={session} />
        <div class="row end">
          <button type="button" onClick={leave}>
            Close
          </button>
          <button type="button" class="primary" onClick={() => void save()}>
            Save
          </button>
        </div>
      </div>
    </Dialog>
  );
}
