/** Passes the mark of a notice (`asNoticeId`) from the row that a turn settles to the instances that it starts. */
import { asNoticeId, isNoticeId } from '../../../base/new-id.ts';
import type { Settlement, SubmitTurn, Target } from '../../turns/turn.ts';

export function withNoticeStarts(submit: SubmitTurn): SubmitTurn {
  return (request) => {
    const { settles, buffer } = request;
    if (settles === null || !isNoticeId(causeIdOf(settles))) return submit(request);
    const targets = asNoticeStarts(request.targets);
    if (buffer === undefined) return submit({ ...request, targets });
    const message = { ...buffer.message, id: asNoticeId(buffer.message.id) };
    return submit({ ...request, targets, buffer: { ...buffer, message } });
  };
}

export function asNoticeStarts(targets: readonly Target[]): readonly Target[] {
  return targets.map((target) =>
    target.kind === 'start' ? { ...target, instanceId: asNoticeId(target.instanceId) } : target,
  );
}

/** The targets of a worker's result are known only in its batch, so `completion-plan.ts` marks those. */
function causeIdOf(settles: Settlement): string | undefined {
  if (settles.kind === 'signal') return settles.start?.causeId;
  const isMessage = settles.kind === 'outbox' || settles.kind === 'buffered' || settles.kind === 'deadLetter';
  return isMessage ? settles.id : undefined;
}
