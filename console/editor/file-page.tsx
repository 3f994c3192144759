/** The frame that the pages of all kinds of file share: saving, the file's state, conflicts and findings. */
import type CommandStack from 'diagram-js/lib/command/CommandStack';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useReducer, useState } from 'preact/hooks';
import type { EditedPackage } from '../../base/operate/editor.ts';
import { capitalized } from '../../base/quote-text.ts';
import { listPackages } from '../api/editor.ts';
import { useLoad } from '../api/use-api.ts';
import { IconButton } from '../components/icon.tsx';
import { Empty, Notice, Page } from '../components/layout.tsx';
import { Problem } from '../components/loaded.tsx';
import { Status } from '../components/values.tsx';
import { guardUnsavedWork } from '../shell/location.ts';
import type { FileSession } from './file-session.ts';

interface FilePageProps {
  session: FileSession;
  watched: Watched;
  /** Default: the button that saves. */
  actions?: ComponentChildren;
  children: ComponentChildren;
}

export function FilePage({ session, watched, actions, children }: FilePageProps) {
  const error = session.fileError ?? watched.error ?? session.checkError;
  return (
    <div class="editor">
      <Page
        title={session.address.path}
        parent={[session.address.package, '/console/editor']}
        badge={<SaveState session={session} watched={watched} />}
        actions={actions ?? <SaveButton session={session} isPrimary />}
      >
        {error && <Problem error={error} />}
        <Notices session={session} watched={watched} />
        {children}
      </Page>
    </div>
  );
}

export function SaveButton({ session, isPrimary = false }: { session: FileSession; isPrimary?: boolean }) {
  if (session.model?.kind !== 'editable') return null;
  return (
    <button
      type="button"
      class={isPrimary ? 'primary' : ''}
      title="Ctrl+S"
      onClick={() => void session.save()}
    >
      Save
    </button>
  );
}

export function UndoButtons({ commands }: { commands: CommandStack }) {
  return (
    <>
      <IconButton name="undo" label="Undo" isDisabled={!commands.canUndo()} onClick={() => commands.undo()} />
      <IconButton name="redo" label="Redo" isDisabled={!commands.canRedo()} onClick={() => commands.redo()} />
    </>
  );
}

/** Returns a `ref` that puts an element of a library into the page. */
export function hold(child: HTMLElement) {
  return (parent: HTMLElement | null): void => {
    if (child.parentElement !== parent) parent?.append(child);
  };
}

interface Watched extends Pick<EditedPackage, 'revision' | 'outcome'> {
  readonly error: Error | null;
}

/** Polls the state of the file's package, and has the session read the file whenever the package changes. */
export function useWatched(session: FileSession): Watched {
  const { data, error = null } = useLoad('packages', listPackages);
  const { revision = '', outcome = null } = data?.find(({ name }) => name === session.address.package) ?? {};
  useLayoutEffect(() => void session.follow(revision), [revision]);
  return { revision, outcome: revision === session.outdatedRevision ? null : outcome, error };
}

export function useSession<Session extends FileSession>(create: () => Session): Session {
  const [session] = useState(create);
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
  session: FileSession;
  watched: Watched;
}

function SaveState({ session: { isDirty, model }, watched }: StateProps) {
  if (model === null) return null;
  if (isDirty || model.version === null) return <Status value="Not saved" tone="warn" />;
  if (watched.outcome?.deploymentId === null) return <Status value="Saved, but not deployed" tone="bad" />;
  return <Status value={watched.outcome ? 'Saved and deployed' : 'Saved'} tone="good" />;
}

export function Notices({ session, watched }: StateProps) {
  const { model, hasConflict, copy, check, isDirty } = session;
  // Lint cannot foresee every refusal of the engine.
  const isUnexplained = !isDirty && check?.findings.every(({ severity }) => severity !== 'error') === true;
  const refusal = isUnexplained ? watched.outcome?.errors[0] : undefined;
  return (
    <>
      {model?.kind === 'shown' && <Notice>{model.reason}</Notice>}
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

export function Findings({ session }: { session: FileSession }) {
  const { findings, check } = session;
  return (
    <section class="findings" aria-label="Findings">
      {check !== null && findings.length === 0 && <Empty>Lint finds nothing.</Empty>}
      {findings.map((finding) => (
        <button
          key={[finding.elementId, finding.fieldId, finding.trail, finding.message].join()}
          type="button"
          title={finding.code}
          onClick={() => session.reveal(finding)}
        >
          <Status value={finding.severity} tone={finding.severity === 'error' ? 'bad' : 'warn'} />
          <span>
            <strong>{finding.trail.join(' › ')}</strong> {capitalized(finding.message)}
          </span>
        </button>
      ))}
    </section>
  );
}
