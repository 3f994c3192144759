import { EngineError } from '../../base/engine-error.ts';

export function runNotFound(runId: string): EngineError {
  return new EngineError('SUTRA.RUN.NOT_FOUND', `there is no run ${runId}`, { attributes: { runId } });
}

export function stepNotFound(runId: string, stepId: string): EngineError {
  return new EngineError('SUTRA.RUN.STEP_NOT_FOUND', `run ${runId} has no step ${stepId}`, {
    attributes: { runId, stepId },
  });
}
