/** Lets a `registered:` function end its work with a BPMN error, which does not count as a failure. */
import { invalidField } from '../channels/pull/task-limits.ts';
import type { TaskBpmnError } from '../engine/ports/task-completion.ts';
import { isJsonObject } from './api/http/parse-request.ts';
import { jsonResult } from './api/json-result.ts';

/**
 * A registered function throws this to raise the BPMN error `bpmnErrorCode` at its call. Any object with a `bpmnErrorCode` does
 * the same, so a function need not import this class.
 */
export class BpmnError extends Error {
  override readonly name = 'BpmnError';
  /** The model's error events match this code, which has 1 to 255 characters. */
  readonly bpmnErrorCode: string;
  /** These variables are set, from the call's scope, before the error is thrown. */
  readonly variables: Readonly<Record<string, unknown>>;

  constructor(bpmnErrorCode: string, variables: Readonly<Record<string, unknown>> = {}, message = '') {
    super(message);
    this.bpmnErrorCode = bpmnErrorCode;
    this.variables = variables;
    // To `instanceof` this is also the SDK's class, so it has that class's members. A subclass may have its own of these names.
    for (const [name, value] of Object.entries({ code: bpmnErrorCode, errorMessage: message || null })) {
      if (!(name in this))
        Object.defineProperty(this, name, { value, writable: true, configurable: true, enumerable: true });
    }
  }
}

// `worker/share-classes.ts` sets the same mark, so that `instanceof` treats this class and the SDK's as one.
const MARK = Symbol.for('sutra.BpmnError');
Object.defineProperty(BpmnError.prototype, MARK, { value: true });
Object.defineProperty(BpmnError, Symbol.hasInstance, {
  value(this: object, value: unknown): boolean {
    return this === BpmnError
      ? MARK in Object(value)
      : Function.prototype[Symbol.hasInstance].call(this, value);
  },
});

interface Thrown {
  readonly bpmnErrorCode: unknown;
  readonly message?: unknown;
  readonly variables?: unknown;
}

export function isBpmnError(thrown: unknown): thrown is Thrown {
  return typeof thrown === 'object' && thrown !== null && 'bpmnErrorCode' in thrown;
}

/** @throws EngineError SUTRA.EXTERNAL_TASK.REQUEST_INVALID */
export function bpmnErrorOf({
  bpmnErrorCode: code,
  message,
  variables = null,
}: Thrown): Pick<TaskBpmnError, 'code' | 'message' | 'variables'> {
  if (typeof code !== 'string') throw invalidField('errorCode', 'must be a string');
  if (variables !== null && !isJsonObject(variables))
    throw invalidField('variables', 'must be a plain object');
  return {
    code,
    message: typeof message === 'string' && message !== '' ? message : null,
    variables: variables === null ? null : jsonResult(variables).body,
  };
}
