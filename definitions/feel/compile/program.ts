/**
 * Compiles expressions and unary tests into programs that a caller can run.
 *
 * - A program keeps no state, so it serves any number of evaluations, even nested ones.
 * - The cost of an evaluation depends only on its source and its data (../budget.ts, K1).
 */
import type { Expression, Span, UnaryTests } from '../ast.ts';
import type { FeelFunction, FeelValue } from '../runtime.ts';
import { heightOf, heightOfAll, unitsOf } from './cost.ts';
import { Frame, Variables, type Evaluation, type ValueLookup } from './evaluation.ts';
import { compileTree } from './expression.ts';
import { ProgramScope, RootScope, type TypeLookup } from './scope.ts';
import { compileUnaryTests } from './unary-tests.ts';

export interface CompileOptions {
  readonly builtins: ReadonlyMap<string, FeelFunction>;
  /** Looks up the types that a model defines. Default: only the standard's types are known. */
  readonly types?: TypeLookup;
}

interface Names {
  /**
   * The variables that the program may read, in order of appearance. This includes names in filters that may turn out to be
   * properties of the element, but not the built-in functions that it calls.
   */
  readonly names: readonly string[];
  /** Lists the names that are called as functions, each with its place. */
  readonly calledNames: ReadonlyMap<string, Span>;
}

export interface Program extends Names {
  /** Runs the expression. @throws FeelEvaluationError, TurnBudgetError if it exceeds a limit or cannot continue */
  readonly evaluate: (run: Evaluation, lookup: ValueLookup) => FeelValue;
}

export interface TestProgram extends Names {
  /** Returns whether the input passes the tests, or null if that cannot be decided. @throws FeelEvaluationError, TurnBudgetError */
  readonly evaluate: (input: FeelValue, run: Evaluation, lookup: ValueLookup) => boolean | null;
}

export function compileProgram(tree: Expression, options: CompileOptions): Program {
  const { program, scope, names } = begin(options);
  const code = compileTree(tree, scope);
  const units = unitsOf(tree);
  const height = heightOf(tree);
  const variables = program.names;
  return {
    evaluate(run, lookup) {
      run.meter.spend(units);
      run.enter(height);
      const value = code(newFrame(run, new Variables(variables, lookup), scope));
      run.leave(height);
      return value;
    },
    ...names(),
  };
}

export function compileTestProgram(tests: UnaryTests, options: CompileOptions): TestProgram {
  const { program, scope, names } = begin(options);
  const test = compileUnaryTests(tests, scope);
  const nodes = tests.kind === 'any' ? [] : tests.tests;
  const units = nodes.reduce((total, node) => total + unitsOf(node), 1);
  const height = heightOfAll(nodes);
  const variables = program.names;
  return {
    evaluate(input, run, lookup) {
      run.meter.spend(units);
      run.enter(height);
      const isPassed = test(newFrame(run, new Variables(variables, lookup), scope), input);
      run.leave(height);
      return isPassed;
    },
    ...names(),
  };
}

function newFrame(run: Evaluation, variables: Variables, { layout }: RootScope): Frame {
  return new Frame(run, variables, new Array<FeelValue | undefined>(layout.size));
}

function begin({ builtins, types = () => null }: CompileOptions): {
  readonly program: ProgramScope;
  readonly scope: RootScope;
  readonly names: () => Names;
} {
  const program = new ProgramScope(builtins, types, compileTree);
  const names = (): Names => ({ names: program.names, calledNames: program.calledNames });
  return { program, scope: new RootScope(program), names };
}
