/**
 * Camunda's FEEL does not take a single value for a list of one, nor such a list for its element: the result is null.
 * The arguments of variadic parameters are the exception, so `concatenate([1], 2)` is `[1, 2]`.
 *
 * Source: feel-scala, ListBuiltinFunctions and FeelInterpreter (withList).
 */
import { type Builtin, type BuiltinSignature, isBuiltinSignature } from '../builtins/define.ts';
import { refuse, wrong } from '../builtins/parameter.ts';
import { FeelFunction, type FeelValue } from '../runtime.ts';
import { isList } from '../value-kind.ts';

type Arguments = readonly (FeelValue | undefined)[];

export function withExactLists([name, fn]: Builtin): Builtin {
  const signatures = fn.signatures.filter(isBuiltinSignature);
  if (signatures.length === 0) return [name, fn];
  const exact = new FeelFunction(fn.signatures, (args, run, byNames) => {
    const fits = signatures.map((signature) => fitOf(signature, args));
    return fits.includes('converted') && !fits.includes('exact')
      ? refuse(
          run,
          `${name}() takes no single value in place of a list, and no list in place of a single value`,
        )
      : fn.invoke(args, run, byNames);
  });
  return [name, exact];
}

function fitOf(
  { parameters, isVariadic }: BuiltinSignature,
  args: Arguments,
): 'exact' | 'converted' | 'none' {
  if (args.slice(parameters.length).some((given) => given !== undefined)) return 'none';
  let fit: 'exact' | 'converted' = 'exact';
  for (const [index, [, kind]] of (isVariadic === true ? parameters.slice(0, -1) : parameters).entries()) {
    const given = args[index] ?? null;
    const read = kind.read(args[index]);
    if (read === wrong) return 'none';
    if (Array.isArray(read) !== isList(given)) fit = 'converted';
  }
  return fit;
}
