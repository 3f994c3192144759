import { EngineError } from '../../base/engine-error.ts';
import type { runCodes } from './codes.ts';

/** The engine has taken a job, but probably not as its producer meant. The message never quotes the input. */
export interface JobWarning {
  readonly code: keyof typeof runCodes;
  readonly message: string;
}

export function runNotFound(runId: string): EngineError {
  return new EngineError('SUTRA.RUN.NOT_FOUND', `there is no run ${runId}`, { attributes: { runId } });
}

export function jobNotFound(runId: string, stepId: string): EngineError {
  return new EngineError('SUTRA.RUN.STEP_NOT_FOUND', `run ${runId} has no step ${stepId}`, {
    attributes: { runId, stepId },
  });
}
