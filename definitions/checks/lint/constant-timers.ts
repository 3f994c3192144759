/** Reports constant times that are not valid for their timer, have months for minutes, or cannot repeat as they say. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { asAdvice } from '../../advice.ts';
import { enclosingIdsOf } from '../../model/compensation.ts';
import { constantOf } from '../../model/constant-values.ts';
import {
  isActivity,
  type FlowNode,
  type ProcessDefinition,
  type TimerDefinition,
} from '../../model/model.ts';
import { nodesOf } from '../../model/paths.ts';
import { timeOfValue, WANTED_TIMES } from '../../model/time/timer-text.ts';
import { expressionsIn } from '../../model/variables/reads-and-writes.ts';
import {
  bareMonthsOf,
  checkMonths,
  isLikelyMinutes,
  monthsForMinutes,
} from '../expressions/misread-constants.ts';
import { labelOf, warning, type ProcessCheck } from './lint-check.ts';
import { flowsOf, reachableFrom, scopesOf, thatReach } from './scope-graph.ts';
import { mayWait } from './waiting-nodes.ts';

export const checkConstantTimers: ProcessCheck = ({ nodes }) =>
  [...nodes.values()].flatMap((node) => timersOf(node).flatMap((timer) => findingAt(node, timer) ?? []));

function timersOf(node: FlowNode): readonly TimerDefinition[] {
  if (!('triggers' in node)) return [];
  return node.triggers.flatMap((trigger) => (trigger.kind === 'timer' ? [trigger.timer] : []));
}

function findingAt(node: FlowNode, timer: TimerDefinition): Finding | null {
  const value = timer.expression === null ? undefined : constantOf(timer.expression);
  if (value === undefined) return null;
  const time = timeOfValue(timer.kind, value, timer.dialect);
  if (time !== null && typeof time !== 'string') return null;
  const found = typeof value === 'string' ? quoteText(value) : quoteText(JSON.stringify(value));
  const message = `The timer of ${labelOf(node)} is always ${found}, which is not a ${timer.kind}; write ${WANTED_TIMES[timer.kind]}`;
  return warning('SUTRA.LINT.TIMER_VALUE', timer.place, message);
}

/** The reader of flows reports the same. A cycle with a start or a cron expression may well be awaited only once. */
export const checkInterruptingCycles: ProcessCheck = ({ nodes, place }) =>
  (/\.ya?ml$/i.test(place.file ?? '') ? [] : [...nodes.values()]).flatMap((node) => {
    if (node.kind !== 'boundaryEvent' || !node.isInterrupting) return [];
    return timersOf(node).flatMap((timer) => {
      const cycle = timer.kind === 'cycle' ? timer.cycle : null;
      if (cycle === null || !('intervalMs' in cycle) || cycle.repetitions === 1) return [];
      return asAdvice({
        code: 'SUTRA.FLOWS.KEY_MISLEADING',
        severity: 'warning',
        message: `${labelOf(node)} occurs only once, because it cancels its activity; to repeat it, write cancelActivity="false".`,
        place: timer.place,
      });
    });
  });

export const checkMonthsInTimes: ProcessCheck = (process) =>
  [...process.nodes.values()].flatMap((node) => {
    const settings = node.kind === 'userTask' ? (node.details?.literals ?? []) : [];
    const written = [
      ...timersOf(node).map(({ monthsText = '', place }) => ({ text: monthsText, place })),
      ...settings.filter(({ setting }) => setting === 'due' || setting === 'followUp'),
    ];
    const ofTimes = written.flatMap(({ text, place }) => {
      const months = bareMonthsOf(text);
      if (months === null) return [];
      return isLikelyMinutes(months) || isShortWait(process, node) ? monthsForMinutes(months, place) : [];
    });
    const expressions = [
      ...[...new Set(expressionsIn(node))].map((expression) => ({ expression, place: node.place })),
      ...flowsOf(process, node.outgoing).map(({ condition, place }) => ({ expression: condition, place })),
    ];
    const ofExpressions = expressions.flatMap(({ expression, place }) =>
      checkMonths([{ text: expression?.text ?? '', placeAt: () => place }]),
    );
    return [...ofTimes, ...ofExpressions];
  });

const SHORTEST_MONTH_MS = 28 * 86_400_000;
const SHORT_PAUSE = /\bpoll|back.?off|minute/i;
const POLLS = /\bpoll|(?:get|check|fetch|query)\W?\w*\W?status/i;

/** A wait of one month is as common as one of a minute, so only its surroundings can tell that months are wrong. */
function isShortWait(process: ProcessDefinition, node: FlowNode): boolean {
  if (node.kind === 'boundaryEvent') return onlyCalls(process, node.attachedToId);
  if (node.kind !== 'intermediateCatchEvent' || /month|monat/i.test(wordsOf(node))) return false;
  const deadlines = nodesOf(process, enclosingIdsOf(process, node.id))
    .flatMap((scope) => nodesOf(process, isActivity(scope) ? scope.boundaryEventIds : []))
    .flatMap((event) => (event.kind === 'boundaryEvent' && event.isInterrupting ? timersOf(event) : []));
  const comesFirst = (timer: TimerDefinition): boolean =>
    timer.kind === 'duration' && !timer.months && (timer.durationMs ?? Infinity) < SHORTEST_MONTH_MS;
  if (deadlines.some(comesFirst) || SHORT_PAUSE.test(wordsOf(node))) return true;
  // A loop that also charges or reports may well run once a month.
  const work = roundOf(process, node).filter((each) => isActivity(each) && each.kind !== 'scriptTask');
  return work.length > 0 && work.every((each) => POLLS.test(wordsOf(each)));
}

function wordsOf({ id, name }: FlowNode): string {
  return `${id} ${name ?? ''}`;
}

/** Returns the nodes that repeat together with this one, in a looping sub-process or in a cycle of flows. */
function roundOf(process: ProcessDefinition, node: FlowNode): readonly FlowNode[] {
  const parent = process.nodes.get(node.parentId);
  if (parent?.kind === 'subProcess' && parent.loop?.kind === 'standard')
    return nodesOf(process, parent.children);
  const scope = scopesOf(process).find(({ id }) => id === node.parentId);
  if (scope === undefined) return [];
  const earlier = thatReach(scope, [node.id]);
  return nodesOf(
    process,
    [...reachableFrom(scope, [node.id])].filter((id) => earlier.has(id)),
  );
}

/** Tells whether the activity waits for nothing but the direct answers to calls, which never take months. */
function onlyCalls(process: ProcessDefinition, id: string): boolean {
  const node = process.nodes.get(id);
  if (node?.kind === 'subProcess')
    return node.loop === null && node.children.every((child) => onlyCalls(process, child));
  if (node?.kind === 'serviceTask') return node.responseSource === null;
  return node !== undefined && !mayWait(node);
}
