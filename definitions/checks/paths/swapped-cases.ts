/** Reports two cases of a choice whose steps are each named after the value that the other one tests. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { sendsOf } from '../../model/channel-uses.ts';
import type { FlowNode, SequenceFlow } from '../../model/model.ts';
import { nodesOf, successorsOf } from '../../model/paths.ts';
import { warning } from '../lint/lint-check.ts';
import { flowsOf } from '../lint/scope-graph.ts';
import { rowsOf } from '../tables/condition-rows.ts';
import type { ProcessPaths } from './process-paths.ts';

interface Case {
  readonly flow: SequenceFlow;
  /** The condition holds if its operand is this string. */
  readonly value: string;
  readonly valueWords: string;
  readonly stepNames: readonly string[];
}

/** Crossed names are right if the value says where something comes from, or if the step turns to the other side. */
const ORIGIN = / (?:\w+ed by|from|sender|source|failed|current|previous|last|old) /;
const TURN = / (?:convert|translate|switch|toggle|set|mark|notify|inform|forward|reverse|hedge) /;

export function* checkSwappedCases(paths: ProcessPaths): Generator<Finding> {
  for (const gateway of paths.process.nodes.values()) {
    if (gateway.kind !== 'exclusiveGateway') continue;
    const cases = flowsOf(paths.process, gateway.outgoing).flatMap((flow) => caseOf(paths, flow) ?? []);
    const misnamed = cases
      .filter((each) => !isNamedAfter(each, each))
      .map((each) => ({ ...each, stepNames: each.stepNames.filter((name) => !TURN.test(name)) }));
    paths.types.facts.spend(misnamed.length ** 2);
    for (const [index, one] of paths.isExhausted ? [] : misnamed.entries()) {
      const other = misnamed
        .slice(index + 1)
        .find((each) => isNamedAfter(one, each) && isNamedAfter(each, one));
      if (other === undefined) continue;
      const [own, its] = [quoteText(one.value), quoteText(other.value)];
      const message = `The case for the value ${own} has the steps that are named after the value ${its}, and the other way round; exchange the two conditions, or name a step after its own case`;
      yield warning('SUTRA.LINT.CASES_SWAPPED', one.flow.place, message);
    }
  }
}

function caseOf(paths: ProcessPaths, flow: SequenceFlow): Case | null {
  const [cell, another] = flow.condition === null ? [] : rowsOf(flow.condition).flat();
  const value = /^(?:= )?"([^"\\]+)"$/.exec(cell?.test ?? '')?.[1];
  if (value === undefined || another !== undefined || ORIGIN.test(wordsOf(cell?.name ?? ''))) return null;
  const { process } = paths;
  // The case's own steps end where another path joins.
  const isOwn = ({ incoming }: FlowNode): boolean => incoming.length === 1;
  const steps = new Set(nodesOf(process, [flow.targetId]).filter(isOwn));
  for (const step of steps)
    for (const next of nodesOf(process, successorsOf(process, step)).filter(isOwn)) steps.add(next);
  const stepNames = [...paths.withInner(steps)].map((step) => namesOf(step).map(wordsOf).join('|'));
  return { flow, value, valueWords: wordsOf(value), stepNames };
}

function namesOf(node: FlowNode): readonly string[] {
  const called =
    'implementation' in node && node.implementation.kind === 'channel' ? node.implementation : null;
  return [
    node.id,
    node.name ?? '',
    called?.channel ?? '',
    ...sendsOf(node).map(({ channel }) => channel ?? ''),
  ];
}

function isNamedAfter({ stepNames }: Case, { valueWords }: Case): boolean {
  return valueWords.trim() !== '' && stepNames.some((name) => name.includes(valueWords));
}

/** `findOrder`, `find-order` and `Find order` all give ` find order `. */
function wordsOf(text: string): string {
  const words = text.replaceAll(/(?<=\p{Ll})(?=\p{Lu})/gu, ' ').match(/[\p{L}\p{N}]+/gu) ?? [];
  return ` ${words.join(' ').toLowerCase()} `;
}
