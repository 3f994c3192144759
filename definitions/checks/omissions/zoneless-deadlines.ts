/** Reports a deadline whose time of day has no zone. The reader already refuses a timer's literal date without one. */
import type { Finding } from '../../../base/engine-error.ts';
import type { Expression } from '../../feel/ast.ts';
import { constantOf } from '../../model/constant-values.ts';
import type { FlowNode, TimerDefinition, UserTask } from '../../model/model.ts';
import { assumesUtc } from '../../model/time/timer-text.ts';
import { labelOf, warning, type ProcessCheck } from '../lint/lint-check.ts';
import { callOf } from '../nulls/guards.ts';

const CODE = 'SUTRA.LINT.ZONE_MISSING';
const REMEDY = 'write a time with its zone or offset, such as 17:00:00@Europe/Berlin or 17:00:00Z';

export const checkZonelessDeadlines: ProcessCheck = ({ id, nodes }) =>
  [...nodes.values()].flatMap((node) => {
    if (node.kind === 'userTask') return ofUserTask(node);
    // A schedule that starts a process is no deadline, and often runs in UTC on purpose.
    if (!('triggers' in node) || (node.kind === 'startEvent' && node.parentId === id)) return [];
    return node.triggers.flatMap((trigger) => (trigger.kind === 'timer' ? ofTimer(node, trigger.timer) : []));
  });

function ofUserTask(task: UserTask): readonly Finding[] {
  return (task.details?.settings ?? []).flatMap(([name, value]) => {
    if (name !== 'due' && name !== 'followUp') return [];
    if (!(typeof value === 'string' ? endsWithoutZone(value) : lacksZone(value.tree))) return [];
    const { place } = task.details?.literals?.find(({ setting }) => setting === name) ?? task;
    return warning(
      CODE,
      place,
      `${name} of ${labelOf(task)} has no time zone, so it is read in UTC; ${REMEDY}`,
    );
  });
}

function ofTimer(node: FlowNode, timer: TimerDefinition): readonly Finding[] {
  const problem = `The timer of ${labelOf(node)} has no time zone`;
  const { expression, place } = timer;
  if (timer.kind === 'cycle' && timer.cycle !== null && 'text' in timer.cycle) {
    // The calendar gives the zone.
    if (timer.calendar !== undefined) return [];
    // The reader warns of a cron expression in a Camunda file.
    if (timer.cycle.dialect !== null || !assumesUtc(timer.cycle.text, null)) return [];
    return [
      warning(
        CODE,
        place,
        `${problem}, so it is read in UTC; end it with a zone, such as Europe/Berlin or UTC`,
      ),
    ];
  }
  if (timer.kind !== 'date' || expression === null || !lacksZone(expression.tree)) return [];
  if (timer.dialect === 'camunda7')
    return [warning(CODE, place, `${problem}, so it is read in UTC; ${REMEDY}`)];
  // `checkConstantTimers` reports a constant.
  if (constantOf(expression) !== undefined) return [];
  return [warning(CODE, place, `${problem}, so the instance fails there; ${REMEDY}`)];
}

function endsWithoutZone(text: string): boolean {
  return /^\d{4}-\d\d-\d\d$|(?:^|T)\d\d:\d\d(?::[\d.]+)?$/.test(text.trim());
}

/** Tells whether the expression itself spells out a time without a zone. A time from a variable may have one. */
function lacksZone(tree: Expression): boolean {
  switch (tree.kind) {
    case 'string':
      return endsWithoutZone(tree.value);
    case 'at':
      return endsWithoutZone(tree.text);
    case 'invocation': {
      const last = tree.arguments.kind === 'positional' ? tree.arguments.values.at(-1) : undefined;
      return (
        ['date and time', 'date', 'time'].includes(callOf(tree)[0]) && last !== undefined && lacksZone(last)
      );
    }
    case 'arithmetic': {
      const { operator, left, right } = tree;
      const addsDuration =
        callOf(right)[0] === 'duration' || (right.kind === 'at' && right.text.startsWith('P'));
      return addsDuration ? lacksZone(left) : operator === '+' && lacksZone(right);
    }
    default:
      return false;
  }
}
