/** Shows a change that a migration does not apply, with the command that does. */
export function MigrationNote({ message, command }: { message: string; command: string | null }) {
  return (
    <>
      <p>Note that {message}.</p>
      {command !== null && (
        <p>
          After the migration: <code>{command}</code>
        </p>
      )}
    </>
  );
}
