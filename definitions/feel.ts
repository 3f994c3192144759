/**
 * FEEL, as the rest of the engine uses it: expressions that are compiled once and evaluated over variables.
 *
 * F1 The meaning of an expression depends on its text alone, never on the data.
 * F2 Evaluation reads no clock but the turn's, keeps nothing, and changes and copies nothing it is given.
 * F3 Only the variables that the expression names are asked for, each at most once.
 * F4 Every evaluation is bounded: its work is charged to the turn's budget (feel/budget.ts).
 * F5 Every function that a compiled expression calls exists: an unknown function is a syntax error.
 */
import { getOrAdd } from '../base/get-or-add.ts';
import { nearestName } from '../base/nearest-name.ts';
import type { Value } from './data/values/value.ts';
import { childExpressions, type Expression } from './feel/ast.ts';
import { Meter, type TurnBudget } from './feel/budget.ts';
import { refusedBuiltins, usePatterns } from './feel/builtins/index.ts';
import { ParseError } from './feel/check-text.ts';
import { Evaluation, type Warning } from './feel/compile/evaluation.ts';
import { compileProgram, type Program } from './feel/compile/program.ts';
import { builtinsOf, type FeelDialect } from './feel/dialect.ts';
import { FeelSyntaxError } from './feel/errors.ts';
import type { Failures } from './feel/failures.ts';
import { parseExpression } from './feel/parse-expression.ts';
import { RegularExpressions } from './feel/regular-expression.ts';
import { toVariableValue } from './feel/result.ts';

export { defaultCostLimits, TurnBudget, TurnBudgetError, type CostLimits } from './feel/budget.ts';
export { FeelEvaluationError, FeelSyntaxError } from './feel/errors.ts';
export { ALL_VARIABLES, type ResultForm } from './feel/camunda/names.ts';
export type { FeelDialect } from './feel/dialect.ts';
export type { Warning } from './feel/compile/evaluation.ts';

/**
 * Gives the value of a variable, or undefined when the scope has none of that name.
 * @param isVariable whether only a real variable counts, and not another name such as a message's `payload`
 */
export type VariableLookup = (name: string, isVariable?: boolean) => Value | undefined;

export interface CompiledExpression {
  /** The text is as its author wrote it, without a leading `=`. */
  readonly text: string;
  readonly dialect: FeelDialect;
  /** The syntax tree, whose positions are offsets into `text`. */
  readonly tree: Expression;
  /**
   * The free variables the expression names, in order of appearance. A built-in's name counts only where
   * it is not called: `count > 3` names the variable `count`.
   */
  readonly names: readonly string[];
  /** A template lists the fields that it reads here, because its tree does not show them. */
  readonly templateReads?: readonly TemplateRead[];
  /** A template's own text, without the values that it fills in. */
  readonly templateText?: string;
  /**
   * Evaluates the expression with the variables of `lookup`. `turn` holds the budget and the time for `now()` and `today()`; use
   * the same one for a whole stimulus. An invalid operation gives null, and `onWarning` receives the reason.
   * `failures` tells such a null from a plain one.
   * @throws FeelEvaluationError if the expression costs too much, nests too deeply, or gives a range or a function
   * @throws TurnBudgetError if the turn's budget is spent
   */
  readonly evaluate: (
    lookup: VariableLookup,
    turn: TurnBudget,
    onWarning?: (warning: Warning) => void,
    failures?: Failures,
  ) => Value;
}

/** Compiles an expression; a leading `=` is stripped. @throws FeelSyntaxError with line and column. */
export function compileExpression(text: string, dialect: FeelDialect = 'standard'): CompiledExpression {
  const lead = /^\s*=?\s*/.exec(text)?.[0].length ?? 0;
  const source = text.slice(lead).trimEnd();
  try {
    const tree = parseExpression(source, { dialect });
    const program = compileProgram(tree, { builtins: builtinsOf[dialect] });
    refuseUnknownFunctions(program, dialect);
    const evaluate = evaluatorOf(program, patternsOf(tree));
    return { text: source, dialect, tree, names: program.names, evaluate };
  } catch (error) {
    if (!(error instanceof ParseError)) throw error;
    throw syntaxError(error, text, lead);
  }
}

/** Whether the text is valid FEEL on its own. If not, a stray bracket in it could close one that is wrapped around it. */
export function isFeel(text: string): boolean {
  try {
    compileExpression(text);
    return true;
  } catch (error) {
    // A RangeError means that the expression is nested too deeply. It is reported later, like a syntax error.
    if (error instanceof FeelSyntaxError || error instanceof RangeError) return false;
    throw error;
  }
}

const parts = new WeakMap<Expression, CompiledExpression>();

/** Compiles one node of an expression's tree. The result keeps the whole text, to which the node's positions refer. */
export function partOf({ text, dialect }: CompiledExpression, tree: Expression): CompiledExpression {
  return getOrAdd(parts, tree, () => {
    const program = compileProgram(tree, { builtins: builtinsOf[dialect] });
    return { text, dialect, tree, names: program.names, evaluate: evaluatorOf(program, patternsOf(tree)) };
  });
}

function syntaxError(error: ParseError, text: string, lead: number): FeelSyntaxError {
  const before = text.slice(0, lead + error.offset).split(/\r\n|\r|\n/);
  return new FeelSyntaxError(error.message, before.length, (before.at(-1)?.length ?? 0) + 1);
}

/** Throws for a call of an unknown function. A variable never holds a function, so such a call is always a mistake (F5). */
function refuseUnknownFunctions({ calledNames }: Program, dialect: FeelDialect): void {
  for (const [name, { from }] of calledNames) {
    const refusal = refusedBuiltins.get(name);
    if (refusal !== undefined) throw new ParseError(refusal, from);
    if (builtinsOf.camunda.has(name)) {
      throw new ParseError(
        `there is no function '${name}' in standard FEEL; only files made for Camunda have it`,
        from,
      );
    }
    const similar = nearestName(name, builtinsOf[dialect].keys());
    const hint = similar === null ? '' : `; did you mean '${similar}'?`;
    throw new ParseError(`there is no function '${name}'${hint}`, from);
  }
}

function evaluatorOf(program: Program, patterns: RegularExpressions | null): CompiledExpression['evaluate'] {
  return (lookup, turn, onWarning, failures) => {
    const meter = new Meter(turn);
    const run = new Evaluation(meter, onWarning, failures);
    if (patterns !== null) {
      patterns.beginEvaluation();
      usePatterns(run, patterns);
    }
    try {
      return toVariableValue(program.evaluate(run, lookup), meter);
    } finally {
      meter.end();
    }
  };
}

/** Functions that take regular expressions. */
const matchers: readonly string[] = ['matches', 'replace', 'split', 'extract'];

/** Creates a cache for the expression's literal regular expressions, or returns null if it names no function that takes one. */
function patternsOf(tree: Expression): RegularExpressions | null {
  const literals = new Set<string>();
  const names = new Set<string>();
  const visit = (node: Expression): void => {
    if (node.kind === 'string') literals.add(node.value);
    if (node.kind === 'name') names.add(node.name);
    childExpressions(node).forEach(visit);
  };
  visit(tree);
  return matchers.some((name) => names.has(name)) ? new RegularExpressions(literals) : null;
}

export interface TemplateRead {
  /** The path begins with a variable, and a list stands for each of its items. */
  readonly path: readonly string[];
  /** The template may do without the value, as in a condition. */
  readonly isConditional: boolean;
}
