/** The notes of a migration, which its answer, its preview and an operation have. */
import { NOTE_KINDS } from '../../../../engine/core/migration/notes/note.ts';
import { listOf, object, oneOf, orNull, text } from './parts.ts';

export const noteFields = {
  kind: oneOf(NOTE_KINDS),
  processId: text,
  elementId: orNull(text),
  message: text,
  command: {
    ...orNull(text),
    description:
      'Applies the change after the migration. Null: no command can, or it could repeat an effect.',
  },
};

export const notes = {
  'notes?': {
    ...listOf(object(noteFields)),
    description:
      'Changes of the new version that a migration does not apply to the instance. They refuse nothing.',
  },
};
