/** The answer to an erasure. It gives the command that removes each thing that was kept. */
import type { Erased } from '../../../engine/intake/erasure/erasure.ts';
import type { KeptList } from '../../../engine/intake/erasure/open-erasure.ts';
import type { JudgedInstance } from '../../../engine/intake/erasure/ownership.ts';
import type { Kept } from '../../../engine/intake/erasure/search-state.ts';

/** The field `mentions` has only these kinds, whose ids are UUIDs. The field `kept` has all. */
export const MESSAGE_KINDS: readonly string[] = [
  'dead-letter',
  'waiting-message',
  'buffered-message',
  'sent-message',
  'incident',
  'operation',
];

const COMMANDS: Readonly<Record<string, readonly string[]>> = {
  instance: ['instance', 'erase'],
  run: ['job', 'erase'],
  'dead-letter': ['dead-letter', 'discard'],
  'buffered-message': ['message', 'discard'],
  principal: ['principal', 'delete'],
};

export function erasureView(erased: Erased, isDryRun: boolean): object {
  const { operationId, rowCounts, messages, kept } = erased;
  return {
    erased: !isDryRun,
    operationId,
    // A sensitive value in a key can be hidden only while its instance exists.
    ...(isDryRun && {
      instances: erased.instances.map(instanceView),
      keptInstances: erased.spared.map(instanceView),
    }),
    rowCounts,
    messages,
    mentions: kept.filter(({ kind }) => MESSAGE_KINDS.includes(kind)).map(({ kind, id }) => ({ kind, id })),
    ...keptView(erased),
  };
}

function instanceView({ id, processId, businessKey, status, doubt }: JudgedInstance): object {
  return { id, processId, businessKey, status, doubt };
}

export function keptView({ tenant, kept, warnings }: KeptList): object {
  return {
    kept: kept.map((each) => {
      const { kind, id, reason, columns } = each;
      const words = commandFor(each, tenant ?? '');
      const command = words === null ? null : ['sutra', ...words.map(shellWord)].join(' ');
      return { kind, id, reason, columns: columns.toSorted(), command };
    }),
    warnings,
  };
}

function commandFor(
  { kind, id, place: { module }, isErasable }: Kept,
  tenant: string,
): readonly string[] | null {
  const own = COMMANDS[kind];
  if (own !== undefined) return [...own, id];
  if (kind === 'schedule') return ['schedule', 'delete', id, '--tenant', tenant, '--module', module ?? ''];
  return isErasable ? ['instance', 'erase', '--mention', `${kind}=${id}`, '--tenant', tenant] : null;
}

/** The key of a record is a user's text, and must stay text when the command is pasted into a POSIX shell. */
function shellWord(word: string): string {
  return /^[\w.=-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}
