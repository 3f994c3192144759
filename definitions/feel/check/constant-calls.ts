/** Finds calls whose literal arguments are invalid, such as `date("2026-02-30")`, `duration("5 days")` or a bad pattern. */
import type { Expression } from '../ast.ts';
import { Meter, TurnBudget } from '../budget.ts';
import { takesNull } from '../builtins/define.ts';
import { arranged, type Arrangement } from '../compile/arguments.ts';
import { constantOf } from '../compile/constants.ts';
import { FeelEvaluationError } from '../errors.ts';
import type { FeelFunction, FeelValue, Run, Signature } from '../runtime.ts';
import { isList, kindOf, type ValueKind } from '../value-kind.ts';

/** The functions that parse a string. They are cheap and deterministic, so the check can run them. */
const readers: ReadonlySet<string> = new Set([
  'date',
  'time',
  'date and time',
  'duration',
  'number',
  'range',
]);
/** The functions that take a regular expression. The check runs them on an empty string, to test only the pattern. */
const matchers: ReadonlySet<string> = new Set(['matches', 'replace', 'split', 'extract']);

/** A call with constant arguments gives a value of some kind, or null with a reason. */
export type ConstantResult =
  | { readonly kind: ValueKind; readonly problem: null }
  | { readonly kind: 'null'; readonly problem: string };

/** A signature that the arguments of a call fit. */
export interface Fit {
  readonly signature: Signature;
  readonly places: Arrangement;
}

/** Runs a call whose arguments are constants. Returns null if they are not, or if the function is not checked in this way. */
export function resultOfConstants(
  name: string,
  fn: FeelFunction,
  { signature, places }: Fit,
  nodes: readonly Expression[],
): ConstantResult | null {
  const isMatcher = matchers.has(name);
  if (!isMatcher && !readers.has(name)) return null;
  const searched = places === 'in order' ? 0 : places.ofParameters[0];
  const values = nodes.map((value, index) => (isMatcher && index === searched ? '' : constantOf(value)));
  const known = values.filter((value) => value !== undefined);
  if (known.length < values.length || known.some((value) => isList(value))) return null;
  const args = arranged(places, known);
  // A call with a refused null is not reported, because null has every type.
  return args.some((value, index) => value === null && !takesNull(signature, index))
    ? null
    : resultOfCall(fn, args);
}

function resultOfCall(fn: FeelFunction, args: readonly (FeelValue | undefined)[]): ConstantResult | null {
  const problems: string[] = [];
  const run: Run = {
    meter: new Meter(new TurnBudget(0)),
    warn: (code, message) => {
      if (code === 'ARGUMENT') problems.push(message);
    },
  };
  try {
    const value = fn.invoke(args, run);
    if (value !== null) return { kind: kindOf(value), problem: null };
    const [problem] = problems;
    return problem === undefined ? null : { kind: 'null', problem };
  } catch (error) {
    if (error instanceof FeelEvaluationError) return null;
    throw error;
  }
}
