/** Works out uses of variables that neither a flow nor its package names, so that a mistake with them can get a warning. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { Access } from '../../../model/variables/accesses.ts';
import { takesAnyVariables } from '../../../model/variables/reads-and-writes.ts';
import { isSameVariable, racingLevel } from './concurrent-uses.ts';
import { canFollow, isAtOnce } from './positions.ts';
import type { FlowUses, UnnamedUses, Use } from './uses.ts';

/** These uses are doubtful, because they are only inferred. */
export function unnamedUsesOf(uses: FlowUses): UnnamedUses {
  const found = new Map<string, Access[]>();
  const add = ({ id }: Use, kind: Access['kind'], name: string): void => {
    const accesses = getOrAdd(found, id, () => []);
    if (!accesses.some(({ path }) => path[0] === name))
      accesses.push({ kind, path: [name], isDoubtful: true });
  };
  const open = uses.of('');
  if (!open.some(({ around }) => around.some(isAtOnce))) return found;
  for (const read of takesAnyVariables(uses.process) ? [] : uses.all)
    for (const write of onlySourcesOf(uses, read)) add(write, 'write', read.name);
  // A merged flow without input gets all variables, and writes their old values back.
  for (const write of open) {
    if (write.origin?.kind !== 'called' || write.origin.call.params !== null) continue;
    for (const name of uses.writtenNames()) add(write, 'read', name);
  }
  return found;
}

/** Returns the steps that must write what is read, because no step names the variable and nothing else can give it. */
function onlySourcesOf(uses: FlowUses, read: Use): readonly Use[] {
  const { name } = read;
  if (name === '' || read.isDoubtful === true || read.isInUndo || uses.writesOf(name).length > 0) return [];
  const possible = uses
    .of('')
    .map((open) => ({ ...open, ...uses.placed(name, open.around), path: [name] }))
    .filter((write) => (write.holder < 0 || isSameVariable(write, read)) && canFollow(write, read));
  const earlier = possible.filter((write) => racingLevel(uses, write, read) < 0);
  const sources = earlier.length > 0 ? earlier : possible;
  const isReported = sources.some(({ origin }) => origin?.kind === 'error-report');
  return isReported || new Set(sources.map(sourceOf)).size > 1 ? [] : sources;
}

/** The answers or messages of one channel have the same properties. */
function sourceOf({ id, origin }: Use): string {
  if (origin?.kind === 'message') return `channel ${origin.source.channel}`;
  const implementation = origin?.kind === 'answer' ? origin.task.implementation : null;
  return implementation?.kind === 'channel' ? `channel ${implementation.channel}` : id;
}
