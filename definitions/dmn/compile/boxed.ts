/** Compiles DMN's boxed expressions to closures. Source: DMN 1.5, 7.3 (boxed expressions) and 10.2 (their semantics in FEEL). */
import type { BoxedExpression } from '../model.ts';
import { compileDecisionTable } from '../table/decision-table.ts';
import { compileContext, compileList, compileRelation } from './context.ts';
import { compileFunctionDefinition, compileInvocation } from './function.ts';
import { compileConditional, compileFilter, compileFor, compileQuantified } from './iteration.ts';
import type { BoxedScope, Compiled } from './scope.ts';
import { compileText } from './text.ts';
import { typed } from './typed.ts';

/** Compiles a boxed expression. In standard DMN, a result that does not have the declared type becomes null. */
export function compileBoxed(node: BoxedExpression, scope: BoxedScope): Compiled {
  const compiled = compileKind(node, scope);
  // A function's declared type is not enforced, because some files mean the function's own type and others its result's.
  if (node.type === null || node.kind === 'function') return compiled;
  // Camunda reads the types of variables and columns only.
  if (scope.compilation.dialect !== 'standard') return compiled;
  return typed(compiled, scope.typeOf(node.type), 'the value of the expression', node.place);
}

function compileKind(node: BoxedExpression, scope: BoxedScope): Compiled {
  switch (node.kind) {
    case 'literal':
      return compileText(node.source, scope);
    case 'context':
      return compileContext(node, scope);
    case 'list':
      return compileList(node, scope);
    case 'relation':
      return compileRelation(node, scope);
    case 'function':
      return compileFunctionDefinition(node, scope);
    case 'invocation':
      return compileInvocation(node, scope);
    case 'conditional':
      return compileConditional(node, scope);
    case 'filter':
      return compileFilter(node, scope);
    case 'for':
      return compileFor(node, scope);
    case 'some':
    case 'every':
      return compileQuantified(node, node.kind, scope);
    case 'decision-table':
      return compileDecisionTable(node, scope);
  }
}
