/** Finds the parts of an expression's result that are computed from a secret, by walking the expression and the result together. */
import { isContext, ownProperty, type Value } from '../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';
import { childExpressions, type Expression } from '../../../definitions/feel/ast.ts';
import { isSelection, mentionsOf, operandsOf } from '../../../definitions/package/sensitive-names.ts';

/** Leaves out the copies, and whatever only stands beside a secret in a context or a list. */
export function partsComputedFrom(
  names: readonly string[],
  expression: CompiledExpression,
  result: Value,
): readonly Value[] {
  const { tree } = expression;
  const secretNames = [...names];
  const namesSecret = (node: Expression): boolean => {
    const mentions = mentionsOf({ ...expression, tree: node });
    return secretNames.some((name) => mentions.has(name));
  };
  const partsOfNode = (node: Expression, value: Value = null): readonly Value[] =>
    namesSecret(node) ? partsComputedFrom(secretNames, { ...expression, tree: node }, value) : [];
  if (tree.kind === 'if')
    return [tree.consequent, tree.alternative].flatMap((node) => partsOfNode(node, result));
  const operands = operandsOf(tree);
  if (typeof result === 'string' && operands.length > 1)
    return [result, ...piecesOf(result, operands, (node) => namesSecret(node) && !isSelection(node))];
  if (Array.isArray(result)) {
    const items = result as readonly Value[];
    if (tree.kind === 'list') return tree.items.flatMap((node, index) => partsOfNode(node, items[index]));
    // A loop over a secret reads it under another name, so only a loop over ordinary data is taken apart.
    if (
      tree.kind === 'for' &&
      !childExpressions(tree).some((node) => node !== tree.body && namesSecret(node))
    ) {
      // In FEEL, `partial` holds the results of the earlier rounds.
      secretNames.push('partial');
      return items.flatMap((item) => partsOfNode(tree.body, item));
    }
  }
  if (tree.kind !== 'context' || !isContext(result)) return isSelection(tree) ? [] : [result];
  return tree.entries.flatMap(({ key, value }) => {
    // A later entry may read this one.
    if (namesSecret(value)) secretNames.push(key.name);
    return partsOfNode(value, ownProperty(result, key.name));
  });
}

/** Cuts a joined text at its constants, because an answer may quote the number without the `"pan="` before it. */
function piecesOf(
  text: string,
  operands: readonly Expression[],
  isSecret: (operand: Expression) => boolean,
): readonly string[] {
  const pieces: string[] = [];
  let [from, hasSecret] = [0, false];
  for (const operand of operands) {
    if (operand.kind !== 'string') {
      hasSecret ||= isSecret(operand);
      continue;
    }
    const to = operand.value === '' ? -1 : text.indexOf(operand.value, from);
    if (to === -1) continue;
    if (hasSecret) pieces.push(text.slice(from, to));
    [from, hasSecret] = [to + operand.value.length, false];
  }
  return hasSecret ? [...pieces, text.slice(from)] : pieces;
}
