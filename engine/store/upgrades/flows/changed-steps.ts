/** Lists the steps of a flow below edition 5 whose meaning may be another today, each with the edit that keeps it. */
import { exitSitesOf } from '../../../../definitions/notations/flows/exits.ts';
import { allIn } from '../../../../definitions/notations/flows/flow-parts.ts';
import { AT_MOST, type Flow, type Step } from '../../../../definitions/notations/flows/flow.ts';
import { isOpen } from '../../../../definitions/notations/flows/read/reach.ts';
import type { Rewrite } from '../../rewrites.ts';

const MERGE =
  'This step has no output, so the properties of its result no longer become variables. If a later step reads one, add merge: true.';
const FOR_EACH =
  'Each iteration of this loop now has its own variables. If another iteration or a later step reads one, declare it with shared: true under variables.';
const REPEAT = `This repeat now throws an error at its at-most. To go on instead, put it into a try with on-error: { code: ${AT_MOST}, steps: [] }.`;
const END =
  'This end now ends the whole flow, and not only its path or block. To end one iteration, write next. Elsewhere, remove it and move the steps that it skips.';
const PARALLEL =
  'This parallel now waits for its branch that always ends or fails, so the steps after it no longer run. To run them, move them into a branch that goes on.';
const UNDO =
  'The undo steps of this step now see the variables as they were when it finished. For the latest value of one, begin them with set: { name: =name }.';
const COMPENSATE =
  'This step may now undo more: the finished steps of a try that was interrupted, and those of a called flow that still runs. Remove any step that undoes them by hand.';

export function changedStepsOf(flow: Flow): readonly Rewrite[] {
  const exits = [...exitSitesOf(flow)];
  const innerExits = new Set<Step>(
    exits.flatMap(([step, site]) =>
      site.isInBlock || site.isBeside || site.hasLingeringHandler ? step : [],
    ),
  );
  return allIn(flow.steps).flatMap((step) => {
    const message = changeOf(step, innerExits.has(step));
    return message === null ? [] : { message, place: step.place() };
  });
}

function changeOf(step: Step, isInnerExit: boolean): string | null {
  switch (step.verb) {
    case 'call':
      return step.output === null && !step.isMerged && step.response?.isMerged !== true ? MERGE : null;
    case 'decide':
      return step.output === null && !step.isMerged ? MERGE : null;
    case 'flow':
      return step.output.length === 0 && step.resultVariable === undefined && !step.isMerged ? MERGE : null;
    case 'for-each':
      return FOR_EACH;
    case 'repeat':
      return step.condition !== null && step.atMost !== null ? REPEAT : null;
    case 'end':
      return isInnerExit ? END : null;
    case 'parallel':
      return step.until === 'all' && isOpen([step]) && !step.branches.every(({ steps }) => isOpen(steps))
        ? PARALLEL
        : null;
    case 'try':
      return step.compensation === null ? null : UNDO;
    case 'compensate':
      return COMPENSATE;
    default:
      return null;
  }
}
