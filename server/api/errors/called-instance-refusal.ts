import { EngineError } from '../../../base/engine-error.ts';

/** A called instance runs in the snapshot of its root, so it can only be paused and resumed with that. */
export function calledInstanceRefusal(instanceId: string, rootId: string): EngineError {
  return new EngineError(
    'SUTRA.INSTANCE.CALLED',
    `instance ${instanceId} was called by another, and runs as a part of instance ${rootId}; pause or resume that one`,
    { attributes: { instanceId, rootId } },
  );
}
