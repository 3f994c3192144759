/** Reports an optional field in a place that needs a value, such as a required input, a correlation key or a timer. */
import { quoteText } from '../../../base/quote-text.ts';
import type { CompiledExpression } from '../../feel.ts';
import type { StaticType } from '../../feel/check/static-type.ts';
import { isActivity, messageTriggersOf, type FlowNode } from '../../model/model.ts';
import { expressionsIn } from '../../model/variables/reads-and-writes.ts';
import { warning, type LintCheck } from '../lint/lint-check.ts';
import { requestsOf } from '../names/requests.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { ITEM } from './null-search.ts';
import { VariableNulls } from './variable-nulls.ts';

interface Need {
  /** This is the subject of the message. */
  readonly what: string;
  readonly expression: CompiledExpression;
  /** The part of the value at this path is needed. Without a path, the value itself is. */
  readonly path?: readonly string[];
  /** The expression is evaluated here. The default is `begun`. */
  readonly point?: 'entry' | 'ran';
}

/** Schemas may contain themselves, so required fields are followed only this deep. */
const MAX_DEPTH = 3;

export const checkNullValues: LintCheck = (model) => {
  if (model.isOriginalFormat === true) return [];
  const facts = new PackageFacts(model);
  const nulls = new VariableNulls(facts);
  return [...model.processes.values()].flatMap((process) =>
    [...process.nodes.values()].flatMap((node) =>
      [...inputNeedsOf(node, facts), ...ownNeedsOf(node)].flatMap(
        ({ what, expression, path = [], point }) => {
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
        },
      ),
    ),
  );
};

function* inputNeedsOf(node: FlowNode, facts: PackageFacts): Generator<Need> {
  const params = new Map(
    ('params' in node ? (node.params ?? []) : []).map(({ name, expression }) => [name, expression]),
  );
  for (const { channel, body } of requestsOf(node)) {
    for (const path of requiredPathsOf(facts.typeOfRequest(channel), [], facts)) {
      const what = `The field ${quoteText(path.join('.'))} of channel ${quoteText(channel)}`;
      const expression = body ?? params.get(path[0] ?? '');
      if (expression !== undefined) yield { what, expression, path: body === null ? path.slice(1) : path };
    }
  }
  const inputs = node.kind === 'callActivity' ? facts.calledBy(node)?.inputs : undefined;
  for (const [name, expression] of params) {
    if (inputs?.get(name)?.isOptional === false) yield { what: `The input ${quoteText(name)}`, expression };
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
