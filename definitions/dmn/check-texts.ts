/**
 * Runs the static checks on the FEEL expressions of decision models (feel/check/check-expression.ts).
 *
 * - Every finding is a warning, because by the standard an expression without a value is null and its model is still valid.
 * - Unknown names are reported when the expressions are parsed (compile/text.ts), and not here.
 */
import type { Finding } from '../../base/engine-error.ts';
import type { Steps } from '../../base/steps.ts';
import type { Expression, UnaryTests } from '../feel/ast.ts';
import { checkExpression, checkUnaryTests, type FeelFinding } from '../feel/check/check-expression.ts';
import type { CheckScope, KnownTypes } from '../feel/check/scope.ts';
import { anyType, staticTypeOf } from '../feel/check/static-type.ts';
import type { DmnCode } from './codes.ts';
import type { ReadText } from './compile/scope.ts';
import type { ItemType } from './types/item-types.ts';

/** The list is limited, because a person corrects tens of errors and not thousands. */
const MAX_FINDINGS = 500;

export function* checkTexts(texts: readonly ReadText[]): Steps<readonly Finding[]> {
  const findings = new Map<string, Finding>();
  for (const text of texts) {
    yield;
    for (const { code, message, from } of checkText(text)) {
      const place = text.source.placeAt(from);
      // One text may be compiled in several places, and must be reported only once.
      findings.set(JSON.stringify([code, place]), { code, severity: 'warning', message, place });
    }
    if (findings.size >= MAX_FINDINGS) return cutOff([...findings.values()]);
  }
  return [...findings.values()];
}

function cutOff(findings: readonly Finding[]): readonly Finding[] {
  const code: DmnCode = 'SUTRA.DMN.TOO_MANY_FINDINGS';
  const message = `of the findings in expressions no more than ${MAX_FINDINGS} are listed; correct these first`;
  return [...findings.slice(0, MAX_FINDINGS), { code, severity: 'warning', message, place: {} }];
}

function checkText({ tree, dialect, names, input }: ReadText): readonly FeelFinding[] {
  const scope: CheckScope = {
    dialect,
    names: typesOf(names),
    unknownNames: 'nothing',
    mayHoldFunctions: true,
    // Unknown types are accepted here, because compilation reports them.
    types: () => ({ kind: 'any' }),
  };
  if (!isTests(tree)) return checkExpression(tree, scope).findings;
  return checkUnaryTests(tree, input === null ? anyType : staticTypeOf(input.feelType), scope);
}

/** Converts the types of names on demand, because an expression uses only a few of them. */
function typesOf(names: ReadonlyMap<string, ItemType>): KnownTypes {
  return {
    get: (name) => {
      const item = names.get(name);
      return item === undefined ? undefined : staticTypeOf(item.feelType);
    },
    keys: () => names.keys(),
  };
}

function isTests(tree: Expression | UnaryTests): tree is UnaryTests {
  return tree.kind === 'any' || tree.kind === 'tests';
}
