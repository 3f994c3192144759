/**
 * Tracks the names that a boxed expression can see, with their types and the locations of their values.
 *
 * Only required, imported or locally declared names are visible, unless the model may read any variable of its caller.
 *
 * Source: DMN 1.5, 10.4.2.
 */
import type { Finding, Place } from '../../../base/engine-error.ts';
import type { Expression, UnaryTests } from '../../feel/ast.ts';
import type { Code } from '../../feel/compile/evaluation.ts';
import { compileTree } from '../../feel/compile/expression.ts';
import { Layout, ProgramScope, Scope, type Location } from '../../feel/compile/scope.ts';
import { builtinsOf, type FeelDialect } from '../../feel/dialect.ts';
import type { KnownNames } from '../../feel/parse-names.ts';
import type { DecisionCode } from '../decision-run.ts';
import type { BoxedExpression, DmnDialect, SourceText, TypeReference } from '../model.ts';
import { namesOnly } from '../types/inferred-type.ts';
import type { ItemType, ItemTypes } from '../types/item-types.ts';

/** A boxed expression that can be evaluated. */
export interface Compiled {
  /** Evaluates the expression. It charges its own cost to the budget, and sets the source text that its warnings refer to. */
  readonly code: Code;
  /** The type that every result of the expression has, unless it is null. */
  readonly type: ItemType;
  /** The evaluation needs this much of the stack (feel/compile/cost.ts). */
  readonly height: number;
}

/** A parsed FEEL text, with the names and types that are visible to it. */
export interface ReadText {
  readonly source: SourceText;
  readonly dialect: FeelDialect;
  readonly tree: Expression | UnaryTests;
  readonly names: ReadonlyMap<string, ItemType>;
  /** This is the type of `?`, or null where the text has no such input. */
  readonly input: ItemType | null;
  /** Whether the text is inside a filter, where even an unknown name may be a property of the element. */
  readonly isInFilter: boolean;
}

/** All expressions of one model are compiled with these settings. */
export interface Compilation {
  readonly dialect: DmnDialect;
  readonly feelDialect: FeelDialect;
  /** Any name may be a variable of the caller, as in Camunda's decisions. */
  readonly isOpen: boolean;
  readonly types: ItemTypes;
  readonly report: (finding: Finding) => void;
  /** Called with every FEEL text that was parsed successfully. */
  readonly onText: (text: ReadText) => void;
  readonly compile: (node: BoxedExpression, scope: BoxedScope) => Compiled;
}

/** Holds an element's requirements. They lie outside the expression, which reads them as variables (feel/compile/evaluation.ts). */
class RequirementScope extends Scope {
  readonly #functions: ReadonlySet<string>;

  constructor(program: ProgramScope, functions: ReadonlySet<string>) {
    super(program, new Layout());
    this.#functions = functions;
  }

  find(name: string): Location {
    return this.program.variable(name);
  }

  /** Whether a required function has this name. Such a function hides a built-in one, but a required value does not. */
  declares(name: string): boolean {
    return this.#functions.has(name);
  }
}

/** Caches syntax trees by their text, because the cells of a table repeat. A text with a syntax error has null. */
interface KnownTrees {
  readonly expressions: Map<string, Expression | null>;
  readonly tests: Map<string, UnaryTests | null>;
}

export class BoxedScope {
  readonly compilation: Compilation;
  /** This scope locates the values of names. */
  readonly scope: Scope;
  readonly names: ReadonlyMap<string, ItemType>;
  readonly isInFilter: boolean;
  /** The visible names, which the parser needs in order to recognise names that contain spaces or operators. */
  readonly knownNames: KnownNames;
  readonly trees: KnownTrees = { expressions: new Map(), tests: new Map() };
  /** Unknown names that were reported. */
  readonly reported = new Set<string>();

  private constructor(
    compilation: Compilation,
    scope: Scope,
    names: ReadonlyMap<string, ItemType>,
    isInFilter: boolean,
  ) {
    this.compilation = compilation;
    this.scope = scope;
    this.names = names;
    this.isInFilter = isInFilter;
    this.knownNames = new Map([...names].map(([name, { knownNames }]) => [name, knownNames]));
  }

  /** Creates the outermost scope of an element's logic, in which the required elements are visible. */
  static outside(compilation: Compilation, required: ReadonlyMap<string, ItemType>): BoxedScope {
    const program = new ProgramScope(
      builtinsOf[compilation.feelDialect],
      compilation.types.lookup,
      compileTree,
    );
    const functions = [...required].filter(([, { feelType }]) => feelType.kind === 'function');
    const scope = new RequirementScope(program, new Set(functions.map(([name]) => name)));
    return new BoxedScope(compilation, scope, required, false);
  }

  /** Returns an inner scope with additional names, whose values `scope` locates. */
  declaring(scope: Scope, names: ReadonlyMap<string, ItemType>): BoxedScope {
    return new BoxedScope(this.compilation, scope, new Map([...this.names, ...names]), this.isInFilter);
  }

  /** Returns the scope of a filter's condition. Outer names lose their types, because a property of the element may hide them. */
  filtering(scope: Scope, names: ReadonlyMap<string, ItemType>): BoxedScope {
    const outer = [...this.names].map(([name, type]) => [name, namesOnly(type)] as const);
    return new BoxedScope(this.compilation, scope, new Map([...outer, ...names]), true);
  }

  compile(node: BoxedExpression): Compiled {
    return this.compilation.compile(node, this);
  }

  typeOf(reference: TypeReference | null): ItemType {
    return this.compilation.types.resolve(reference, this.compilation.report);
  }

  error(code: DecisionCode, place: Place, message: string): void {
    this.compilation.report({ code, severity: 'error', message, place });
  }
}
