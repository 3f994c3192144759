/** This page edits the JSON Schema of a form or a message. It is the entry of a chunk of its own. */
import { FilePage, Findings, useSession, useWatched } from '../file-page.tsx';
import type { FileAddress } from '../file-session.ts';
import { SchemaEditor } from './schema-editor.tsx';
import { SchemaSession } from './schema-session.ts';

export function SchemaPage(address: FileAddress) {
  const session = useSession(() => new SchemaSession(address));
  const watched = useWatched(session);
  return (
    <FilePage session={session} watched={watched}>
      <div class="card workbench">
        <div class="schema-page">
          <OpenSchema session={session} />
        </div>
        <Findings session={session} />
      </div>
    </FilePage>
  );
}

export function OpenSchema({ session }: { session: SchemaSession }) {
  if (session.model?.kind !== 'editable') return null;
  return (
    <SchemaEditor
      key={session.loadCount}
      text={session.json}
      isForm={/^forms\//i.test(session.address.path)}
      onChange={(text) => session.change(text)}
    />
  );
}
