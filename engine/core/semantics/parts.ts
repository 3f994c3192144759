/**
 * Decides whether each run of a parallel multi-instance activity is stored as a separate part (S6 in snapshot.ts), or inside the snapshot.
 *
 * The activity's own model is not always enough: a called process is found only when it starts, and a migration changes the
 * model. Runs that turn out not to fit are merged into the snapshot. Their keys, timers and user tasks still name the part. That
 * is harmless, because every turn loads the snapshot.
 *
 * The runs of a wide loop are parts even if they can be compensated. A loop that is stored without parts stays so until it ends.
 */
import { memorySize } from '../../../definitions/data/values/memory-size.ts';
import type { CallActivity } from '../../../definitions/model/model.ts';
import { shareInputs } from '../calls/shared-inputs.ts';
import { warnIfWide, widthOf } from '../calls/wide-loops.ts';
import { ownContext } from '../data/scope-variables.ts';
import { graphOf, type NodeFacts } from '../state/graph.ts';
import type { LiveLoop, LiveScope, LiveToken } from '../state/live-state.ts';
import { collectsOutput } from '../state/loop-facts.ts';
import { Overwrites } from '../state/overwrites.ts';
import type { Step } from '../state/step.ts';
import { storageSizes } from '../state/storage-sizes.ts';

/** A guess: the items of this many runs take about as much as the changed pages of a snapshot. */
const MAX_RUNS_IN_PART = 100;

/** The body of a loop, or a process that one of its runs calls. */
type RunContent = Pick<NodeFacts, 'callsInParts' | 'fitsInUndoParts'>;

/** Decides where a multi-instance activity that begins keeps its runs and their outputs. */
export function chooseLayout(step: Step, owner: LiveToken, loop: LiveLoop): void {
  const { partId, deploymentId, graph } = owner.scope;
  const body = graph.facts(owner.elementId);
  loop.isParted = partId === null && admitToParts(step, owner, deploymentId, body);
  if (loop.isParted) return;
  if (collectsOutput(owner)) loop.outputs = new Map();
  warnIfWide(step, owner);
}

/** Returns whether the content can run in the parts of the loop, and marks the loop if they may then hold compensation records. */
function admitToParts(step: Step, owner: LiveToken, deploymentId: string, content: RunContent): boolean {
  if (callsFit(step, deploymentId, content.callsInParts)) return true;
  if (owner.loop === null || !content.fitsInUndoParts) return false;
  if (widthOf(owner) < storageSizes.undoPartsFromRuns) return false;
  owner.loop.hasUndoInParts = true;
  // Later turns cannot tell whether a part that they lack has a record, so all of them note what they overwrite.
  owner.scope.writes.overwrites ??= new Overwrites(step.before);
  return true;
}

/**
 * Merges a loop's parts into the snapshot if a newly called process cannot run in a part. Call it before anything waits there.
 * @throws NeedsParts
 */
export function mergeUnfitCall(step: Step, called: LiveScope): void {
  const { partId, deploymentId, graph } = called;
  const part = partId === null ? undefined : step.parts.get(partId);
  if (part === undefined) return;
  const variables = ownContext(called);
  const isSmall = memorySize(variables) <= storageSizes.maxGivenBytes || shareWithLoop(part.owner, called);
  if (isSmall && admitToParts(step, part.owner, deploymentId, graph)) return;
  mergeParts(step, part.owner);
  warnIfWide(step, part.owner);
}

/** Lets the loop hold the large variables of a called process. Returns false if the rest would still be too much for a part. */
function shareWithLoop({ loop }: LiveToken, called: LiveScope): boolean {
  if (loop === null) return false;
  const { shared, variables, ownBytes } = shareInputs(loop.sharedInputs, called.variables);
  if (ownBytes > storageSizes.maxGivenBytes) return false;
  loop.sharedInputs = shared;
  called.variables = variables;
  return true;
}

/**
 * A part is written whole, so each of its turns would write the list and the outputs of a long loop inside it. This merges the
 * parts of the outer loop into the snapshot, which is paged, if that loop is the shorter one.
 * @throws NeedsParts
 */
export function mergeAroundLongLoop(step: Step, { scope }: LiveToken, runCount: number): void {
  const owner = scope.partId === null ? undefined : step.parts.get(scope.partId)?.owner;
  if (owner === undefined) return;
  if (runCount > Math.max(MAX_RUNS_IN_PART, owner.loop?.total ?? 0)) mergeParts(step, owner);
}

/**
 * Merges a loop's parts into the snapshot if one of its runs is stuck at a join. No later turn would load that part, so none would
 * see that the instance has nothing left to wait for.
 * @throws NeedsParts
 */
export function mergeStuckParts(step: Step): void {
  if (step.parts.size === 0) return;
  const [joiningIds, busyIds] = [new Set<number>(), new Set<number>()];
  for (const { partId, tokens, waits } of step.scopes.values()) {
    if (partId === null) continue;
    if (waits.length > 0) busyIds.add(partId);
    for (const token of tokens)
      if (token.state === 'joining') joiningIds.add(partId);
      else if (token.waits.length > 0 || token.state === 'failed' || (token.childScopes?.size ?? 0) === 0)
        busyIds.add(partId);
  }
  for (const id of joiningIds) {
    const part = busyIds.has(id) ? undefined : step.parts.get(id);
    if (part !== undefined) mergeParts(step, part.owner);
  }
}

/** Merges into the snapshot the parts that cannot stay separate after a migration. Call it before the new events are armed. */
export function mergeUnfitParts(step: Step): void {
  for (const token of step.tokens.values()) {
    const { deploymentId, graph } = token.scope;
    if (
      token.loop?.isParted === true &&
      !admitToParts(step, token, deploymentId, graph.facts(token.elementId))
    )
      mergeParts(step, token);
  }
  for (const scope of step.scopes.values()) if (scope.kind === 'called') mergeUnfitCall(step, scope);
}

/**
 * Whether the models alone prove that all these calls can run in a part. Each must name a process of its own deployment that
 * also fits.
 */
function callsFit(step: Step, deploymentId: string, calls: readonly CallActivity[] | null): boolean {
  if (calls === null) return false;
  const reached = new Set(calls);
  for (const { called, binding } of reached) {
    if (called.kind !== 'process' || binding !== 'caller') return false;
    const process = step.context.calls?.get(deploymentId, called.processId) ?? null;
    const further = process === null ? null : graphOf(process).callsInParts;
    if (further === null) return false;
    for (const call of further) reached.add(call);
  }
  return true;
}

function mergeParts(step: Step, owner: LiveToken): void {
  if (owner.loop === null) return;
  const collects = collectsOutput(owner);
  const parts = step.partsOf(owner, collects);
  const outputs = parts.flatMap(({ index, output }) =>
    output === undefined ? [] : [[index, output] as const],
  );
  owner.loop = {
    ...owner.loop,
    isParted: false,
    hasUndoInParts: false,
    sharedInputs: [],
    outputs: collects ? new Map(outputs) : null,
  };
  const ids = new Set(parts.map(({ id }) => id));
  for (const id of ids) step.parts.delete(id);
  for (const scope of step.scopes.values())
    if (scope.partId !== null && ids.has(scope.partId)) scope.partId = null;
}
