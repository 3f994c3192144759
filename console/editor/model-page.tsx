/** This page edits a BPMN file, or shows a model that is edited elsewhere. It is the entry of the editor's own chunk. */
import { useLayoutEffect, useReducer, useState } from 'preact/hooks';
import type { EditedPackage } from '../../base/operate/editor.ts';
import { listPackages } from '../api/editor.ts';
import { useLoad } from '../api/use-api.ts';
import { Notice, Page } from '../components/layout.tsx';
import { Problem } from '../components/loaded.tsx';
import { Status } from '../components/values.tsx';
import { guardUnsavedWork } from '../shell/location.ts';
import { ChannelDialog } from './channel-dialog.tsx';
import { Session, type ModelAddress } from './session.ts';
import { Trial } from './trial.tsx';
import { Workbench } from './workbench.tsx';

export function ModelPage(address: ModelAddress) {
  const session = useSession(address);
  const packages = useLoad('packages', listPackages);
  const watched = packages.data?.find(({ name }) => name === address.package);
  const [isTrying, setTrying] = useState(false);
  useLayoutEffect(() => void session.follow(), [watched?.revision]);
  const error = session.fileError ?? packages.error ?? session.checkError;
  const actions = isTrying ? (
    <button type="button" onClick={() => setTrying(false)}>
      Back to the model
    </button>
  ) : (
    <>
      {session.model?.kind === 'editable' && (
        <button type="button" title="Ctrl+S" onClick={() => void session.save()}>
          Save
        </button>
      )}
      <button
        type="button"
        class="primary"
        disabled={session.check === null}
        onClick={() => void session.save().then(setTrying)}
      >
        Try it
      </button>
    </>
  );
  return (
    <div class="editor">
      <Page
        title={address.path}
        parent={[address.package, '/console/editor']}
        badge={<SaveState session={session} watched={watched} />}
        actions={actions}
      >
        {error && <Problem error={error} />}
        <Notices session={session} watched={watched} />
        <Workbench session={session} isHidden={isTrying} />
        {isTrying && <Trial session={session} revision={watched?.revision ?? ''} />}
        <ChannelDialog session={session} />
      </Page>
    </div>
  );
}

function useSession(address: ModelAddress): Session {
  const [session] = useState(() => new Session(address));
  const [, render] = useReducer<number, null>((count) => count + 1, 0);
  useLayoutEffect(() => {
    const listening = new AbortController();
    const saveOnKey = (event: KeyboardEvent): void => {
      if (event.key !== 's' || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      void session.save();
    };
    addEventListener('keydown', saveOnKey, { capture: true, signal: listening.signal });
    guardUnsavedWork(() => session.hasUnsavedWork(), listening.signal);
    session.subscribe(() => render(null));
    return () => {
      listening.abort();
      session.close();
    };
  }, []);
  return session;
}

interface StateProps {
  session: Session;
  watched: EditedPackage | undefined;
}

function SaveState({ session: { isDirty, model }, watched }: StateProps) {
  if (model === null) return null;
  if (isDirty || model.version === null) return <Status value="Not saved" tone="warn" />;
  if (watched?.outcome?.deploymentId === null) return <Status value="Saved, but not deployed" tone="bad" />;
  return <Status value={watched?.outcome ? 'Saved and deployed' : 'Saved'} tone="good" />;
}

function Notices({ session, watched }: StateProps) {
  const { model, hasConflict, copy, check, isDirty } = session;
  // Lint cannot foresee every refusal of the engine.
  const isUnexplained = !isDirty && check?.findings.every(({ severity }) => severity !== 'error') === true;
  const refusal = isUnexplained ? watched?.outcome?.errors[0] : undefined;
  return (
    <>
      {model?.kind === 'shown' && <Notice>{model.reason}</Notice>}
      {model?.kind === 'editable' && model.undrawn.length > 0 && (
        <Notice tone="warn">
          <p class="clamp">
            These elements run and are kept, but the file's diagram lacks them: {model.undrawn.join(', ')}
          </p>
        </Notice>
      )}
      {refusal !== undefined && <Notice tone="bad">Not deployed: {refusal}</Notice>}
      {copy !== null && (
        <Notice>
          <p>
            The other version is kept as <code>{copy}</code>, which is not deployed.
          </p>
        </Notice>
      )}
      {hasConflict && (
        <Notice tone="warn">
          <div class="row">
            <p>The file has changed on disk. Choose a version, and the other is kept as a copy beside it.</p>
            <button type="button" onClick={() => void session.save('mine')}>
              Save mine
            </button>
            <button type="button" onClick={() => void session.save('disk')}>
              Load the file
            </button>
          </div>
        </Notice>
      )}
    </>
  );
}
