/** Finds the steps that an operator's name means, among an instance's tokens or in the models. */
import type { Position } from '../../../base/operate/positions.ts';
import { namesPosition, parseStepName, type StepName } from '../../../base/operate/step-names.ts';
import type { CallBinding } from '../../../definitions/model/call-binding.ts';
import type { CallActivity, ProcessDefinition } from '../../../definitions/model/model.ts';
import { namedCallees } from '../compensation/called-versions.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

export function positionAt(scope: LiveScope, elementId: string): Position {
  const { kind, parent, deploymentId, graph } = scope;
  if (parent !== null && kind !== 'called') return positionAt(parent, elementId);
  const callers = parent === null ? [] : positionAt(parent, scope.elementId);
  return [...callers, { deploymentId, processId: graph.process.id, elementId }];
}

/** Lists the loaded tokens at the named step. */
export function tokensNamed(step: Step, text: string): readonly LiveToken[] {
  const name = parseStepName(text);
  return [...step.tokens.values()].filter(
    ({ scope, elementId }) =>
      elementId === name.elementId && namesPosition(name, positionAt(scope, elementId)),
  );
}

export interface ProcessVersion {
  readonly deploymentId: string;
  readonly process: ProcessDefinition;
}

/** Returns the versions of a process that a call may run, or none if they are not known. */
export type VersionsOf = (
  processId: string,
  call: CallActivity,
  deploymentId: string,
) => readonly ProcessVersion[];

export interface FoundSteps {
  readonly positions: readonly Position[];
  /** A call was not followed, because its process is computed or unknown, or because there are too many. */
  readonly isIncomplete: boolean;
}

/** Chains of calls can multiply at each level. This limit is a guess at some tens of milliseconds. */
const MAX_CALLS = 5_000;

/** Lists the positions that fit the name, in the given processes and in all that they call. */
export function findSteps(
  name: StepName,
  roots: readonly ProcessVersion[],
  versionsOf: VersionsOf,
): FoundSteps {
  const positions: Position[] = [];
  let isIncomplete = false;
  const queue = roots.map((root): [ProcessVersion, Position] => [root, []]);
  for (const [{ deploymentId, process }, callers] of queue) {
    const at = (elementId: string): Position => [
      ...callers,
      { deploymentId, processId: process.id, elementId },
    ];
    const hasElement = process.nodes.has(name.elementId) || process.flows.has(name.elementId);
    if (hasElement && namesPosition(name, at(name.elementId))) positions.push(at(name.elementId));
    // A recursion is followed only as deep as the name can tell its levels apart.
    if (callers.filter(({ processId }) => processId === process.id).length > name.qualifiers.length) continue;
    for (const node of process.nodes.values()) {
      if (node.kind !== 'callActivity' || (name.isExact && node.id !== name.qualifiers[callers.length]))
        continue;
      const ids = queue.length < roots.length + MAX_CALLS ? namedCallees(node) : null;
      const versions = ids?.flatMap((id) => versionsOf(id, node, deploymentId)) ?? [];
      isIncomplete ||= versions.length === 0;
      for (const version of versions) queue.push([version, at(node.id)]);
    }
  }
  return { positions, isIncomplete };
}

/** Returns null if an expression chooses the called version. */
export function fixedBindingOf({ binding }: CallActivity): CallBinding<string> | null {
  if (typeof binding === 'string') return binding;
  return typeof binding.value === 'string' ? { ...binding, value: binding.value } : null;
}

/** Searches the scope's process, and the versions that its calls would run now. */
export function findStepsFrom(
  { context }: Step,
  { deploymentId, graph }: LiveScope,
  text: string,
): FoundSteps {
  return findSteps(parseStepName(text), [{ deploymentId, process: graph.process }], (id, call, callerId) => {
    const fixed = fixedBindingOf(call);
    const found = fixed && context.calls?.resolve(id, fixed, callerId);
    return found ? [found] : [];
  });
}
