/** This page edits a BPMN file, or shows a model that is edited elsewhere. It is the entry of a chunk of its own. */
import { useState } from 'preact/hooks';
import { Notice } from '../components/layout.tsx';
import { ChannelDialog } from './channel-dialog.tsx';
import { FilePage, SaveButton, useSession, useWatched } from './file-page.tsx';
import type { FileAddress } from './file-session.ts';
import { SchemaDialog } from './schema/schema-dialog.tsx';
import { Session } from './session.ts';
import { Trial } from './trial.tsx';
import { Workbench } from './workbench.tsx';

export function ModelPage(address: FileAddress) {
  const session = useSession(() => new Session(address));
  const watched = useWatched(session);
  const [isTrying, setTrying] = useState(false);
  const { model } = session;
  const actions = isTrying ? (
    <button type="button" onClick={() => setTrying(false)}>
      Back to the model
    </button>
  ) : (
    <>
      <SaveButton session={session} />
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
    <FilePage session={session} watched={watched} actions={actions}>
      {model?.kind === 'editable' && model.undrawn.length > 0 && (
        <Notice tone="warn">
          <p class="clamp">
            These elements run and are kept, but the file's diagram lacks them: {model.undrawn.join(', ')}
          </p>
        </Notice>
      )}
      <Workbench session={session} isHidden={isTrying} />
      {isTrying && <Trial session={session} revision={watched.revision} />}
      <ChannelDialog session={session} />
      {session.schemaRequest && <SchemaDialog session={session} request={session.schemaRequest} />}
    </FilePage>
  );
}
