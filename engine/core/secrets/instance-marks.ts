/**
 * The marks of an instance: the names that are declared sensitive, and the variables that came from them.
 *
 * M1 Marks belong to names and only grow. So a value that a loop, an undo step or a repair keeps needs none of its own.
 * M2 A declared name is sensitive in all processes of the instance, from the time at which its package first runs there.
 * M3 `sensitive: false` and `shows` are applied when a mark is read, so a migration can add them or take them back.
 * M4 An instance that meets no secret has no marks, and pays nothing.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { Mark } from './mark-types.ts';
import {
  CLEAN,
  fieldOf,
  hidden,
  hiddenBy,
  isClean,
  join,
  showing,
  showingFields,
  UNKNOWN,
  withFields,
  type Names,
} from './mark.ts';
import { masked } from './masking.ts';
import { mentionedNamesOf } from './model-names.ts';

export interface StoredMarks {
  readonly names: readonly string[];
  readonly variables: readonly MarkedVariable[];
  /** A hidden value has been merged into the variables of each of these processes, for this cause. */
  readonly merges?: readonly (readonly [processId: string, cause: string])[];
  /** A request, reply, signal or user task has held this secret, so any message from outside may be a callback that repeats it. */
  readonly givenAway?: string;
  /** Everything is hidden. An earlier release has begun the instance, or it has too many marks. */
  readonly isAll?: true;
}

/** A name is unlisted if a hidden value has brought it, and the model does not mention it. It may then be data itself. */
type MarkedVariable = readonly [processId: string, name: string, mark: Mark, isUnlisted?: true];

/** What a reader gets of the variables of a scope. */
export interface ShownVariables {
  readonly variables: Context;
  /** Maps the name of each hidden variable to its cause. */
  readonly hiddenBy: Readonly<Record<string, string>>;
  /** There may be further variables, whose names came from this secret. */
  readonly unlistedBy: string | null;
}

/** Every turn reads and writes all marks. Only merged data under ever new keys reaches this number, which is a guess. */
export const MAX_MARKED_VARIABLES = 2_000;

export const NO_MARKS: StoredMarks = { names: [], variables: [] };
export const ALL_MARKED: StoredMarks = { ...NO_MARKS, isAll: true };

export class InstanceMarks {
  #stored: StoredMarks;
  #names: Names;
  readonly #variables = new Map<string, Map<string, MarkedVariable>>();
  #count: number;
  #isChanged = false;

  constructor(stored: StoredMarks) {
    this.#stored = stored;
    this.#names = new Set(stored.names);
    this.#count = stored.variables.length;
    for (const entry of stored.variables) this.#variablesOf(entry[0]).set(entry[1], entry);
  }

  get names(): Names {
    return this.#names;
  }

  get isAll(): boolean {
    return this.#stored.isAll === true;
  }

  get givenAway(): string | null {
    return this.isAll ? UNKNOWN : (this.#stored.givenAway ?? null);
  }

  stored(): StoredMarks {
    if (this.isAll || !this.#isChanged) return this.#stored;
    return {
      ...this.#stored,
      variables: [...this.#variables.values()].flatMap((each) => [...each.values()]),
    };
  }

  /** Returns the mark of a variable of the process. */
  of(process: ProcessDefinition, name: string): Mark {
    if (this.isAll) return hidden(UNKNOWN);
    const mark = this.#names.has(name)
      ? hidden(name)
      : (this.#variables.get(process.id)?.get(name)?.[2] ?? CLEAN);
    const { isSensitive, shows } = process.visibility?.get(name) ?? {};
    return isSensitive === false ? showing(mark, []) : showingFields(mark, shows);
  }

  /** Returns the mark of a context whose fields are variables of the process. @param unlistedBy hides its other fields */
  ofAll(process: ProcessDefinition, variables: Context, unlistedBy = this.#unlistedBy(process)): Mark {
    return withFields(
      this.listed(process, variables).map((name) => [name, this.of(process, name)]),
      hidden(unlistedBy),
    );
  }

  /** Lists the names that a reader may learn. */
  listed({ id }: ProcessDefinition, variables: Context): readonly string[] {
    const marked = this.#variables.get(id);
    return this.isAll ? [] : Object.keys(variables).filter((name) => marked?.get(name)?.[3] !== true);
  }

  /** Sorts the variables into those that a reader sees, at least in part, and the hidden ones. */
  show(process: ProcessDefinition, variables: Context): ShownVariables {
    const [shown, causes]: [[string, Value][], [string, string][]] = [[], []];
    for (const name of this.listed(process, variables)) {
      const mark = this.of(process, name);
      const cause = mark.fields === undefined ? hiddenBy(mark) : null;
      if (cause === null) shown.push([name, masked(variables[name] ?? null, mark, this.#names)]);
      else causes.push([name, cause]);
    }
    return {
      variables: Object.fromEntries(shown),
      hiddenBy: Object.fromEntries(causes),
      unlistedBy: this.#unlistedBy(process),
    };
  }

  addNames(names: readonly string[]): void {
    if (names.every((name) => this.#names.has(name))) return;
    this.#names = new Set([...this.#names, ...names]);
    this.#stored = { ...this.#stored, names: [...this.#names] };
  }

  add(process: ProcessDefinition, name: string, mark: Mark): void {
    this.#add(process, name, mark, false);
  }

  /** Marks the variables that the fields of a context become. */
  addAll(process: ProcessDefinition, values: Context, mark: Mark): void {
    if (isClean(mark)) return;
    const cause = hiddenBy(mark);
    const { merges = [] } = this.#stored;
    if (cause !== null && merges.every(([id]) => id !== process.id))
      this.#stored = { ...this.#stored, merges: [...merges, [process.id, cause]] };
    const known = new Set(mark.fields?.map(([key]) => key));
    for (const name of Object.keys(values)) {
      const isListed = cause === null || known.has(name) || mentionedNamesOf(process).has(name);
      this.#add(process, name, fieldOf(mark, name, NO_NAMES), !isListed);
    }
  }

  giveAway(cause: string): void {
    if (this.givenAway === null) this.#stored = { ...this.#stored, givenAway: cause };
  }

  #add({ id }: ProcessDefinition, name: string, mark: Mark, isUnlisted: boolean): void {
    if (isClean(mark) || this.isAll) return;
    const variables = this.#variablesOf(id);
    const old = variables.get(name);
    const joined = join(old?.[2] ?? CLEAN, mark);
    if (joined === old?.[2]) return;
    variables.set(name, (old ? old[3] : isUnlisted) ? [id, name, joined, true] : [id, name, joined]);
    this.#isChanged = true;
    if (old === undefined && (this.#count += 1) > MAX_MARKED_VARIABLES) this.#stored = ALL_MARKED;
  }

  #unlistedBy(process: ProcessDefinition): string | null {
    return this.isAll ? UNKNOWN : (this.#stored.merges?.find(([id]) => id === process.id)?.[1] ?? null);
  }

  #variablesOf(processId: string): Map<string, MarkedVariable> {
    return getOrAdd(this.#variables, processId, () => new Map());
  }
}

const NO_NAMES: Names = new Set();
