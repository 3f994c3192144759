/**
 * Gives an instance that the engine starts by itself an id that follows from its cause, if its process has stable keys. Every key
 * begins with that id, so a restored engine repeats the start under the same keys.
 *
 * C1 A cause is the row that the turn settles. If the engine wrote that row, the cause names what made it do so: a timer's time, or
 *    the place of a send or a throw. It is then the same although the backup lacks the row.
 * C2 No id is given twice. The commit that starts an instance also deletes or moves its row, and no place occurs twice.
 * C3 A timer's time is the same cause in every version, because the restore may undo a deployment. If a deployment races with that
 *    time, both versions fire it, and the inbox keeps the second from starting.
 * C4 An id has the time of its cause, which may be long before the start: that of a send is the time of the sender's id.
 *    So the instance keeps the id that it would have had, for its place in lists.
 */
import { derivedId, idNextTo, timeOfId } from '../../base/new-id.ts';
import { kindOfStableKey } from '../core/keys/public-key.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type {
  Settlement,
  StartTarget,
  StartTimerSettlement,
  SubmitTurn,
  Target,
  TurnRequest,
} from '../turns/turn.ts';

export interface CausedStartOptions {
  readonly deployments: Pick<DeploymentRegistry, 'compiledModel' | 'model'>;
  /** No id follows from a cause. A scenario is never restored, and tells the order of its starts by their ids. */
  readonly hasRisingIds?: boolean;
}

export function withCausedStarts(submit: SubmitTurn, options: CausedStartOptions): SubmitTurn {
  if (options.hasRisingIds === true) return submit;
  const { deployments } = options;
  const hasStableKeys = (target: Target): target is StartTarget =>
    target.kind === 'start' &&
    deployments.compiledModel(target.deploymentId)?.processes.get(target.processId)?.rules.hasStableKeys ===
      true;
  return (request) => {
    const { settles, targets } = request;
    if (settles === null || !targets.some(({ kind }) => kind === 'start')) return submit(request);
    const submitCaused = (): ReturnType<SubmitTurn> => submit(withCausedIds(request, settles, hasStableKeys));
    // A timer or a signal may be for a deployment that is new to this replica. Messages never wait here, and so keep their order.
    const unknown = targets.flatMap((target) =>
      target.kind === 'start' && deployments.compiledModel(target.deploymentId) === undefined
        ? deployments.model(target.deploymentId)
        : [],
    );
    return unknown.length === 0 ? submitCaused() : Promise.all(unknown).then(submitCaused);
  };
}

function withCausedIds(
  request: TurnRequest,
  settles: Settlement,
  hasStableKeys: (target: Target) => target is StartTarget,
): TurnRequest {
  const first = request.targets.find(hasStableKeys);
  const causeId = first === undefined ? null : causeIdOf(settles, first);
  if (causeId === null) return request;
  const targets = request.targets.map((target) =>
    hasStableKeys(target) ? causedBy(causeId, target) : target,
  );
  const { buffer } = request;
  if (buffer === undefined) return { ...request, targets };
  // A message that has to wait in the buffer keeps its cause.
  return { ...request, targets, buffer: { ...buffer, message: { ...buffer.message, causeId } } };
}

function causedBy(causeId: string, target: StartTarget): StartTarget {
  const { tenant, module, processId, stimulus } = target;
  const start = [tenant, module, processId, stimulus.startEventId, stimulus.trigger ?? 0];
  return { ...target, instanceId: idNextTo(causeId, start), sortId: target.instanceId };
}

/** Gives a start by hand the id that the timer would have given it. The caller knows that this time has not run (C2). */
export function causedByTime(target: StartTarget, atMs: number): StartTarget {
  const { tenant, module, processId, stimulus } = target;
  const time = [tenant, module, processId, stimulus.startEventId, stimulus.trigger ?? 0, atMs];
  return causedBy(derivedId(atMs, time), target);
}

/** Returns null if an operator has asked for the start. */
function causeIdOf(settles: Settlement, { stimulus }: StartTarget): string | null {
  switch (settles.kind) {
    case 'startTimer':
      return timerCauseId(settles);
    case 'signal':
      return settles.start?.causeId ?? null;
    case 'outbox': {
      // After a restore, a numbered key may be that of another message.
      const key = stimulus.message?.headers['idempotency-key'] ?? '';
      return kindOfStableKey(key) === null ? settles.id : derivedId(timeOfId(key), [key]);
    }
    case 'sent':
      return derivedId(settles.sentAtMs, [settles.id], settles.position);
    case 'buffered':
      return settles.causeId;
    case 'waiting':
      return settles.id;
    default:
      return null;
  }
}

/** A time that had passed when its timer began fires because of that deployment, which is then the cause. */
function timerCauseId(timer: StartTimerSettlement): string {
  const { tenant, module, deploymentId, processId, startEventId, trigger, dueAtMs, begunAtMs } = timer;
  const time = [tenant, module, processId, startEventId, trigger, dueAtMs];
  return dueAtMs > begunAtMs
    ? derivedId(dueAtMs, time)
    : derivedId(begunAtMs, [...time, deploymentId, begunAtMs]);
}
