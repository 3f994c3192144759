/** Describes the branches of a split, and picks the one with which the flow continues. */
import type { FlowDraft, NodeDraft } from '../../../bpmn/graph.ts';
import { partsOf } from '../../flow-parts.ts';
import type { Handler, Step, Steps } from '../../flow.ts';
import { BARE_END } from '../../step-ids.ts';
import type { HandlerHead } from './events.ts';

/** One or more paths that have stopped at a merging node. `by` says whether they are alternatives or run in parallel. */
export interface Open {
  readonly merge: NodeDraft;
  readonly flows: ReadonlySet<string>;
  readonly by: 'one' | 'choice' | 'fork';
}

/** The position at which the walk of a path continues. */
export type Next =
  | { readonly kind: 'flow'; readonly flow: FlowDraft }
  | { readonly kind: 'node'; readonly node: NodeDraft }
  | { readonly kind: 'open'; readonly open: Open }
  /** The node has no outgoing flow, although it is not an end event. */
  | { readonly kind: 'stop'; readonly node: NodeDraft }
  | { readonly kind: 'end' };

export const END: Next = { kind: 'end' };

export function along(flow: FlowDraft): Next {
  return { kind: 'flow', flow };
}

export interface ConvertedPath {
  readonly steps: Steps;
  /** This is null if the path has ended. */
  readonly open: Open | null;
  /** Whether a token can end on this path, so that a join must not count on it. */
  readonly mayEnd: boolean;
}

/** The facts about a branch that its join needs. */
export type BranchEnd = Pick<ConvertedPath, 'open' | 'mayEnd'>;

/** The order in which a `try` lists its handlers. */
const HANDLERS: readonly Handler['kind'][] = ['error', 'message', 'timeout', 'escalation'];

export function sortedHandlers(handlers: readonly Handler[]): readonly Handler[] {
  return handlers.toSorted((one, other) => HANDLERS.indexOf(one.kind) - HANDLERS.indexOf(other.kind));
}

export function isOpen({ open }: BranchEnd): boolean {
  return open !== null;
}

/**
 * Picks the main path when the others are exceptions. That is the only one that continues or, if all end, one that is longer
 * than the others together. Returns null if there is none.
 */
export function mainOf<Each extends ConvertedPath>(branches: readonly Each[]): Each | null {
  const [open, second] = branches.filter(isOpen);
  if (open !== undefined) return second === undefined ? open : null;
  // No step stands for the end of a handler or branch, so the path to that end must come last.
  const toGeneratedEnd = branches.find(({ steps }) => GENERATED_END.test(steps.at(-1)?.id.text ?? ''));
  if (toGeneratedEnd !== undefined) return toGeneratedEnd;
  const sizes = branches.map(({ steps }) => sizeOf(steps));
  const whole = sizes.reduce((sum, size) => sum + size, 0);
  return branches.find((_, index) => 2 * (sizes[index] ?? 0) > whole + 1) ?? null;
}

const GENERATED_END = /-(?:end|won-\d+)$/;

function sizeOf(steps: Steps): number {
  return steps.reduce(
    (sum, step) => sum + 1 + partsOf(step).reduce((inside, part) => inside + sizeOf(part.steps), 0),
    0,
  );
}

export function isInterrupting(head: HandlerHead): boolean {
  return head.kind === 'error' || head.isInterrupting;
}

/** Drops a plain `end` as the last step, because a flow implies it, provided that `least` steps remain. */
export function withoutLastEnd(steps: Steps, least = 1): Steps {
  const last = steps.at(-1);
  if (last === undefined || !isPlainEnd(last) || steps.length <= least) return steps;
  // An end with a generated id such as `end-2` came from an explicit `end` step, so it is kept.
  return last.isIdGiven && BARE_END.test(last.id.text) ? steps : steps.slice(0, -1);
}

/** Whether the step is an `end` without a name, a message or a reply. */
export function isPlainEnd(step: Step, { isTerminating = false } = {}): boolean {
  return (
    step.verb === 'end' &&
    step.isTerminating === isTerminating &&
    !step.endsFlow &&
    step.message === null &&
    step.reply === null &&
    step.name === null
  );
}

/** An `end` would end the whole flow, so the last end event of a block or handler is left out, with its name. */
export function withoutPathEnd(steps: Steps): Steps {
  const last = steps.at(-1);
  return last !== undefined && isPlainEnd({ ...last, name: null }) ? steps.slice(0, -1) : steps;
}
