/** Filters tasks, user tasks, deliveries and incidents by a step. Their rows name the step, but not the calls around it. */
import type { Position } from '../../../../base/operate/positions.ts';
import {
  isStepPath,
  namesPosition,
  parseStepName,
  type StepName,
} from '../../../../base/operate/step-names.ts';
import { publicKeyOf } from '../../../../engine/core/keys/public-key.ts';
import type { Scope } from '../../../../engine/ports/scope.ts';
import type { Page, PageRequest } from '../../../../engine/store/queries/list.ts';
import type { Services } from '../../services.ts';
import { checkStepName, warningsField, type StepFilter } from './check-name.ts';
import { narrowPage } from './narrow-page.ts';
import { readTokenPlaces, type TokenPlaces } from './token-places.ts';

interface Work {
  readonly instanceId: string | null;
  readonly processId: string | null;
  readonly idempotencyKey?: string | null;
  readonly tokenId?: number;
  /** Only an incident has a kind. */
  readonly kind?: string;
}

/**
 * Returns a page of the work at the filter's step, and the warnings about that step.
 * @param filter has the scope in which the caller may read deployments
 * @param read reads a page of the list, with this bare id in place of the filter's step
 * @throws EngineError SUTRA.HTTP.QUERY_INVALID
 */
export async function listWorkAt<Row extends Work>(
  services: Pick<Services, 'database' | 'deployments'>,
  filter: StepFilter & { readonly scope: Scope },
  page: PageRequest,
  read: (elementId: string | null, page: PageRequest) => Promise<Page<Row>>,
): Promise<Page<Row> & { readonly warnings?: readonly string[] }> {
  const name = parseStepName(filter.elementId ?? '');
  const doubts = new Set<string>();
  const keep = async (rows: readonly Row[]): Promise<readonly Row[]> => {
    const results = new Map(rows.map((row) => [row, isAt(name, row, null)]));
    const ids = rows.flatMap((row) => (results.get(row) === null ? (row.instanceId ?? []) : []));
    for await (const [id, places] of readTokenPlaces(services.database, ids))
      for (const row of rows) if (row.instanceId === id) results.set(row, isAt(name, row, places));
    for (const [row, result] of results) if (result === null) doubts.add(doubtOf(name, row));
    return rows.filter((row) => results.get(row) === true);
  };
  const found = await (isStepPath(filter.elementId)
    ? narrowPage(page, (batch) => read(name.elementId, batch), keep)
    : read(filter.elementId, page));
  const use = { kind: 'work', hasMatches: found.rows.length > 0 } as const;
  const warnings = [...(await checkStepName(services, filter.scope, filter, use)), ...doubts];
  return { ...found, ...warningsField(warnings, filter.elementId) };
}

/** Returns the flow that has the step, if the row tells. Two kinds of incidents name the instance's own process instead. */
function flowOf({ kind, processId }: Work): string | null {
  return kind === 'instance-failed' || kind === 'outcome-unknown' ? null : processId;
}

/** Whether the work is at the named step, or null if its calling steps are needed and not known. */
function isAt(name: StepName, work: Work, places: TokenPlaces | null): boolean | null {
  const { elementId } = name;
  const processId = flowOf(work);
  if (processId !== null && namesPosition(name, [{ processId, elementId }])) return true;
  if (places === null) return work.instanceId === null ? false : null;
  const positions = positionsOf(work, places).filter((position) => position.at(-1)?.elementId === elementId);
  if (positions.length > 0) return positions.some((position) => namesPosition(name, position));
  return processId === places.processId ? false : null;
}

function positionsOf({ kind, tokenId, idempotencyKey }: Work, places: TokenPlaces): readonly Position[] {
  if (kind === 'instance-failed') return places.failedAt;
  const position = places.byToken.get(tokenId ?? -1) ?? places.byKey.get(publicKeyOf(idempotencyKey ?? ''));
  return position === undefined ? [] : [position];
}

function doubtOf({ elementId }: StepName, work: Work): string {
  const flow = flowOf(work);
  const wider = JSON.stringify(flow === null ? elementId : `${flow}/${elementId}`);
  return `some work at ${wider} is left out, because no token waits for it and so its calling step is not known; ${wider} selects it`;
}
