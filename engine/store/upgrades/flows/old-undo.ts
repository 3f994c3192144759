/** Describes the undo steps of a flow below edition 5, which saw the latest values of nearly all variables. */
import type { Written } from '../../../../definitions/data/xml/source-text.ts';
import { isVariableName } from '../../../../definitions/notations/bpmn/q-values.ts';
import { allIn, interrupts } from '../../../../definitions/notations/flows/flow-parts.ts';
import type { Flow, Step, Trigger } from '../../../../definitions/notations/flows/flow.ts';

/** Maps the id of each undoable step in a loop to the variables that hold its results, which the next iteration overwrites. */
export function keptNamesOf({ steps, variables }: Flow): ReadonlyMap<string, readonly string[]> {
  const transient = namesOf(...variables.filter(({ isTransient }) => isTransient).map(({ name }) => name));
  const keptNames = new Map<string, readonly string[]>();
  for (const loop of allIn(steps)) {
    if (loop.verb !== 'for-each' && loop.verb !== 'repeat') continue;
    for (const step of allIn(loop.steps)) {
      if (step.verb !== 'try' || step.compensation === null) continue;
      const names = [...new Set(allIn(step.steps).flatMap(resultsOf))];
      keptNames.set(
        step.id.text,
        names.filter((name) => !transient.includes(name)),
      );
    }
  }
  return keptNames;
}

/** `set` has no results, because its undo steps may have to change a running total. */
function resultsOf(step: Step): readonly string[] {
  if (step.verb === 'call') return namesOf(step.output, step.response?.variable);
  if (step.verb === 'decide' || step.verb === 'render' || step.verb === 'user-task')
    return namesOf(step.output);
  if (step.verb === 'flow')
    return namesOf(step.resultVariable, ...step.output.map(({ name }) => name)).filter(isVariableName);
  if (step.verb === 'wait-first') return step.alternatives.flatMap(({ trigger }) => variableOf(trigger));
  return step.verb === 'wait' ? variableOf(step.trigger) : [];
}

function variableOf(trigger: Trigger): readonly string[] {
  if (trigger.kind === 'message') return namesOf(trigger.source.variable);
  return trigger.kind === 'signal' ? namesOf(trigger.variable) : [];
}

function namesOf(...names: readonly (Written | null | undefined)[]): readonly string[] {
  return names.flatMap((name) => name?.text ?? []);
}

/** Whether a `try` around undoable steps has a handler that does not leave them to `compensate`. */
export function mayUndoByHand(flow: Flow): boolean {
  return allIn(flow.steps).some(
    (step) =>
      step.verb === 'try' &&
      allIn(step.steps).some(hasUndoSteps) &&
      step.handlers
        .filter(interrupts)
        .some(
          ({ steps }) => !steps.some(({ verb }) => verb === 'compensate') || allIn(steps).some(givesOutWork),
        ),
  );
}

function hasUndoSteps(step: Step): boolean {
  return step.verb === 'try' && step.compensation !== null;
}

function givesOutWork(step: Step): boolean {
  if (step.verb === 'end') return step.message !== null;
  return ['call', 'send', 'signal', 'flow', 'user-task'].includes(step.verb);
}
