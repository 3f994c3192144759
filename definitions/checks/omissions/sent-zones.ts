/** Finds the steps that send a date and time whose zone the model spells out. Only the log knows of a zone that comes from data. */
import { keptMeaning } from '../../edition.ts';
import { argumentValues, childExpressions, type Expression } from '../../feel/ast.ts';
import { sendsOf } from '../../model/channel-uses.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { expressionsIn, readsAndWrites, type Write } from '../../model/variables/reads-and-writes.ts';
import type { ProcessCheck } from '../lint/lint-check.ts';

const EFFECT =
  'this step sends a date and time with the name of its zone, as in 17:00:00@Europe/Berlin, which other programs cannot read, and not with its offset';

export const checkSentZones: ProcessCheck = (process) =>
  process.rules.sendsOffsets
    ? []
    : nodesSendingZones(process).map(({ place }) => ({ ...keptMeaning(EFFECT, 6), place }));

export function nodesSendingZones({ nodes, rules }: ProcessDefinition): readonly FlowNode[] {
  if (rules.isOfOtherEngine) return [];
  const zoned = zonedVariables([...nodes.values()].flatMap((node) => readsAndWrites(node).writes));
  return [...nodes.values()].filter((node) => {
    const isCall = 'implementation' in node && /^(?:channel|registered)$/.test(node.implementation.kind);
    const sends = sendsOf(node);
    if (zoned.size > 0 && (isCall || sends.length > 0) && readsAndWrites(node).readsAll) return true;
    const parts = [sends, 'reply' in node && node.reply, isCall && [node.params, node.headers]];
    return expressionsIn(parts).some(({ tree }) => isZoned(tree, zoned));
  });
}

function zonedVariables(writes: readonly Write[]): ReadonlySet<string> {
  const assignments = writes.flatMap(({ path: [name], origin }) => {
    if (origin.kind !== 'script' && origin.kind !== 'mapping') return [];
    const { tree } = origin.expression;
    if (name !== undefined) return [{ name, tree }];
    return tree.kind === 'context'
      ? tree.entries.map(({ key, value }) => ({ name: key.name, tree: value }))
      : [];
  });
  const zoned = new Set<string>();
  // A variable is seldom computed from one that the file sets later, so one pass is enough for advice.
  for (const { name, tree } of assignments) if (isZoned(tree, zoned)) zoned.add(name);
  return zoned;
}

/** Whether the expression's value can be or hold a date and time in a named zone. */
function isZoned(tree: Expression, variables: ReadonlySet<string>): boolean {
  const check = (part: Expression): boolean => isZoned(part, variables);
  switch (tree.kind) {
    case 'at':
      return /T.*@/.test(tree.text);
    case 'name':
      return variables.has(tree.name);
    case 'list':
    case 'context':
      return childExpressions(tree).some(check);
    case 'if':
      return check(tree.consequent) || check(tree.alternative);
    case 'arithmetic':
      // The difference of two times is a duration.
      if (tree.operator === '-') return check(tree.left) && /^-?P/.test(literalIn(tree.right));
      return tree.operator === '+' && (check(tree.left) || check(tree.right));
    case 'invocation':
      if (tree.callee.kind !== 'name' || tree.callee.name !== 'date and time') return false;
      return /@|^[A-Z][a-z]+\//.test(literalIn(tree));
    default:
      return false;
  }
}

/** Returns the text of a literal, also if that is the last argument of a conversion such as `time("…")`. */
function literalIn(tree: Expression | undefined): string {
  if (tree?.kind === 'invocation') return literalIn(argumentValues(tree.arguments).at(-1));
  if (tree?.kind === 'at') return tree.text;
  return tree?.kind === 'string' ? tree.value : '';
}
