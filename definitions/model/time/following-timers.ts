/** A timer with a computed date follows the variables that it reads. Other engines compute a date once, and so do their files here. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../feel.ts';
import { enclosingIdsOf } from '../compensation.ts';
import type { ProcessDefinition } from '../model.ts';
import type { Rules } from '../rules.ts';
import type { TimerDefinition } from './timer-definition.ts';

/** Returns the expression that the timer follows, or null if its time is computed once. */
export function followedBy({ kind, expression }: TimerDefinition, rules: Rules): CompiledExpression | null {
  if (rules.isOfOtherEngine || kind !== 'date' || expression === null) return null;
  return namesFollowedIn(expression).length === 0 ? null : expression;
}

/** Any later message or result may replace `payload`, and none of them is meant to move a timer. */
export function namesFollowedIn(expression: CompiledExpression | null): readonly string[] {
  return expression?.names.filter((name) => name !== 'payload') ?? [];
}

/** Maps each variable that a timer follows to the ids of the sub-processes around those timers. It is null if there is none. */
export function followedNamesOf(process: ProcessDefinition): ReadonlyMap<string, ReadonlySet<string>> | null {
  const found = new Map<string, Set<string>>();
  for (const node of process.nodes.values()) {
    for (const trigger of 'triggers' in node ? node.triggers : []) {
      const expression = trigger.kind === 'timer' ? followedBy(trigger.timer, process.rules) : null;
      for (const name of namesFollowedIn(expression)) {
        const ids = getOrAdd(found, name, () => new Set<string>());
        for (const id of enclosingIdsOf(process, node.id)) ids.add(id);
      }
    }
  }
  return found.size === 0 ? null : found;
}

/** Tells whether the expression may call `now()` or `today()`. A wrong yes, as for a variable named `today`, only costs a clock read. */
export function mayReadClock({ text }: CompiledExpression): boolean {
  return /\b(?:now|today)\b/.test(text);
}
