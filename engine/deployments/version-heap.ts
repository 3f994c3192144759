/**
 * Holds the compiled parts of this replica's deployments, and keeps them within the heap.
 *
 * H1 Deployments with equal files share their parts.
 * H2 The decisions of active deployments stay compiled. Those of other versions are compiled when one is used, and the least
 *    recently used are released.
 * H3 A new deployment is refused if it would leave too little heap once all live versions are compiled. So a replica with the
 *    same heap can load any of them when it is needed.
 */
import { EngineError } from '../../base/engine-error.ts';
import { heapLimits, isHeapAbove } from '../../base/heap-limits.ts';
import { runInSlices } from '../../base/steps.ts';
import { LazyDecisions } from '../../definitions/dmn/lazy-decisions.ts';
import {
  DIAGRAM_START,
  heapBytesOf,
  PackageParts,
  VERSION_BYTES,
  type Part,
} from '../../definitions/package/package-parts.ts';
import { listLiveDeployments, measureLiveFiles } from '../store/deployments.ts';
import type { Database } from '../store/driver/database.ts';
import type { Log } from '../telemetry/observe.ts';

/** The decisions of versions that are not active may take this share of the limit. The number is a guess. */
const CACHE_SHARE = 0.25;
/** The engine's own objects take about this much, which the limit leaves out. */
const ENGINE_BYTES = 32 * 2 ** 20;
/** Above this share of the limit, the log warns. The alert rule has the same number. */
const WARNING_SHARE = 0.8;

const REMEDY =
  'Migrate or end the instances of old versions, so that those retire, or raise --max-old-space-size.';

type DecisionsPart = Part & { readonly value: LazyDecisions };

/** The estimated heap of each part of a version, by the part's key. Decisions are left out. */
export type PartSizes = Readonly<Record<string, number>>;

export class VersionHeap {
  /** This many files have been compiled to the parts that were added. */
  compiledFileCount = 0;
  readonly #log: Log;
  readonly #parts = new Map<string, Part>();
  readonly #byDeployment = new Map<string, readonly Part[]>();
  /** The versions that are not compiled yet will need these parts. */
  readonly #reserved = new Map<string, PartSizes>();
  #active: ReadonlySet<DecisionsPart> = new Set();
  #hasWarned = false;

  constructor(log: Log) {
    this.#log = log;
  }

  /** Estimates the heap that the deployments need when all are compiled. Decisions that could be released do not count. */
  get neededBytes(): number {
    let bytes = this.#byDeployment.size * VERSION_BYTES;
    for (const part of this.#parts.values())
      if (!isDecisions(part) || this.#active.has(part)) bytes += part.heapBytes;
    for (const [key, heapBytes] of new Map(
      [...this.#reserved.values()].flatMap((sizes) => Object.entries(sizes)),
    ))
      if (!this.#parts.has(key)) bytes += heapBytes;
    return bytes;
  }

  sizesOf(deploymentId: string): PartSizes {
    const parts = this.#byDeployment.get(deploymentId) ?? [];
    const counted = parts.filter((part) => part.heapBytes > 0 && !isDecisions(part));
    return Object.fromEntries(counted.map(({ key, heapBytes }) => [key, heapBytes]));
  }

  /** Begins a compilation that finds the parts which are already there. */
  newParts(isStored: boolean): PackageParts {
    return new PackageParts(this.#parts, isStored);
  }

  /** Keeps the parts of a deployment. @param reserved the parts that it will have when it is compiled */
  add(deploymentId: string, { used }: PackageParts, reserved?: PartSizes): void {
    for (const { key, fileCount } of used) if (!this.#parts.has(key)) this.compiledFileCount += fileCount;
    const parts = used.map((part) => this.#parts.get(part.key) ?? part);
    this.remove(deploymentId);
    this.#byDeployment.set(deploymentId, parts);
    if (reserved !== undefined) this.#reserved.set(deploymentId, reserved);
    for (const part of parts) this.#parts.set(part.key, part);
    for (const { value } of used.filter(isDecisions)) {
      value.onUnplannedLoad = () => this.#trim(value);
      // The compiler reads the decisions of a new package, and of a stored one that has sensitive variables.
      if (value.isLoaded && value.models.length > 0) this.#trim(value);
    }
  }

  /** Drops the parts that only this deployment has. */
  remove(deploymentId: string): void {
    const own = new Set(this.#byDeployment.get(deploymentId)?.map(({ key }) => key));
    this.#reserved.delete(deploymentId);
    if (!this.#byDeployment.delete(deploymentId)) return;
    for (const parts of this.#byDeployment.values()) for (const { key } of parts) own.delete(key);
    for (const key of own) this.#parts.delete(key);
  }

  /** Compiles the decisions of the active deployments, so that no turn has to (H2). */
  async activate(deploymentIds: readonly string[]): Promise<void> {
    this.#active = new Set(
      deploymentIds.flatMap((id) => this.#byDeployment.get(id) ?? []).filter(isDecisions),
    );
    this.#trim();
    for (const { value } of this.#active) if (!value.isLoaded) await runInSlices(value.load());
    const [bytes, limitBytes] = [this.neededBytes, heapLimits.deploymentBytes];
    const isHigh = bytes > WARNING_SHARE * limitBytes;
    if (isHigh && !this.#hasWarned) {
      const message = `The live versions take most of the heap that they may, so a deployment will soon be refused. ${REMEDY}`;
      this.#log.warn('deployments-heap-high', { bytes, limitBytes, message });
    }
    this.#hasWarned = isHigh;
  }

  /**
   * Checks the heap after a new package has been compiled (H3). The heap is measured, because the estimate can be several times
   * too high. The estimate only tells whether deployments can be the cause, which in an application's process they may not be.
   * @param loadAll compiles all live versions, which is needed only if their estimate does not fit
   * @throws EngineError SUTRA.DEPLOYMENT.HEAP_FULL
   */
  async requireRoom({ used }: PackageParts, loadAll: () => Promise<void>): Promise<void> {
    const limitBytes = heapLimits.deploymentBytes;
    const added = used.reduce((sum, part) => sum + (this.#parts.has(part.key) ? 0 : part.heapBytes), 0);
    if (this.neededBytes + added < limitBytes / 4) return;
    const releaseOthers = (): void => {
      for (const part of this.#releasable()) if (!used.includes(part)) part.value.release();
    };
    if (!isHeapAbove(ENGINE_BYTES + limitBytes - this.neededBytes, releaseOthers)) return;
    await loadAll();
    if (!isHeapAbove(ENGINE_BYTES + limitBytes, releaseOthers)) return;
    const versionCount = this.#byDeployment.size;
    throw new EngineError(
      'SUTRA.DEPLOYMENT.HEAP_FULL',
      `This package and the loaded versions (${versionCount}) would take more than the ${Math.floor(limitBytes / 2 ** 20)} MiB of the heap that they may. ${REMEDY}`,
      { attributes: { limitBytes, versionCount } },
    );
  }

  /** Lists the compiled decisions that no active deployment has, the most recently used first. */
  #releasable(): readonly DecisionsPart[] {
    return [...this.#parts.values()]
      .filter(isDecisions)
      .filter((part) => part.value.isLoaded && !this.#active.has(part))
      .sort((one, other) => other.value.lastUse - one.value.lastUse);
  }

  #trim(inUse?: LazyDecisions): void {
    const limitBytes = heapLimits.deploymentBytes;
    let room = Math.min(CACHE_SHARE * limitBytes, limitBytes - this.neededBytes);
    for (const { value, heapBytes } of this.#releasable()) {
      room -= heapBytes;
      if (room < 0 && value !== inUse) value.release();
    }
  }
}

export interface LiveVersions {
  readonly activeCount: number;
  readonly drainingCount: number;
  /** An estimate of the heap that they need in each replica. */
  readonly heapBytes: number;
}

/** Estimates what a replica would hold, from the stored files alone. */
export async function measureLiveVersions(database: Database): Promise<LiveVersions> {
  const live = await listLiveDeployments(database);
  const activeCount = live.filter(({ state }) => state === 'active').length;
  let heapBytes = live.length * VERSION_BYTES;
  for (const { folder, size } of await measureLiveFiles(database, Buffer.from(DIAGRAM_START)))
    heapBytes += heapBytesOf(folder, size);
  return { activeCount, drainingCount: live.length - activeCount, heapBytes };
}

function isDecisions(part: Part): part is DecisionsPart {
  return part.value instanceof LazyDecisions;
}
