/** This page edits the JSON Schema of a form or a message. It is the entry of a chunk of its own. */
import { FilePage, Findings, useSession, useWatched } from '../file-page.tsx';
import type { FileAddress } from '../file-session.ts';
import { SchemaSession } from './schema-session.ts';

export function SchemaPage(address: FileAddress) {
  const session = useSession(() => new SchemaSession(address));
  const watched = useWatched(session);
  return (
    <FilePage session={session} watched={watched}>
      <div class="card workbench">
        {session.model?.kind === 'editable' && (
          <textarea
            aria-label="JSON Schema"
            value={session.json}
            onInput={({ currentTarget }) => session.change(currentTarget.value)}
          />
        )}
        <Findings session={session} />
      </div>
    </FilePage>
  );
}
