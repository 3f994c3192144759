/** Some events of a turn need a person's attention, so they are logged after its commit. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { publicKeyOf } from '../core/keys/public-key.ts';
import type { Log } from '../telemetry/observe.ts';
import type { InstanceWork } from '../turns/instance-work.ts';
import { cancellationWarnings } from '../turns/turn-preview.ts';

export const NAME_MISSING = 'condition.name-missing';
export const CONDITION_NULL = 'condition.null';
export const EXPRESSION_FAILED = 'expression.failed';

/** Every instance may meet the same faulty condition, so each log remembers this many warnings and does not repeat them. */
const MAX_REMEMBERED = 1_000;
const remembered = new WeakMap<Log, Set<string>>();

/** The answer to a command has these warnings. */
const IN_ANSWER: ReadonlySet<string> = new Set([
  'undoUnchanged',
  'migrationWarning',
  'commandWarning',
  'migrationNote',
  'messageDropped',
]);

const LOOP_TOO_WIDE =
  'each turn of this instance reads all open runs of the loop, which is slow; limit them, in a flow with at-once: 100';
const JOIN_STUCK =
  'the join waits for a token that cannot come, and the instance only listens for events that do not interrupt it; move its tokens, or cancel it';

export function logWarnings({ origin, warnings }: InstanceWork, log: Log): void {
  for (const { event, elementId, detail } of warnings ?? []) {
    if (IN_ANSWER.has(event)) continue;
    const where = { instanceId: origin.id, elementId };
    const step = [origin.deploymentId, detail['processId'], elementId].join(' ');
    const isNew = (cause: unknown): boolean => isFirst(log, [step, cause].join(' '));
    if (event === 'cancelled' || event === 'cancelling' || event === 'undoLeft') {
      // The Camunda API answers a cancellation without a body.
      for (const warning of cancellationWarnings(event, detail))
        log.warn('instance.undo-steps-left', { instanceId: origin.id, warning });
    } else if (event === 'outcomeUnknown') {
      const warning = 'no report says whether the call had its effect';
      log.warn('call.outcome-unknown', { ...where, warning, ...withKnownKey(detail) });
    } else if (event === 'callAbandoned') {
      const warning = 'an operator has abandoned a call that may have had its effect';
      log.warn('call.abandoned', { ...where, warning, ...withKnownKey(detail) });
    } else if (event === 'wideLoop') {
      if (isNew(event)) log.warn('loop.too-wide', { ...where, warning: LOOP_TOO_WIDE, ...detail });
    } else if (event === 'joinStuck') {
      if (isNew(origin.id)) log.warn('join.stuck', { ...where, warning: JOIN_STUCK, ...detail });
    } else if (event === 'ceilingApplied') {
      if (isFirst(log, [origin.deploymentId, detail['message']].join(' ')))
        log.warn('ceiling.exceeded', { ...where, ...detail });
    } else if (isConstant(event)) {
      const [name, warning] = CONSTANT_WARNINGS[event];
      if (isNew(event)) log.warn(name, { ...where, warning, ...detail });
    } else if (event === 'conditionNull') {
      const warning = 'a condition was not true, because an operand was null';
      if (isNew(detail['operand'])) log.warn(CONDITION_NULL, { ...where, warning, ...detail });
    } else if (isNew(detail['names'])) {
      const warning = 'a condition was not true, because it reads a variable or field that does not exist';
      log.warn(NAME_MISSING, { ...where, warning, ...detail });
    }
  }
}

const CONSTANT_WARNINGS = {
  expressionFailed: [
    EXPRESSION_FAILED,
    'a value could not be computed, and the step went on with null in its place',
  ],
  zoneSent: [
    'time.zone-sent',
    'a time leaves with the name of its zone, which other programs cannot read; it has no offset without a date, so add one with date and time(date, time)',
  ],
  replyShared: [
    'reply.shared',
    'this reply also goes to an earlier request of its path, although a later reply may be left over for that one; the engine cannot tell, because a recursive or computed call, or one of another package, comes first',
  ],
} as const;

function isConstant(event: string): event is keyof typeof CONSTANT_WARNINGS {
  return Object.hasOwn(CONSTANT_WARNINGS, event);
}

function isFirst(log: Log, key: string): boolean {
  const keys = getOrAdd(remembered, log, () => new Set<string>());
  if (keys.has(key)) return false;
  if (keys.size >= MAX_REMEMBERED) keys.clear();
  keys.add(key);
  return true;
}

/** An operator looks the call up at its service, which knows only the public form of its key. */
function withKnownKey<Detail extends Readonly<Record<string, unknown>>>(detail: Detail): Detail {
  const key = detail['idempotencyKey'];
  return typeof key === 'string' ? { ...detail, idempotencyKey: publicKeyOf(key) } : detail;
}
