/** Reports a loop that adds up messages, and adds the last one again if a timer comes in place of the next. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { exitOf } from '../../model/exits.ts';
import type { FlowNode } from '../../model/model.ts';
import { nodesOf, successorsOf } from '../../model/paths.ts';
import type { PlacedWrite, Point } from '../../model/variables/write-graph.ts';
import { labelOf, warning } from '../lint/lint-check.ts';
import { endsItsScope } from '../lint/unjoined-branches.ts';
import { takesMessage } from '../lint/waiting-nodes.ts';
import type { ProcessPaths } from './process-paths.ts';

export function* checkStaleMessages(paths: ProcessPaths): Generator<Finding> {
  const { process, graph } = paths;
  for (const gateway of process.nodes.values()) {
    if (gateway.kind !== 'eventBasedGateway') continue;
    const events = nodesOf(process, successorsOf(process, gateway));
    const writes = events.filter(takesMessage).flatMap(({ id }) => graph.at(id).writes);
    const names = new Set(writes.flatMap(({ path }) => path[0] ?? []));
    const timers = events.filter(
      (each) => 'triggers' in each && each.triggers.some(({ kind }) => kind === 'timer'),
    );
    for (const timer of timers) {
      for (const name of names) {
        const { entry } = graph.at(gateway.id);
        const adding = [...certainCourse(paths, graph.at(timer.id).exit, name, entry)].find(
          (point) => addsUp(point.write, name) && paths.inThisRun([point]).has(entry),
        )?.write;
        if (!adding) continue;
        const message = `After ${labelOf(timer)}, the variable ${quoteText(name)} still has the last message, so ${labelOf(adding.node)} adds it again; end the loop on that path, or set the variable there`;
        yield warning('SUTRA.LINT.MESSAGE_ADDED_AGAIN', timer.place, message);
      }
    }
  }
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

/** Whether the write computes a variable from its own value and the named one, as `total + payment.amount` does. */
function addsUp(write: PlacedWrite | null, name: string): boolean {
  if (write?.origin.kind !== 'mapping' && write?.origin.kind !== 'script') return false;
  const [target = name] = write.path;
  const { names } = write.origin.expression;
  return target !== name && names.includes(target) && names.includes(name);
}
