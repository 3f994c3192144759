/** Reports a key that spells the zone of a time, although that time leaves its instance with an offset. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { CompiledExpression } from '../../feel.ts';
import { argumentValues, childExpressions, type Expression } from '../../feel/ast.ts';
import { sendsOf } from '../../model/channel-uses.ts';
import { constantOf } from '../../model/constant-values.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import {
  expressionsIn,
  expressionsOf,
  readsAndWrites,
  type Write,
} from '../../model/variables/reads-and-writes.ts';
import { calledIdsOf } from '../lint/called-processes.ts';
import { warning, type LintCheck } from '../lint/lint-check.ts';
import { registeredAliasesOf } from '../lint/registered-aliases.ts';
import { callOf } from '../nulls/guards.ts';
import { mappingsOf } from '../types/shared-values.ts';

const SEND_KEY = 'send the key itself, as the text that string() makes';

export function checkSentZones(process: ProcessDefinition): readonly Finding[] {
  const aliases = registeredAliasesOf(process).map(({ alias }) => alias);
  if (aliases.length === 0 || !sendsZone(process)) return [];
  const spellsZone = zoneSpellingIn(process);
  const keys = aliases.map(({ expression }) => expression);
  if (isSpeltElsewhere(process, keys, spellsZone)) return [];
  return aliases
    .filter(({ expression }) => spellsZone(expression.tree))
    .map(({ name, place }) => {
      const message = `the key ${quoteText(name)} has a time with the name of its zone, but that time is sent with its offset, so a message that returns it does not match; ${SEND_KEY}`;
      return warning('SUTRA.LINT.ALIAS_NEVER_MATCHES', place, message);
    });
}

/** The keys of a store agree if all spell the zone. A called process may have got the time with its zone. */
export const checkZonedStoreKeys: LintCheck = (model) => {
  const processes = [...model.processes.values()];
  const nodes = processes.flatMap((process) => [...process.nodes.values()]);
  const calledIds = new Set(nodes.flatMap((node) => (node.kind === 'callActivity' ? calledIdsOf(node) : [])));
  const uses = processes.flatMap((process) => {
    const mappings = [...process.nodes.values()].flatMap(mappingsOf);
    const references = [
      ...new Set(
        mappings.flatMap(({ from, to }) =>
          [from, to].flatMap((end) => (end.kind === 'store' ? end.store : [])),
        ),
      ),
    ];
    if (references.length === 0) return [];
    const spellsZone = zoneSpellingIn(process);
    const keys = references.map(({ key }) => key);
    const isExposed = !isSpeltElsewhere(process, keys, spellsZone);
    return references.map((reference) => ({
      ...reference,
      process,
      spellsZone: spellsZone(reference.key.tree),
      isExposed,
    }));
  });
  const plain = uses.filter(
    ({ key, process, spellsZone }) =>
      !spellsZone && !calledIds.has(process.id) && constantOf(key) === undefined,
  );
  return uses.flatMap(({ store, key, place, spellsZone, isExposed }) => {
    if (!spellsZone || !isExposed) return [];
    const other = plain.find((each) => each.store === store && mayBeginAlike(key.tree, each.key.tree));
    if (other === undefined) return [];
    const message = `This key has a time with the name of its zone, but that time is sent and stored with its offset, so the key ${quoteText(other.key.text)} finds another record if it is made from that; ${SEND_KEY}`;
    return warning('SUTRA.LINT.STORE_KEY_HAS_ZONE', place, message);
  });
};

/** Keys such as `"slot-" + …` and `"customer-" + …` never mean the same record. */
function mayBeginAlike(one: Expression, other: Expression): boolean {
  return prefixOf(one).startsWith(prefixOf(other)) || prefixOf(other).startsWith(prefixOf(one));
}

function prefixOf(tree: Expression): string {
  if (tree.kind === 'arithmetic' && tree.operator === '+') return prefixOf(tree.left);
  return tree.kind === 'string' ? tree.value : '';
}

type SpellsZone = (tree: Expression) => boolean;

/** A key that `string()` makes has the name of the zone, while the time that comes back has the offset with which it left. */
function zoneSpellingIn(process: ProcessDefinition): SpellsZone {
  const zoned = zonedVariables([...process.nodes.values()].flatMap((node) => readsAndWrites(node).writes));
  const spellsZone: SpellsZone = (tree) =>
    (callOf(tree)[0] === 'string' && childExpressions(tree).some((part) => isZoned(part, zoned))) ||
    childExpressions(tree).some(spellsZone);
  return spellsZone;
}

/** Such a text outside the keys may be what the other side returns. */
function isSpeltElsewhere(
  process: ProcessDefinition,
  keys: readonly CompiledExpression[],
  spellsZone: SpellsZone,
): boolean {
  return expressionsOf(process).some((each) => spellsZone(each.tree) && !keys.includes(each));
}

function sendsZone({ nodes, rules }: ProcessDefinition): boolean {
  if (rules.isOfOtherEngine) return false;
  const zoned = zonedVariables([...nodes.values()].flatMap((node) => readsAndWrites(node).writes));
  return [...nodes.values()].some((node) => {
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
      return callOf(tree)[0] === 'date and time' && /@|^[A-Z][a-z]+\//.test(literalIn(tree));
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
