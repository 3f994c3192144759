/** Reads and adds marks where a token runs. Each function does nothing in an instance without marks. */
import { isContext, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { LiveScope } from '../state/live-state.ts';
import { InstanceMarks, NO_MARKS } from './instance-marks.ts';
import type { Mark, Secrets } from './mark-types.ts';
import { atPath, CLEAN, flattened, hidden, hiddenBy, UNKNOWN } from './mark.ts';
import { masked } from './masking.ts';

/** Returns the instance's marks, and begins them if it has none yet. */
export function openMarks({ writes }: LiveScope): InstanceMarks {
  return (writes.marks ??= new InstanceMarks(NO_MARKS));
}

/** Makes the names that the scope's package declares sensitive in the instance. */
export function addDeclaredNames(scope: LiveScope): void {
  const { secrets } = scope.graph.process;
  if (secrets !== undefined) openMarks(scope).addNames(secrets.names);
}

/** Returns the cause for which any part of a value with this mark is hidden, or null. */
export function causeIn({ writes: { marks } }: LiveScope, mark: Mark, value?: Value): string | null {
  return marks && hiddenBy(flattened(mark, value, marks.names));
}

/** A record of an earlier release or of a package's own table has kept no marks, so the model says whether its store may hold a secret. */
export function markOfRecord(scope: LiveScope, store: string, kept: Secrets | undefined): Mark {
  if (kept === undefined) return hidden(scope.graph.process.secrets?.derived.get(`store:${store}`));
  if (kept.names.length > 0 || kept.body !== undefined) openMarks(scope).addNames(kept.names);
  return kept.body ?? CLEAN;
}

export function markOfVariable({ writes, graph }: LiveScope, name: string): Mark {
  return writes.marks?.of(graph.process, name) ?? CLEAN;
}

/** Returns the mark of a context whose fields are variables of the scope's process. */
export function markOfVariables({ writes, graph }: LiveScope, variables: Context): Mark {
  return writes.marks?.ofAll(graph.process, variables) ?? CLEAN;
}

/** Marks a variable, or a field inside it. */
export function markPath(
  { writes, graph }: LiveScope,
  [name, ...fields]: readonly string[],
  mark: Mark,
): void {
  if (name !== undefined) writes.marks?.add(graph.process, name, atPath(fields, mark));
}

/** Marks the variables that the fields of a context become. Call it before they are written. */
export function markMerged(scope: LiveScope, values: Value, mark: Mark): void {
  if (isContext(values)) scope.writes.marks?.addAll(scope.graph.process, values, mark);
}

/** Returns the value as the history may hold it. */
export function shownValue({ writes: { marks } }: LiveScope, value: Value, mark: Mark): Value {
  return marks === null ? value : masked(value, marks.isAll ? hidden(UNKNOWN) : mark, marks.names);
}

/** Returns variables of the scope's process as the history may hold them. */
export function shownVariables(scope: LiveScope, variables: Context): Value {
  const { marks } = scope.writes;
  if (marks === null || marks.isAll) return shownValue(scope, variables, CLEAN);
  const { process } = scope.graph;
  const shown = (name: string): Value => shownValue(scope, variables[name] ?? null, marks.of(process, name));
  return Object.fromEntries(marks.listed(process, variables).map((name) => [name, shown(name)]));
}

/** Lists the names of the variables as the history may hold them. */
export function shownNames({ writes, graph }: LiveScope, variables: Context): string {
  return (writes.marks?.listed(graph.process, variables) ?? Object.keys(variables)).join(', ');
}
