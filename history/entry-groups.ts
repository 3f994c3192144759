/** Splits a history into groups: entries that follow each other in one turn, and belong to one visit to an element. */
import type { ShownEntry } from './shown-entries.ts';

export interface EntryGroup {
  /** The first entry that names the element, or the only entry if it is about the whole instance. */
  readonly head: ShownEntry;
  readonly entries: ShownEntry[];
  /** The entry with which the visit begins, if the group has it. */
  entering: ShownEntry | undefined;
  /** The entry with which the visit ends, if the group has it. */
  leaving: ShownEntry | undefined;
}

const LEAVING: ReadonlySet<string> = new Set(['completed', 'interrupted', 'exited', 'moved']);
/** The entry of each of these commands says no more than the entry after it, except for its actor. */
const IMPLIED_COMMANDS: ReadonlySet<unknown> = new Set([
  'start',
  'completeUserTask',
  'assignUserTask',
  'updateUserTask',
]);
/** An event throws after it has completed. */
const THROWS: ReadonlySet<string> = new Set([
  'errorThrown',
  'escalationThrown',
  'signalThrown',
  'compensationThrown',
]);
const SPLITTING: ReadonlySet<unknown> = new Set(['parallelGateway', 'inclusiveGateway', 'complexGateway']);

export function isOfInstance({ event, elementId }: ShownEntry): boolean {
  return elementId === null || event === 'started';
}

/** A gateway has no entries but those of the flows that it takes. */
function isLeaving({ event, element }: ShownEntry): boolean {
  return LEAVING.has(event) || (event === 'flowTaken' && element?.kind.endsWith('Gateway') === true);
}

/** Leaves out the entries that no turn wrote. */
export function groupsOf(all: readonly ShownEntry[]): readonly EntryGroup[] {
  const entries = all.filter(({ turn }) => turn !== null);
  const groups: EntryGroup[] = [];
  let causes: ShownEntry[] = [];
  for (const [index, entry] of entries.entries()) {
    const isCause = entry.event === 'messageUnbuffered' || IMPLIED_COMMANDS.has(entry.detail['command']);
    if (isCause && entry.elementId === null && entries[index + 1]?.turn === entry.turn) {
      causes.push(entry);
      continue;
    }
    let group = groups.at(-1);
    if (group === undefined || !continues(group, entry)) {
      group = { head: entry, entries: [], entering: undefined, leaving: undefined };
      groups.push(group);
    }
    group.entries.push(...causes, entry);
    causes = [];
    if (entry.event === 'entered') group.entering = entry;
    if (isLeaving(entry)) group.leaving = entry;
  }
  return groups;
}

function continues({ head, entries, entering, leaving }: EntryGroup, entry: ShownEntry): boolean {
  const { turn, event, elementId, calledProcessId, element, detail } = entry;
  if (isOfInstance(head) || isOfInstance(entry) || turn !== head.turn) return false;
  if (elementId !== head.elementId || calledProcessId !== head.calledProcessId) return false;
  const iterations = entries.at(-1)?.detail['iterations'];
  if (iterations !== undefined && 'iterations' in detail && iterations !== detail['iterations']) return false;
  if (leaving !== undefined && THROWS.has(event)) return !('loopCounter' in leaving.detail);
  if (leaving !== undefined) return event === 'flowTaken' && SPLITTING.has(element?.kind);
  // Each of these entries is written once for each token.
  if (event === 'retried' || event === 'elementMigrated') return false;
  if (entering === undefined) return true;
  return (
    event !== 'entered' && (!isLeaving(entry) || detail['loopCounter'] === entering.detail['loopCounter'])
  );
}

/** Returns the first detail of this name among the entries. */
export function detailIn(entries: readonly ShownEntry[], name: string): unknown {
  return entries.find(({ detail }) => (detail[name] ?? null) !== null)?.detail[name];
}
