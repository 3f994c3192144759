/** Reports conditions that may give null, because of an optional field or an empty list. A wait for a condition may do so. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { asAdvice } from '../../advice.ts';
import type { CompiledExpression } from '../../feel.ts';
import { untilOfLoop } from '../../model/loop-definition.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import type { Point, WriteGraph } from '../../model/variables/write-graph.ts';
import { warning, type LintCheck } from '../lint/lint-check.ts';
import { PackageFacts } from '../types/package-facts.ts';
import type { GuardedGraph } from './guarded-graph.ts';
import type { Guard } from './guards.ts';
import type { Cause } from './null-search.ts';
import { VariableNulls } from './variable-nulls.ts';

interface PlacedCondition {
  readonly condition: CompiledExpression | null;
  readonly place: Place;
  readonly points: readonly Point[];
  readonly guards: readonly Guard[];
}

export const checkNullConditions: LintCheck = (model) => {
  if (model.isOriginalFormat === true) return [];
  const facts = PackageFacts.forCheck(model);
  const nulls = new VariableNulls(facts);
  const findings = [...model.processes.values()].flatMap((process) =>
    [...process.nodes.values()].flatMap((node) =>
      [...conditionsOf(node, facts.graphOf(process), nulls.graphOf(process))].flatMap(
        ({ condition, place, points, guards }) => {
          const cause = condition && nulls.causeOf(condition, process, { points, scopeId: node.id }, guards);
          return cause === null ? [] : findingsOf(cause, process, node, place);
        },
      ),
    ),
  );
  return facts.isExhausted ? [...findings, tooLarge] : findings;
};

const tooLarge = asAdvice({
  code: 'SUTRA.PACKAGE.TYPES_NOT_FOLLOWED',
  severity: 'warning',
  message:
    'The processes are too large for lint to follow all their values, so it may miss a condition that gives null.',
  place: {},
});

export function* conditionsOf(
  node: FlowNode,
  graph: WriteGraph,
  guarded: GuardedGraph,
): Generator<PlacedCondition> {
  const { entry, begun, ran, exit } = graph.at(node.id);
  for (const [{ condition, place }, guards] of guarded.choicesAt(node))
    yield { condition, place, points: [exit], guards };
  if (!isActivity(node)) return;
  const { loop, place } = node;
  if (loop?.kind === 'standard') {
    const points = loop.isTestedBefore ? [entry, ran] : [ran];
    yield { condition: untilOfLoop(loop) ?? loop.condition, place: loop.place, points, guards: [] };
  } else if (loop !== null) yield { condition: loop.completionCondition, place, points: [ran], guards: [] };
  const dispatched = node.kind === 'callActivity' && node.called.kind === 'dispatch' ? node.called.cases : [];
  let guards: readonly Guard[] = [];
  for (const { when } of 'throws' in node ? node.throws : dispatched) {
    yield { condition: when, place, points: ['throws' in node ? ran : begun], guards };
    guards = [...guards, ...guarded.guardsOf(when, false)];
  }
}

function findingsOf(
  { reason, operand }: Cause,
  { rules }: ProcessDefinition,
  node: FlowNode,
  place: Place,
): readonly Finding[] {
  if (operand === undefined) return [];
  const effect =
    rules.stopsAtNullConditions || rules.hasStrictConditions ? 'raises an incident' : 'counts as false';
  const where = operand.ownerId === node.id ? '' : ` in ${quoteText(operand.ownerId)}`;
  const message = `This condition may be null, which ${effect}: \`${operand.text}\`${where} is null if ${reason}; write \`${operand.remedy}\` in its place`;
  return [warning('SUTRA.LINT.CONDITION_MAY_BE_NULL', place, message)];
}
