/**
 * Resolves names at compile time.
 *
 * N1 The innermost declaration wins: an iteration variable, a context entry, a parameter, `item`, `partial` or `?`. An undeclared
 *    name is a variable of the program.
 * N2 In a filter, the element's properties hide all outer names. They are known only at run time.
 * N3 A function has its own frame. When it is created, it captures the values of the outer names that it uses, and they cannot
 *    change afterwards.
 */
import type { Expression, Span } from '../ast.ts';
import type { FeelFunction, FeelValue } from '../runtime.ts';
import { isFeelContext, isList, propertyOf } from '../value-kind.ts';
import type { FeelType } from './conformance.ts';
import type { Code, Frame } from './evaluation.ts';

/** Finds a type by the parts of its dotted name, and returns null if there is none. */
export type TypeLookup = (path: readonly string[]) => FeelType | null;

/** The name under which scopes declare the tested value, `?`. It cannot clash with an ordinary name. */
export const INPUT_NAME = '?';

/** Where the value of a name is found. */
export type Location =
  /** The value is in a slot of the frame. With `isGrowing`, it is a list that still grows and must be copied before it is kept. */
  | {
      readonly kind: 'slot';
      readonly slot: number;
      readonly isGrowing: boolean;
      readonly mayBeAbsent: boolean;
    }
  /** The value is a property of the filtered element in `slot`, or is found at `otherwise` if the element lacks it (N2). */
  | { readonly kind: 'element'; readonly slot: number; readonly name: string; readonly otherwise: Location }
  | { readonly kind: 'variable'; readonly index: number };

/** Reads the value of a name from a frame, or returns undefined if no such variable exists. */
export type Read = (frame: Frame) => FeelValue | undefined;

/** Holds the state that all scopes of a program share. */
export class ProgramScope {
  readonly builtins: ReadonlyMap<string, FeelFunction>;
  readonly types: TypeLookup;
  readonly compile: (node: Expression, scope: Scope) => Code;
  /** This many filters enclose the expression that is being compiled. */
  filterDepth = 0;
  readonly #indexes = new Map<string, number>();
  readonly #called = new Map<string, Span>();

  constructor(
    builtins: ReadonlyMap<string, FeelFunction>,
    types: TypeLookup,
    compile: (node: Expression, scope: Scope) => Code,
  ) {
    this.builtins = builtins;
    this.types = types;
    this.compile = compile;
  }

  /** The variables, in order of appearance. */
  get names(): readonly string[] {
    return [...this.#indexes.keys()];
  }

  /** Lists the names that are called as functions, each with the place of its first call. */
  get calledNames(): ReadonlyMap<string, Span> {
    return this.#called;
  }

  variable(name: string): Location {
    const index = this.#indexes.get(name) ?? this.#indexes.size;
    this.#indexes.set(name, index);
    return { kind: 'variable', index };
  }

  call(name: string, place: Span): void {
    if (!this.#called.has(name)) this.#called.set(name, place);
  }
}

/** Allocates the slots in which a frame holds its local values. */
export class Layout {
  size = 0;

  add(): number {
    this.size += 1;
    return this.size - 1;
  }
}

/** A scope resolves the names that an expression can see. */
export abstract class Scope {
  readonly program: ProgramScope;
  readonly layout: Layout;

  constructor(program: ProgramScope, layout: Layout) {
    this.program = program;
    this.layout = layout;
  }

  abstract find(name: string): Location;

  /** Whether the expression itself declares the name, in this scope or an enclosing one. */
  abstract declares(name: string): boolean;

  compile(node: Expression): Code {
    return this.program.compile(node, this);
  }
}

/** The outermost scope, in which every name is a variable of the program. */
export class RootScope extends Scope {
  constructor(program: ProgramScope) {
    super(program, new Layout());
  }

  find(name: string): Location {
    return this.program.variable(name);
  }

  declares(): boolean {
    return false;
  }
}

/** A scope that adds one name. The name gets a slot in the frame when it is first used. */
export class NameScope extends Scope {
  readonly #outer: Scope;
  readonly #name: string;
  readonly #isGrowing: boolean;
  #slot: number | null = null;

  constructor(outer: Scope, name: string, { isGrowing = false } = {}) {
    super(outer.program, outer.layout);
    this.#outer = outer;
    this.#name = name;
    this.#isGrowing = isGrowing;
  }

  /** The name's slot in the frame, or null if the name is unused. Read it only after compiling all code that may use the name. */
  get slot(): number | null {
    return this.#slot;
  }

  find(name: string): Location {
    if (name !== this.#name) return this.#outer.find(name);
    this.#slot ??= this.layout.add();
    return { kind: 'slot', slot: this.#slot, isGrowing: this.#isGrowing, mayBeAbsent: false };
  }

  declares(name: string): boolean {
    return name === this.#name || this.#outer.declares(name);
  }
}

/** The scope of a filter's condition, which has `item` and the properties of the element. */
export class ElementScope extends Scope {
  readonly #outer: Scope;
  readonly slot: number;

  constructor(outer: Scope) {
    super(outer.program, outer.layout);
    this.#outer = outer;
    this.slot = this.layout.add();
  }

  find(name: string): Location {
    const { slot } = this;
    const otherwise: Location =
      name === 'item' ? { kind: 'slot', slot, isGrowing: false, mayBeAbsent: false } : this.#outer.find(name);
    // `?` always means the tested value, and never a property of the element.
    return name === INPUT_NAME ? otherwise : { kind: 'element', slot, name, otherwise };
  }

  declares(name: string): boolean {
    return name === 'item' || this.#outer.declares(name);
  }
}

/** An outer value that a function captures: how to read it from the outer frame, and its slot in the function's frame. */
export interface Capture {
  readonly read: Read;
  readonly slot: number;
}

/** The scope of a function's body, with its parameters and the outer values that it captures (N3). */
export class FunctionScope extends Scope {
  readonly #outer: Scope;
  readonly #parameters: readonly string[];
  readonly #locations = new Map<string, Location>();
  readonly #captures: Capture[] = [];

  /** The parameters get the first slots, in order. If two have the same name, the last one wins. */
  constructor(outer: Scope, parameters: readonly string[]) {
    super(outer.program, new Layout());
    this.#outer = outer;
    this.#parameters = parameters;
    for (const name of parameters) this.#locations.set(name, this.#declare(false));
  }

  get captures(): readonly Capture[] {
    return this.#captures;
  }

  get parameters(): readonly string[] {
    return this.#parameters;
  }

  find(name: string): Location {
    const known = this.#locations.get(name);
    if (known !== undefined) return known;
    const outer = this.#outer.find(name);
    if (outer.kind === 'variable') return outer;
    const location = this.#declare(mayBeAbsent(outer));
    this.#captures.push({ read: readerOf(outer), slot: location.slot });
    this.#locations.set(name, location);
    return location;
  }

  declares(name: string): boolean {
    return this.#parameters.includes(name) || this.#outer.declares(name);
  }

  #declare(isAbsentAllowed: boolean): Extract<Location, { kind: 'slot' }> {
    return { kind: 'slot', slot: this.layout.add(), isGrowing: false, mayBeAbsent: isAbsentAllowed };
  }
}

/** Whether the name may turn out to be undefined at run time. */
export function mayBeAbsent(location: Location): boolean {
  switch (location.kind) {
    case 'slot':
      return location.mayBeAbsent;
    case 'element':
      return mayBeAbsent(location.otherwise);
    case 'variable':
      return true;
  }
}

export function readerOf(location: Location): Read {
  switch (location.kind) {
    case 'slot':
      return location.isGrowing ? copyOf(location.slot) : borrowerOf(location);
    case 'element': {
      const { slot, name } = location;
      const otherwise = readerOf(location.otherwise);
      return (frame) => {
        const element = frame.slots[slot] ?? null;
        const own = isFeelContext(element) ? propertyOf(element, name) : undefined;
        return own === undefined ? otherwise(frame) : own;
      };
    }
    case 'variable': {
      const { index } = location;
      return (frame) => frame.variables.read(index);
    }
  }
}

/** Reads a name without copying a growing list. The caller must use the list at once, and may keep only its elements. */
export function borrowerOf(location: Location): Read {
  if (location.kind !== 'slot') return readerOf(location);
  const { slot } = location;
  return (frame) => frame.slots[slot];
}

function copyOf(slot: number): Read {
  return (frame) => {
    const list = frame.slots[slot] ?? null;
    if (!isList(list)) return list;
    frame.run.meter.spend(list.length);
    return list.slice();
  };
}
