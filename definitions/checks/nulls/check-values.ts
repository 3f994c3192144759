/** Reports an optional field in a place that needs a value, such as a required input, a correlation key or a timer. */
import { quoteText } from '../../../base/quote-text.ts';
import type { CompiledExpression } from '../../feel.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import type { StaticType } from '../../feel/check/static-type.ts';
import { isActivity, messageTriggersOf, type FlowNode } from '../../model/model.ts';
import { stopsAtFailures, type Rules } from '../../model/rules.ts';
import { expressionsIn, readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import { warning, type LintCheck } from '../lint/lint-check.ts';
import { requestsOf, type Request } from '../names/requests.ts';
import { givenColumnsOf, needsValue } from '../tables/given-columns.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { VariableTypes } from '../types/variable-types.ts';
import { ITEM } from './null-search.ts';
import { VariableNulls } from './variable-nulls.ts';

interface Need {
  /** This is the subject of the message. */
  readonly what: string;
  readonly expression: CompiledExpression;
  /** The part of the value at this path is needed. Without a path, the value itself is. */
  readonly path?: readonly string[];
  /** The expression is evaluated here. The default is `begun`. */
  readonly point?: 'entry' | 'worked' | 'ran';
}

/** Schemas may contain themselves, so required fields are followed only this deep. */
const MAX_DEPTH = 3;

export const checkNullValues: LintCheck = (model) => {
  if (model.isOriginalFormat === true) return [];
  const facts = PackageFacts.forCheck(model, 'a value that can be null');
  const typesOf = VariableTypes.ofPackage(facts);
  const nulls = new VariableNulls(facts);
  return [...model.processes.values()].flatMap((process) =>
    [...process.nodes.values()].flatMap((node) =>
      needsOf(node, typesOf(process)).flatMap(({ what, expression, path = [], point }) => {
        const site = { points: [facts.graphOf(process).at(node.id)[point ?? 'begun']], scopeId: node.id };
        const cause = nulls.causeOfPart(expression, path, process, site);
        if (cause === null) return [];
        const { reason, operand } = cause;
        const where = operand?.ownerId === node.id ? '' : ` in ${quoteText(operand?.ownerId ?? '')}`;
        const remedy =
          operand === undefined
            ? 'give it a default'
            : `write \`${operand.remedy}\` for \`${operand.text}\`${where}`;
        const message = `${what} needs a value, but is null if ${reason}; rule that out in the schema, or ${remedy}`;
        return warning('SUTRA.LINT.VALUE_MAY_BE_NULL', node.place, message);
      }),
    ),
  );
};

export function needsOf(node: FlowNode, types: VariableTypes): readonly Need[] {
  return [
    ...inputNeedsOf(node, types),
    ...ownNeedsOf(node),
    ...thresholdNeedsOf(node, types.graph.process.rules),
  ];
}

function* inputNeedsOf(node: FlowNode, types: VariableTypes): Generator<Need> {
  const { facts } = types;
  const params = new Map(
    ('params' in node ? (node.params ?? []) : []).map(({ name, expression }) => [name, expression]),
  );
  for (const request of requestsOf(node)) {
    const { channel, body } = request;
    const wanted = facts.typeOfRequest(channel);
    for (const path of wanted.kind === 'any'
      ? impliedPathsOf(request, types)
      : requiredPathsOf(wanted, [], facts)) {
      const what = `The field ${quoteText(path.join('.'))} of channel ${quoteText(channel)}`;
      const expression = body ?? params.get(path[0] ?? '');
      if (expression !== undefined) yield { what, expression, path: body === null ? path.slice(1) : path };
    }
  }
  for (const { input, expression, path } of givenColumnsOf(node).filter(needsValue)) {
    // An author writes null to say that the decision can do without the input.
    if (expression.tree.kind !== 'null')
      yield { what: `The table's column ${quoteText(input.source.text.trim())}`, expression, path };
  }
  const inputs = node.kind === 'callActivity' ? facts.calledBy(node)?.inputs : undefined;
  for (const [name, expression] of params) {
    if (inputs?.get(name)?.isOptional === false) yield { what: `The input ${quoteText(name)}`, expression };
  }
}

/**
 * Without a schema, a key implies a value if it is named after a required field of the same variable. So the receiver of
 * `amount: =order.discount` or `orderAmount: =order.discount` counts on a value if every order has an amount.
 */
function* impliedPathsOf({ node, fields }: Request, types: VariableTypes): Generator<readonly string[]> {
  for (const [key, value] of typeof fields === 'string' ? [] : fields) {
    if (value.kind !== 'path' || value.source.kind !== 'name') continue;
    const variable = types.lookUp(value.source.name, types.graph.beginOf(node));
    if (typeof variable === 'string' || variable.type.kind !== 'context') continue;
    const { required = [], optional = [] } = variable.type;
    const prefixes = ['', value.source.name];
    const isNamed = (field: string): boolean =>
      prefixes.some((prefix) => (prefix + field).toLowerCase() === key.toLowerCase());
    if (
      !isNamed(value.property.name) &&
      required.some((field) => isNamed(field) && !optional.includes(field))
    )
      yield [key];
  }
}

function* requiredPathsOf(
  type: StaticType,
  path: readonly string[],
  facts: PackageFacts,
): Generator<readonly string[]> {
  if (path.length >= MAX_DEPTH || facts.isExhausted) return;
  if (type.kind === 'list') yield* requiredPathsOf(type.element, [...path, ITEM], facts);
  if (type.kind !== 'context') return;
  for (const name of type.required ?? []) {
    facts.spend(type.entries.size);
    const entry = type.entries.get(name);
    if (entry === undefined || entry.kind === 'any' || type.nullable?.includes(name) !== false) continue;
    yield [...path, name];
    yield* requiredPathsOf(entry, [...path, name], facts);
  }
}

/** In `if amount > 10000 then 2 else 1`, a missing amount stops the step, or else counts as a small one. */
function* thresholdNeedsOf(node: FlowNode, rules: Rules): Generator<Need> {
  const { expressions, atBegin } = readsAndWrites(node);
  for (const expression of new Set(expressions)) {
    for (const tree of thresholdsIn(expression.tree, expression.text, stopsAtFailures(rules)))
      yield {
        what: 'The test of this `if`',
        expression: { ...expression, tree },
        ...(!atBegin.includes(expression) && { point: 'worked' }),
      };
  }
}

/** The search does not enter operators that can guard a value or bind a name. */
function thresholdsIn(node: Expression, text: string, isFatal: boolean): readonly Expression[] {
  if (node.kind === 'comparison' || node.kind === 'arithmetic')
    return childExpressions(node).flatMap((child) => thresholdsIn(child, text, isFatal));
  if (node.kind !== 'if' || node.condition.kind !== 'comparison') return [];
  const { condition, consequent } = node;
  // `if discount > 0 then discount else 0` is a way to give a default, unless the comparison stops the step.
  const isDefault = text
    .slice(consequent.from, consequent.to)
    .includes(text.slice(condition.left.from, condition.left.to));
  return isDefault && !isFatal ? [] : [condition];
}

function* ownNeedsOf(node: FlowNode): Generator<Need> {
  for (const { source, aliases } of messageTriggersOf(node)) {
    if (source.dedupKey !== null) yield { what: 'The dedup key', expression: source.dedupKey, point: 'ran' };
    // Of several aliases, one with a value is enough.
    for (const expression of aliases.length === 1 ? expressionsIn(aliases) : [])
      yield { what: 'The alias', expression, point: 'ran' };
  }
  const timers = 'triggers' in node ? node.triggers.filter(({ kind }) => kind === 'timer') : [];
  for (const expression of expressionsIn(timers)) yield { what: 'The timer', expression };
  if (isActivity(node) && node.loop?.kind === 'multiInstance' && node.loop.collection !== null)
    yield { what: 'The list of the loop', expression: node.loop.collection, point: 'entry' };
  for (const [name, expression] of node.kind === 'userTask' ? (node.details?.settings ?? []) : []) {
    if (typeof expression === 'string') continue;
    if (name === 'title') yield { what: 'The title', expression };
    if (name !== 'excludedUsers') continue;
    yield { what: 'The list of excluded users', expression };
    yield { what: 'Each excluded user', expression, path: [ITEM] };
  }
}
