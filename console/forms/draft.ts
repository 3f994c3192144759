/** Keeps a person's entries across a reload. Only changed fields are kept, so the others show the variables as they are then. */
import type { Draft } from '../api/drafts.ts';
import { fieldsOf, isList, isSame, setAt, valueAt, type Component, type Data } from './data.ts';

/** The entries of a draft, by each field's dotted path. The entry of a list also has the rows that the list began with. */
type Entries = Record<string, { value: unknown; before?: unknown }>;

/** Returns whether any field has changed. */
export function saveEntries(draft: Draft, schema: Component, initial: Data, data: Data): boolean {
  const entries = fieldsOf(schema).flatMap(({ field, path }) => {
    const [before, value] = [valueAt(initial, path), valueAt(data, path)];
    if (field.type === 'expression' || isSame(before, value)) return [];
    return [[path.join('.'), isList(field) ? { value, before } : { value }] as const];
  });
  draft.write(entries.length === 0 ? null : JSON.stringify(Object.fromEntries(entries)));
  return entries.length > 0;
}

/** Applies a saved draft to a form's initial data. The returned `note` tells the user which entries could not be restored. */
export function restoreEntries(draft: Draft, schema: Component, initial: Data): { data: Data; note: string } {
  const entries = JSON.parse(draft.read() ?? '{}') as Entries;
  const data = structuredClone(initial);
  const notes = [];
  for (const { field, path } of fieldsOf(schema)) {
    const name = path.join('.');
    const entry = Object.hasOwn(entries, name) ? entries[name] : undefined;
    if (entry === undefined) continue;
    if (isList(field) && !isSame(entry.before, valueAt(initial, path)))
      notes.push(`The list ${name} has changed, so your entries in it were not restored.`);
    else setAt(data, path, entry.value);
  }
  // form-js gives each chosen file a key that begins with `files::`.
  if (JSON.stringify(entries).includes('"files::'))
    notes.push('Choose your files again: a reload forgets them.');
  return { data, note: notes.join(' ') };
}
