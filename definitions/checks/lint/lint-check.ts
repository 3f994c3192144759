/** Every check of this folder is a function of the compiled package, and reports only mistakes that it is sure of. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { asAdvice } from '../../advice.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import type { Sample } from '../names/samples.ts';
import type { LintCode } from './codes.ts';

/** These are settings of the engine that the package is meant for. */
export interface OperatorLimits {
  readonly defaultLockDurationMs: number;
  readonly maxLockDurationMs: number;
  readonly retries: number;
  readonly maxRetries: number;
  readonly retryTimeoutMs: number;
  readonly maxRetryTimeoutMs: number;
  readonly maxPayloadBytes: number;
  readonly maxBufferMs?: number;
  /** The operator has set `sutra.instance.retention`. */
  readonly hasRetention?: boolean;
}

export interface LintContext {
  /** If the limits are not known, no check uses them. */
  readonly operator: OperatorLimits | null;
  /** These values come from the package's scenarios. */
  readonly samples?: readonly Sample[];
  /** The compiler has already given these findings. */
  readonly reported?: readonly Finding[];
}

/** A check may return its findings in any order. */
export type LintCheck = (model: PackageModel, context: LintContext) => readonly Finding[];

/** A process check needs only the process, and nothing else of its package. */
export type ProcessCheck = (process: ProcessDefinition) => readonly Finding[];

/** @param message one sentence that says what to do, without its full stop */
export function warning(code: LintCode, place: Place, message: string): Finding {
  return { code, severity: 'warning', message: `${message}.`, place };
}

export const GAVE_UP = 'SUTRA.PACKAGE.TYPES_NOT_FOLLOWED';

/** Says that a check has spent its budget, so that its silence is not taken for approval. */
export function gaveUp(place: Place, message: string): Finding {
  return asAdvice({ code: GAVE_UP, severity: 'warning', message: `${message}.`, place });
}

/** Names a node for a message, as in `receiveTask "await-payment"`. */
export function labelOf({ kind, id }: Pick<FlowNode, 'kind' | 'id'>): string {
  return `${kind} ${quoteText(id)}`;
}
