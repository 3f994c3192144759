/** The lists of steps inside a step, whatever they are for. */
import type { Written } from '../../data/xml/source-text.ts';
import type { Flow, Handler, Step, Steps } from './flow.ts';

export interface FlowPart {
  /** Only an alternative or a handler has an id. */
  readonly id: Written | null;
  readonly steps: Steps;
}

const part = (steps: Steps): FlowPart => ({ id: null, steps });

/** Returns the lists of steps that are nested in a step, in file order. */
export function partsOf(step: Step): readonly FlowPart[] {
  switch (step.verb) {
    case 'wait-first':
      return step.alternatives;
    case 'choose':
      return [
        ...step.cases.map(({ steps }) => part(steps)),
        ...(step.otherwise === null ? [] : [part(step.otherwise)]),
      ];
    case 'parallel':
      return step.branches.map(({ steps }) => part(steps));
    case 'for-each':
    case 'repeat':
      return [part(step.steps)];
    case 'try':
      return [
        part(step.steps),
        ...step.handlers,
        ...(step.compensation === null ? [] : [part(step.compensation.steps)]),
      ];
    default:
      return [];
  }
}

/** Lists the steps and all that are nested in them, in file order. */
export function allIn(steps: Steps): readonly Step[] {
  return steps.flatMap((step) => [step, ...partsOf(step).flatMap((part) => allIn(part.steps))]);
}

/** Lists all steps of a flow, those of its own handlers too. */
export function stepsOf({ steps, handlers = [] }: Block): readonly Step[] {
  return allIn([...steps, ...handlers.flatMap((handler) => handler.steps)]);
}

/** A `try`, or a whole flow. */
export type Block = Pick<Flow, 'steps' | 'handlers'>;

/** The id of a handler's event sub-process is the handler's id with this suffix. */
export const HANDLER_SUFFIX = '-steps';

/**
 * Lists the handlers that run inside their block, one at a time: the continuing ones of a block with `on-message`.
 * An escalation cannot wait for its turn, so its handler is never among them.
 */
export function exclusiveHandlersOf({ handlers = [] }: Block): readonly Handler[] {
  if (!handlers.some(({ kind }) => kind === 'message')) return [];
  return handlers.filter((handler) => !interrupts(handler) && handler.kind !== 'escalation');
}

/** Whether `steps` are those of an exclusive handler of the step. */
export function isExclusivePart(step: Step, steps: Steps): boolean {
  return step.verb === 'try' && exclusiveHandlersOf(step).some((handler) => handler.steps === steps);
}

/** Whether the handler cancels its `try`. Otherwise it runs beside it. */
export function interrupts(handler: Handler): boolean {
  return handler.kind === 'error' || handler.isInterrupting;
}
