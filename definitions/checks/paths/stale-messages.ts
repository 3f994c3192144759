/** Reports a loop that adds up messages, and adds the last one again if a timer comes in place of the next. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { CompiledExpression } from '../../feel.ts';
import { exitOf } from '../../model/exits.ts';
import { isActivity, type FlowNode } from '../../model/model.ts';
import { nodesOf, successorsOf } from '../../model/paths.ts';
import type { PlacedWrite, Point } from '../../model/variables/write-graph.ts';
import { labelOf, warning } from '../lint/lint-check.ts';
import { endsItsScope } from '../lint/unjoined-branches.ts';
import { takesMessage } from '../lint/waiting-nodes.ts';
import { callOf } from '../nulls/guards.ts';
import type { ProcessPaths } from './process-paths.ts';

/** With others, such as `max` or `union`, a second time changes nothing. */
const GROWING = /^(?:append|concatenate|sum|decimal|round .*)$/;

export function* checkStaleMessages(paths: ProcessPaths): Generator<Finding> {
  const { process, graph } = paths;
  for (const node of process.nodes.values()) {
    const isRace = node.kind === 'eventBasedGateway';
    const eventIds = isActivity(node) ? node.boundaryEventIds : isRace ? successorsOf(process, node) : [];
    const events = nodesOf(process, eventIds);
    const timers = events.filter(endsWaitInTime);
    if (timers.length === 0) continue;
    const waits = [...(isRace ? events : paths.withInner([node]))].filter(takesMessage);
    const names = new Set(
      waits.flatMap(({ id }) => graph.at(id).writes).flatMap(({ path }) => path[0] ?? []),
    );
    for (const timer of timers) {
      for (const name of names) {
        const adding = staleAddition(paths, graph.at(timer.id).exit, name, graph.at(node.id).entry);
        if (adding === null) continue;
        const message = `After ${labelOf(timer)}, the variable ${quoteText(name)} still has the last message, so ${labelOf(adding.node)} adds it again; end the loop on that path, or set the variable there`;
        yield warning('SUTRA.LINT.MESSAGE_ADDED_AGAIN', timer.place, message);
      }
    }
  }
}

function endsWaitInTime(node: FlowNode): boolean {
  if (node.kind === 'boundaryEvent' && !node.isInterrupting) return false;
  return 'triggers' in node && node.triggers.some(({ kind }) => kind === 'timer');
}

/** Returns the write that adds the variable on the way from the timer back to the wait, unless a step clears the variable after it. */
function staleAddition(paths: ProcessPaths, timer: Point, name: string, wait: Point): PlacedWrite | null {
  const course = [...certainCourse(paths, timer, name, wait)];
  const adding = course.find((point) => addsUp(point.write, name) && paths.inThisRun([point]).has(wait));
  if (adding === undefined) return null;
  const isCleared = course.some(({ write }) => write?.path[0] === name);
  return isCleared || setsFlag(paths, course.slice(0, course.indexOf(adding))) ? null : adding.write;
}

/** Whether the course sets a boolean and then reads it, as the condition of a loop does that ends after the timer. */
function setsFlag(paths: ProcessPaths, course: readonly Point[]): boolean {
  return course.some(
    ({ write }, index) =>
      write !== null &&
      expressionOf(write)?.tree.kind === 'boolean' &&
      course.slice(index).some((point) => paths.isReadAt(point, write.path)),
  );
}

/** Follows a token until it meets a choice, a way out of the loop, a write of the variable, or the point `last`. */
function certainCourse(paths: ProcessPaths, start: Point, name: string, last: Point): ReadonlySet<Point> {
  const stopsAt = (node: FlowNode | undefined): boolean =>
    node !== undefined && (node.outgoing.length > 1 || (endsItsScope(node) && exitOf(node)?.scope !== 'run'));
  return paths.walk([start], (point) => {
    const isLast = point === last || point.write?.path[0] === name || stopsAt(paths.nodesByExit.get(point));
    return isLast ? [] : paths.after(point);
  });
}

/** Whether the write calculates a variable from its own value and the named one, as `total + payment.amount` does. */
function addsUp(write: PlacedWrite | null, name: string): boolean {
  const expression = write === null ? null : expressionOf(write);
  if (expression === null) return false;
  const { names, tree } = expression;
  const target = write?.path[0] ?? name;
  const grows = tree.kind === 'arithmetic' || GROWING.test(callOf(tree)[0]);
  return grows && target !== name && names.includes(target) && names.includes(name);
}

function expressionOf({ origin }: PlacedWrite): CompiledExpression | null {
  return origin.kind === 'mapping' || origin.kind === 'script' ? origin.expression : null;
}
