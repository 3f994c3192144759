/** Refuses a flow that reads a variable after the loop that owned it, or that races on a variable. */
import type { Finding } from '../../../../base/engine-error.ts';
import { shown } from '../../../data/xml/shown.ts';
import { takesAnyVariables } from '../../../model/variables/reads-and-writes.ts';
import { runScopesOf, type LateRead } from '../../../model/variables/run-scopes.ts';
import { RENDERED_TEXT } from '../../../model/variables/template-names.ts';
import type { Flow, Step } from '../flow.ts';
import { racersOf, racingLevel } from './concurrent-uses.ts';
import { isWrite, type FlowUses, type Use } from './uses.ts';

/** A finding about one variable at one step. */
export interface VariableFinding extends Omit<Finding, 'place'> {
  readonly id: string;
  readonly name: string;
}

/** Steps write these names unasked, so they matter only to a flow that reads them. So do the properties of a merged result. */
const DEFAULT_NAMES: readonly string[] = ['payload', 'validation', RENDERED_TEXT];

export function refusalsOf(flow: Flow, uses: FlowUses): readonly VariableFinding[] {
  const { lateReads } = runScopesOf(uses.process);
  return [
    // Of two warnings about one name at one step, the later is kept. So advice comes first.
    ...lateReads.filter(({ isWaiting }) => isWaiting).flatMap((read) => lateWait(uses, read) ?? []),
    ...lateReads
      .filter(({ isWaiting }) => !isWaiting)
      .map(({ node, access, loopId }) => outOfScope(node.id, access, loopId)),
    ...(takesAnyVariables(uses.process) ? [] : uses.all.flatMap((use) => strayRead(uses, use) ?? [])),
    ...unsharedUses(flow, uses).flatMap((use) => race(uses, use) ?? []),
  ];
}

function unsharedUses({ variables }: Flow, uses: FlowUses): readonly Use[] {
  const shared = new Set(variables.flatMap(({ name, isShared }) => (isShared === true ? [name.text] : [])));
  return uses.all.filter(({ name }) => name !== '' && !shared.has(name));
}

function outOfScope(
  id: string,
  { path, isDoubtful }: Pick<Use, 'path' | 'isDoubtful'>,
  loopId: string,
): VariableFinding {
  const [name = ''] = path;
  const remedy = isDoubtful
    ? `if a property is meant, name it as in item.${name} or payload.${name}`
    : `give the loop collect: { <list>: ${name} } and read the list, or set or declare ${name} before the loop`;
  const message = `${shown(name)} belongs to each run of ${shown(loopId)}, so ${shown(id)} cannot read it; ${remedy}`;
  return {
    code: 'SUTRA.FLOWS.VARIABLE_OUT_OF_SCOPE',
    severity: isDoubtful ? 'warning' : 'error',
    message,
    id,
    name,
  };
}

/** A wait may get its variable later, so it gets only advice. It gets none if a step outside the loops may write the variable meanwhile. */
function lateWait(uses: FlowUses, { node, access, loopId }: LateRead): VariableFinding | null {
  const finding = outOfScope(node.id, access, loopId);
  if (uses.writesOf(finding.name).some(({ holder, mayRace }) => holder < 0 && mayRace)) return null;
  return { ...finding, severity: 'warning', isAdvice: true };
}

/** Finds a read that only a step inside some other loop or handler could satisfy, such as a user task with a field of that name. */
function strayRead(uses: FlowUses, read: Use): VariableFinding | null {
  const { process } = uses;
  if (isWrite(read) || read.isDoubtful === true || read.isSurelyWritten) return null;
  if (process.variables.has(read.name)) return null;
  if (read.around.some(({ step }) => step.verb === 'for-each' && step.item.text === read.name)) return null;
  const named = uses.writesOf(read.name);
  const open = uses.of('').filter(({ origin }) => named.length === 0 || origin?.kind !== 'error-report');
  const holders = [...named, ...open].map((write) => write.around[write.holder]);
  const isVisible = holders.some(
    (holder) => holder === undefined || read.around.some(({ steps }) => steps === holder.steps),
  );
  const isNamed = [...named, ...open].some(({ origin }) => origin?.kind !== 'error-report');
  if (isVisible || !isNamed) return null;
  const owner = holders[0]?.step;
  return owner?.verb === 'try' ? strayMessage(read) : outOfScope(read.id, read, owner?.id.text ?? '');
}

function strayMessage({ id, name }: Use): VariableFinding {
  const message = `${shown(name)} belongs to each run of a handler with continue: true, so ${shown(id)} cannot read it; let the handler set another variable to the value`;
  return { code: 'SUTRA.FLOWS.VARIABLE_OUT_OF_SCOPE', severity: 'error', message, id, name };
}

function race(uses: FlowUses, write: Use): VariableFinding | null {
  const { name, id } = write;
  if (!isWrite(write) || !write.mayRace) return null;
  const isUnread = uses.of(name).length === uses.writesOf(name).length;
  if (isUnread && (DEFAULT_NAMES.includes(name) || uses.writesOf(name).every(({ isMerged }) => isMerged)))
    return null;
  const levelOf = (other: Use): number =>
    write.kind === 'update' && other.kind === 'update' ? -1 : racingLevel(uses, write, other);
  const racing = (isDoubtful: boolean): Use | undefined =>
    uses.of(name).find((each) => (each.isDoubtful ?? false) === isDoubtful && levelOf(each) >= 0);
  const other = racing(false) ?? racing(true);
  if (other === undefined) return null;
  const step = write.around[levelOf(other)]?.step;
  const remedy = remedyOf(uses, write, step);
  const message = `${shown(id)} ${write.isDoubtful ? 'seems to write' : 'writes'} ${shown(name)} while ${racersOf(step)} ${isWrite(other) ? 'writes' : 'reads'} it in ${shown(other.id)}, so the result depends on their order; ${remedy}, or declare ${name}: { shared: true } under variables`;
  return {
    code: 'SUTRA.FLOWS.VARIABLE_RACE',
    severity: write.isDoubtful === true || other.isDoubtful === true ? 'warning' : 'error',
    message,
    id,
    name,
  };
}

function remedyOf({ process }: FlowUses, { name, isMerged, origin }: Use, racing: Step | undefined): string {
  if (isMerged === true) return 'give the step an output instead of merge';
  if (origin?.kind === 'person' && origin.task.details?.output === undefined)
    return `give the task an output of its own${racing?.verb === 'for-each' ? ' and collect it' : ''}`;
  if (racing?.verb !== 'for-each') return 'give each its own name';
  if (runScopesOf(process).byLoopId.get(racing.id.text)?.assumed.has(name) === true)
    return 'it is read first, so it counts as given from outside: set it at the beginning of the run';
  return `${process.variables.has(name) ? 'declare it with per-run: true' : 'use a new name'} and collect it`;
}
