/**
 * One step of an operation: it selects further instances, or acts on the next few. An erasure searches on.
 *
 * - An item is settled in the commit of its instance's turn, so an instance is changed at most once, whatever dies and
 *   however many replicas take the step. A refusal changes nothing, and is recorded afterwards.
 * - An instance is changed only if it still matches: the filter is asked again, and the turn holds only for the instance
 *   as the filter saw it.
 * - The owner's grants are looked up for each step.
 */
import { EngineError } from '../../../../base/engine-error.ts';
import { isMostlyFailing, JUDGED_COUNT } from '../../../../base/operate/mostly-failing.ts';
import { takeSearchStep } from '../../../../engine/intake/erasure/open-erasure.ts';
import { covers } from '../../../../engine/ports/scope.ts';
import { isLackOfRoom, ROOM_CODES } from '../../../../engine/scheduler/refusal.ts';
import {
  readPendingItems,
  refuseOperationItems,
  type SettledItem,
} from '../../../../engine/store/operations/items.ts';
import {
  extendSelection,
  type OperationRow,
  type StepEnd,
} from '../../../../engine/store/operations/operations.ts';
import type { InstanceSummary } from '../../../../engine/store/queries/instances.ts';
import { takeRemovalStep } from '../../../../engine/store/removal/steps.ts';
import { busyError } from '../../../../engine/turns/turn-answers.ts';
import type { Authority, Principal } from '../../http/access.ts';
import { PrincipalSession } from '../../identity/principal-session.ts';
import type { Services } from '../../services.ts';
import { findInstances } from '../instance-list.ts';
import { grantOf, isApplicable, storedRequest, type OperationRequest } from './request.ts';
import { selectInstances } from './selection.ts';

/** At a low concurrency a step makes several commits, which share the step's overhead. Both values are guesses. */
const STEP_ITEMS = 50;
const STEP_COMMITS = 7;

/** How often a step asks the filter again about an instance that keeps changing. */
const MAX_ROUNDS = 5;

/** An instance matches these filters for its whole life. Checking them again is needless, and would starve a busy instance. */
const FIXED_FILTERS = new Set(['processId', 'tenant', 'module', 'createdAfter', 'createdBefore']);

export async function takeStep(services: Services, operation: OperationRow): Promise<StepEnd> {
  const { id, scope, nextCursor, recentCount, recentFailed } = operation;
  const unchanged = { recentCount, recentFailed, stopCode: null };
  // A removal goes on whatever becomes of its administrator, because half a tenant is of no use.
  if (operation.action === 'remove-tenant') {
    await takeRemovalStep(services.database, id);
    return unchanged;
  }
  const owner = await ownerOf(services, operation);
  if (owner === 'revoked') return { ...unchanged, stopCode: 'SUTRA.OPERATION.ACCESS_REVOKED' };
  if (operation.action === 'erase') {
    if (nextCursor !== null) await takeSearchStep(services.database, id, nextCursor);
    return unchanged;
  }
  const request = storedRequest(operation.request);
  if (nextCursor !== null) {
    await extendSelection(
      services.database,
      id,
      nextCursor,
      await selectInstances(services, scope, request, operation),
    );
    return unchanged;
  }
  if (request.action === 'rerun') await services.reruns.catchUp();
  const step = new Step(services, operation, request, owner);
  await step.run();
  if (step.triedCount === 0) return { ...unchanged, waitCode: step.limitCode };
  const recent = {
    recentCount: recentCount + step.triedCount,
    recentFailed: recentFailed + step.failedCount,
  };
  if (recent.recentCount < JUDGED_COUNT) return { ...recent, stopCode: null };
  const isFailing = operation.stopWhenFailing && isMostlyFailing(recent.recentCount, recent.recentFailed);
  return { recentCount: 0, recentFailed: 0, stopCode: isFailing ? 'SUTRA.OPERATION.MOSTLY_FAILING' : null };
}

/** Returns the principal with whose grants the operation runs, or null if authentication is off. */
async function ownerOf(
  { identity: { authenticator } }: Services,
  { authority, action, scope }: OperationRow,
): Promise<Principal | 'revoked' | null> {
  if (authority === null) return authenticator.isRequired ? 'revoked' : null;
  const principal = await authenticator.principalBy(authority as Authority);
  if (principal === null) return 'revoked';
  const granted = new PrincipalSession(principal).scope(grantOf(action));
  return scope.every((entry) => covers(granted, entry)) ? principal : 'revoked';
}

class Step {
  /** This counts only the instances that the action applied to. The others say nothing about whether it works. */
  triedCount = 0;
  failedCount = 0;
  /** The code of a limit of instances that has kept a copy from starting. */
  limitCode: string | null = null;
  readonly #services: Services;
  readonly #operation: OperationRow;
  readonly #request: OperationRequest;
  readonly #owner: Principal | null;
  readonly #isFixed: boolean;
  readonly #withoutTurn: SettledItem[] = [];

  constructor(
    services: Services,
    operation: OperationRow,
    request: OperationRequest,
    owner: Principal | null,
  ) {
    this.#services = services;
    this.#operation = operation;
    this.#request = request;
    this.#owner = owner;
    this.#isFixed = Object.entries(request.filter).every(
      ([key, value]) => value === null || FIXED_FILTERS.has(key),
    );
  }

  async run(): Promise<void> {
    const { database } = this.#services;
    const { concurrency } = this.#request;
    const size = Math.max(concurrency, Math.min(STEP_ITEMS, concurrency * STEP_COMMITS));
    let ids = await readPendingItems(database, this.#operation.id, size);
    for (let round = 0; round < MAX_ROUNDS && ids.length > 0; round += 1) {
      const matching = await this.#matching(ids);
      const again: string[] = [];
      for (let from = 0; from < ids.length; from += concurrency) {
        const some = ids.slice(from, from + concurrency);
        const isOver = await Promise.all(some.map((id) => this.#act(id, matching.get(id))));
        again.push(...some.filter((_, index) => isOver[index] !== true));
      }
      ids = again;
    }
    for (const id of ids) this.#refuse(id, busyError(id));
    if (this.#withoutTurn.length > 0) await refuseOperationItems(database, this.#withoutTurn);
  }

  async #matching(ids: readonly string[]): Promise<ReadonlyMap<string, InstanceSummary>> {
    const found = new Map<string, InstanceSummary>();
    let cursor: string | null = null;
    do {
      const page = { limit: ids.length, cursor };
      const { rows, nextCursor } = await findInstances(
        this.#services,
        this.#operation.scope,
        this.#request.filter,
        page,
        ids,
      );
      for (const row of rows) found.set(row.id, row);
      cursor = nextCursor;
    } while (cursor !== null);
    return found;
  }

  /** Returns false if the instance has changed or is locked, and must be read again. */
  async #act(id: string, instance: InstanceSummary | undefined): Promise<boolean> {
    if (instance === undefined) {
      this.#refuse(
        id,
        new EngineError(
          'SUTRA.OPERATION.NO_LONGER_MATCHES',
          'The instance has changed since it was selected.',
        ),
      );
      return true;
    }
    const { command, reason } = this.#request;
    const item = {
      operationId: this.#operation.id,
      instanceId: id,
      atTurn: this.#isFixed ? null : instance.turn,
    };
    try {
      if (command.kind === 'rerun') {
        const { duplicate } = await this.#services.reruns.run(id, command, this.#owner, item.operationId);
        if (duplicate) this.#withoutTurn.push({ ...item, status: null, code: null, refusal: null });
        else this.#count(false);
        return true;
      }
      const settled = await this.#services.instances
        .by(this.#owner)
        .runItem(item, command, command.kind === 'cancel' ? command.reason : reason);
      if (settled !== null) this.#count(settled.code !== null);
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      if (error.code === 'SUTRA.INTAKE.INSTANCE_BUSY') return false;
      if (ROOM_CODES.has(error.code)) this.limitCode = error.code;
      // The item stays pending while the engine has no room or no database.
      if (isLackOfRoom(error)) return true;
      this.#refuse(id, error);
      if (isApplicable(this.#request, instance)) this.#count(true);
    }
    return true;
  }

  #count(hasFailed: boolean): void {
    this.triedCount += 1;
    if (hasFailed) this.failedCount += 1;
  }

  #refuse(instanceId: string, { code, message, attributes: { reasons } }: EngineError): void {
    const refusal = JSON.stringify({ message, reasons });
    this.#withoutTurn.push({ operationId: this.#operation.id, instanceId, status: null, code, refusal });
  }
}
