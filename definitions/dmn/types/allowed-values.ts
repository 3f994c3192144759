/** Compiles allowed values and type constraints. These are unary tests that see only the tested value. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { shown } from '../../data/xml/shown.ts';
import type { UnaryTests } from '../../feel/ast.ts';
import { builtins } from '../../feel/builtins/index.ts';
import { ParseError } from '../../feel/check-text.ts';
import { freeNamesOf } from '../../feel/compile/free-names.ts';
import { compileTestProgram, type TestProgram } from '../../feel/compile/program.ts';
import type { TypeLookup } from '../../feel/compile/scope.ts';
import { parseUnaryTests } from '../../feel/parse-expression.ts';
import type { KnownNames } from '../../feel/parse-names.ts';
import type { DmnCode } from '../codes.ts';
import type { SourceText } from '../model.ts';

/**
 * Compiles the unary tests of allowed values. The result is empty for `-`, and after an error.
 * @param knownNames the names of the value's properties
 * @param report receives syntax errors and unknown names
 */
export function compileAllowedValues(
  source: SourceText,
  knownNames: KnownNames | null,
  types: TypeLookup,
  report: (finding: Finding) => void,
): readonly TestProgram[] {
  const tests = parse(source, new Map([['?', knownNames]]), report);
  if (tests === null || tests.kind === 'any') return [];
  for (const { name, from, mayBeProperty } of freeNamesOf(tests)) {
    if (builtins.has(name) || mayBeProperty) continue;
    const message = `nothing has the name ${shown(name)} here; a text stands in quotes, and the value itself is ?`;
    report(error('SUTRA.DMN.ALLOWED_VALUES_INVALID', source.placeAt(from), message));
    return [];
  }
  return [compileTestProgram(tests, { builtins, types })];
}

/** Parses the tests, or reports their syntax error and returns null. */
function parse(
  source: SourceText,
  knownNames: KnownNames,
  report: (finding: Finding) => void,
): UnaryTests | null {
  try {
    return parseUnaryTests(source.text, { knownNames });
  } catch (cause) {
    if (!(cause instanceof ParseError)) throw cause;
    report(error('SUTRA.FEEL.SYNTAX_INVALID', source.placeAt(cause.offset), cause.message));
    return null;
  }
}

function error(code: DmnCode | 'SUTRA.FEEL.SYNTAX_INVALID', place: Place, message: string): Finding {
  return { code, severity: 'error', message, place };
}
