/** The ways in which a worker can end an attempt. */
import { RetryableError } from '../../../../worker/errors.ts';
import type { Plan, PlanStep } from './plan.ts';

const ASKED_DELAY_MS = 120_000;
export const DAY_MS = 86_400_000;

export interface Ending {
  readonly weight: number;
  /** The target has had its effect. */
  readonly works?: boolean;
  /** The target has refused the key. */
  readonly declines?: boolean;
  /** A worker that dies has no report. */
  readonly report?: object;
  /** These replace the fields of a good result. */
  readonly fields?: object;
  /** Default: the ending suits every task. */
  readonly suits?: (step: PlanStep | undefined, plan: Plan) => boolean | undefined;
}

const complete = { kind: 'complete' };
const failed = { kind: 'failure', outcome: 'failed' };
const isWide = (_step, plan: Plan) => plan.isWide;
const isWidest = (_step, plan: Plan) => plan.isWidest;
const hasSchema = (step) => step?.hasSchema;

export const ENDINGS = {
  complete: { weight: 10, works: true, report: complete },
  decline: { weight: 5, declines: true, report: { kind: 'bpmn-error' } },
  fail: { weight: 2, report: failed },
  throttle: { weight: 1, report: { ...failed, retryAfterMs: ASKED_DELAY_MS } },
  'time-out': { weight: 1, works: true, report: { kind: 'failure' } },
  stumble: { weight: 1, report: { kind: 'failure' } },
  doubt: { weight: 1, works: true, report: { kind: 'failure', outcome: 'unknown' } },
  'hang-up': { weight: 1, works: true, report: { kind: 'failure' }, suits: (_step, plan) => plan.isPortable },
  'give-up': { weight: 2, report: { ...failed, isFinal: true }, suits: isWide },
  unlock: { weight: 1, report: { kind: 'unlock' } },
  'break-off': { weight: 1, report: { kind: 'unlock', isTransferBroken: true }, suits: isWidest },
  'put-back': { weight: 1, report: { kind: 'unlock', delayMs: ASKED_DELAY_MS }, suits: isWidest },
  die: { weight: 2, works: true },
  omit: {
    weight: 15,
    works: true,
    report: complete,
    fields: { risk: undefined },
    suits: (step) => step?.check,
  },
  'warn-off': {
    weight: 5,
    declines: true,
    report: complete,
    fields: { risk: 90 },
    suits: (step) => step?.check === 'throws',
  },
  garble: {
    weight: 6,
    works: true,
    report: { ...complete, flaw: 'invalid' },
    fields: { receipt: undefined },
    suits: hasSchema,
  },
  leak: {
    weight: 4,
    works: true,
    report: { ...complete, flaw: 'secret' },
    fields: { pin: 'HUSH-pin!' },
    suits: hasSchema,
  },
} satisfies Record<string, Ending>;

/** The errors that a handler of the SDK throws. The engine's ceiling for a delay is one day. */
export const SDK_ERRORS = {
  'sdk-time-out': { works: true, make: () => new DOMException('no answer', 'TimeoutError') },
  'sdk-ask-days': { delayMs: DAY_MS, make: () => new RetryableError('busy', { retryAfter: 'P2D' }) },
  'sdk-ask-free': {
    delayMs: ASKED_DELAY_MS,
    make: ({ retries }) => new RetryableError('busy', { retryAfter: 'PT2M', retries }),
  },
};
