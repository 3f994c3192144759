/** Selects instances by the path of a step at which they wait or have failed. */
import { isStepPath, namesPosition, parseStepName } from '../../../../base/operate/step-names.ts';
import type { Scope } from '../../../../engine/ports/scope.ts';
import type { InstanceSummary } from '../../../../engine/store/queries/instances.ts';
import type { Services } from '../../services.ts';
import { checkStepName, warningsField, type StepFilter } from './check-name.ts';
import { readTokenPlaces } from './token-places.ts';

type Deps = Pick<Services, 'database' | 'deployments'>;
type Filter = StepFilter & { readonly failureElement: string | null };

/** Returns the `warnings` of an answer. @throws EngineError SUTRA.HTTP.QUERY_INVALID */
export async function checkInstanceSteps(
  deps: Deps,
  scope: Scope,
  filter: Filter,
  hasMatches: boolean,
): Promise<{ readonly warnings?: readonly string[] }> {
  const failed = { ...filter, elementId: filter.failureElement };
  const warnings = [
    ...(await checkStepName(deps, scope, filter, { kind: 'token', hasMatches })),
    ...(await checkStepName(deps, scope, failed, { kind: 'failure', hasMatches })),
  ];
  return warningsField(warnings, filter.elementId, filter.failureElement);
}

/** Keeps the instances that fit the filter's paths. The list's statement has applied its bare names. */
export async function instancesAt(
  deps: Deps,
  { elementId, failureElement }: Filter,
  rows: readonly InstanceSummary[],
): Promise<readonly InstanceSummary[]> {
  const [at, failed] = [elementId, failureElement].map((text) =>
    text && isStepPath(text) ? parseStepName(text) : null,
  );
  const ids: string[] = [];
  for (const row of rows) if (!at || (await mayBeAt(deps, row, at.elementId))) ids.push(row.id);
  const found = new Set<string>();
  for await (const [id, { byToken, failedAt }] of readTokenPlaces(deps.database, ids)) {
    if (at && ![...byToken.values()].some((position) => namesPosition(at, position))) continue;
    if (!failed || failedAt.some((position) => namesPosition(failed, position))) found.add(id);
  }
  return rows.filter(({ id }) => found.has(id));
}

const PLAIN_WAITS: ReadonlySet<string> = new Set([
  'userTask',
  'receiveTask',
  'serviceTask',
  'intermediateCatchEvent',
]);

/** The snapshot need not be read if the row shows that the instance waits at one other step, in which no flow can run. */
async function mayBeAt({ deployments }: Deps, row: InstanceSummary, elementId: string): Promise<boolean> {
  const process = (await deployments.model(row.deploymentId))?.processes.get(row.processId);
  const node = process?.nodes.get(row.activeElements ?? '');
  if (node === undefined || node.id === elementId || !PLAIN_WAITS.has(node.kind)) return true;
  return 'isForCompensation' in node && node.isForCompensation;
}
