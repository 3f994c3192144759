/** Looks a filter's step up in the deployed models, because an empty selection would look like an answer. */
import { EngineError } from '../../../../base/engine-error.ts';
import type { Position } from '../../../../base/operate/positions.ts';
import {
  choicesText,
  exactNameOf,
  flowNameOf,
  isStepPath,
  parseStepName,
} from '../../../../base/operate/step-names.ts';
import type { PackageModel } from '../../../../definitions/model/package-model.ts';
import { callsOf } from '../../../../definitions/package/calls.ts';
import { findSteps, type FoundSteps } from '../../../../engine/core/calls/find-steps.ts';
import { isInScope, type Scope } from '../../../../engine/ports/scope.ts';
import { JOB_ELEMENT } from '../../../../engine/store/runs/jobs.ts';
import type { Services } from '../../services.ts';

export interface StepFilter {
  readonly elementId: string | null;
  readonly tenant?: string | null;
  readonly module?: string | null;
  readonly deploymentId?: string | null;
  readonly processId?: string | null;
}

export interface StepUse {
  /** The filter selects instances by a token or by their failure, or it selects work, such as tasks. */
  readonly kind: 'token' | 'failure' | 'work';
  readonly hasMatches: boolean;
}

type Models = ReadonlyMap<string, PackageModel>;

/** Limits the work of one request, because a draining version may have to be compiled first. The number is a guess. */
const MAX_DRAINING_VERSIONS = 20;

/** The answer to a path always has `warnings`. Without that, the SDKs take it for an engine that is too old to know paths. */
export function warningsField(
  warnings: readonly string[],
  ...names: readonly (string | null)[]
): { readonly warnings?: readonly string[] } {
  return warnings.length > 0 || names.some(isStepPath) ? { warnings } : {};
}

/**
 * Returns the warnings about the step.
 * @param scope covers the deployments that the caller may read, because a warning names their flows and steps
 * @throws EngineError SUTRA.HTTP.QUERY_INVALID if the name has two meanings
 */
export async function checkStepName(
  { deployments }: Pick<Services, 'deployments'>,
  scope: Scope,
  filter: StepFilter,
  use: StepUse,
): Promise<readonly string[]> {
  const { elementId: text, tenant, deploymentId } = filter;
  if (text === null || text === JOB_ELEMENT) return [];
  if (use.hasMatches && use.kind !== 'token' && !isStepPath(text)) return [];
  // A caller who may read no deployment would be warned of every correct name.
  if (scope?.every(({ channels }) => channels !== null) === true) return [];
  const live = deployments
    .live()
    .filter(
      ({ model: { identity } }) =>
        isInScope(scope, identity) && (tenant ?? identity.tenant) === identity.tenant,
    );
  const first = live.filter(({ id, state }) => state === 'active' || id === deploymentId);
  const draining = live.filter(({ id, state }) => state !== 'active' && id !== deploymentId);
  const models = new Map<string, PackageModel>();
  let warning: string | null = null;
  for (const versions of [first, draining.slice(0, MAX_DRAINING_VERSIONS)]) {
    for (const { id, model } of versions) models.set(id, (await deployments.model(id)) ?? model);
    const { positions, isIncomplete } = findIn(models, text);
    const found = { positions, isIncomplete: isIncomplete || draining.length > MAX_DRAINING_VERSIONS };
    warning = warningOf(models, found, { ...filter, elementId: text }, use);
    if (warning === null || draining.length === 0) break;
  }
  return warning === null ? [] : [`the step ${JSON.stringify(text)} ${warning}`];
}

function findIn(models: Models, text: string): FoundSteps {
  const all = [...models].flatMap(([deploymentId, { processes, identity }]) =>
    [...processes.values()].map((process) => ({ deploymentId, process, tenant: identity.tenant })),
  );
  return findSteps(parseStepName(text), all, (id, { binding }, deploymentId) => {
    const model = models.get(deploymentId);
    const own = model?.processes.get(id);
    if (own !== undefined && binding === 'caller') return [{ deploymentId, process: own }];
    return all.filter(({ process, tenant }) => process.id === id && tenant === model?.identity.tenant);
  });
}

function warningOf(
  models: Models,
  { positions, isIncomplete }: FoundSteps,
  { elementId: text, ...filter }: StepFilter & { readonly elementId: string },
  { kind, hasMatches }: StepUse,
): string | null {
  const fits = ({ deploymentId, processId }: Position[number]): boolean =>
    (filter.processId ?? processId) === processId &&
    (filter.deploymentId ?? deploymentId) === deploymentId &&
    (!filter.module || filter.module === models.get(deploymentId)?.identity.module);
  const meant = positions.filter((position) =>
    (kind === 'work' ? position : position.slice(0, 1)).some(fits),
  );
  requireOneMeaning(text, meant);
  if (meant.length === 0) {
    const doubt = isIncomplete ? ', but not every called flow or older version could be checked' : '';
    return hasMatches
      ? null
      : `is in no deployed process, among those that match the other filters and that you may read${doubt}`;
  }
  const names = choicesText(meant.map(flowNameOf));
  if (kind === 'work') {
    const isOwner = !filter.processId || meant.some((each) => each.at(-1)?.processId === filter.processId);
    return hasMatches || isOwner
      ? null
      : `is in a called flow, whose work is listed under that flow: write ${names}, and leave out the filter by process`;
  }
  const isCalled = calledIn(models);
  const fromTop = meant.filter(([first]) => first !== undefined && !isCalled(first));
  if (fromTop.length === 0)
    return hasMatches
      ? null
      : `is in a called flow, which runs in its caller's instance: write ${names}, and filter by the caller`;
  if (kind === 'failure' || isStepPath(text)) return null;
  const own = fromTop.filter(({ length }) => length === 1);
  if (own.length === 0)
    return `is only in a called flow, and a bare name does not look into calls: write ${names}`;
  const isInLoop = own.flat().some((step) => isInParallelLoop(models, step));
  return isInLoop ? `is inside a parallel loop, where a bare name can miss instances: write ${names}` : null;
}

/** Returns a test of whether another process of the tenant calls the step's process. */
function calledIn(models: Models): (step: Position[number]) => boolean {
  const called = new Set<string>();
  for (const { processes, identity } of models.values())
    for (const process of processes.values())
      for (const { kind, id } of callsOf(process))
        if (kind === 'process' && id !== null && id !== process.id) called.add(`${identity.tenant} ${id}`);
  return ({ deploymentId, processId }) =>
    called.has(`${models.get(deploymentId)?.identity.tenant ?? ''} ${processId}`);
}

/** The runs of such a loop may be stored as parts, and the instance's row then names only the loop. */
function isInParallelLoop(models: Models, step: Position[number]): boolean {
  const nodes = models.get(step.deploymentId)?.processes.get(step.processId)?.nodes;
  const parent = nodes?.get(nodes.get(step.elementId)?.parentId ?? '');
  if (parent?.kind !== 'subProcess') return false;
  if (parent.loop?.kind === 'multiInstance' && !parent.loop.isSequential) return true;
  return isInParallelLoop(models, { ...step, elementId: parent.id });
}

/** In `review/check`, `review` may be a flow, and also a step that calls another flow with a step `check`. */
function requireOneMeaning(text: string, positions: readonly Position[]): void {
  const { qualifiers, isExact } = parseStepName(text);
  const ambiguous = qualifiers.find((qualifier, index) => {
    const flows = new Set(positions.map((position) => position.at(index - qualifiers.length)?.processId));
    return flows.has(qualifier) && flows.size > 1;
  });
  if (isExact || ambiguous === undefined) return;
  const choices = choicesText(positions.filter(({ length }) => length > 1).map(exactNameOf));
  const message = `in ${JSON.stringify(text)}, ${ambiguous} is both a flow and a step that calls another flow: write ${choices}`;
  throw new EngineError('SUTRA.HTTP.QUERY_INVALID', message, { attributes: { parameter: 'elementId' } });
}
