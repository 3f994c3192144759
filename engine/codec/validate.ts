/**
 * JSON Schema validation of payloads, compiled once a deployment and schema.
 *
 * A schema folder holds one file per message type, and `default.json` for the rest; a folder with a
 * single file uses it for every message. A schema sees a number that no JS number holds as the double next to it.
 */
import type { ValidateFunction } from 'ajv';
import { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { heapLimits } from '../../base/heap-limits.ts';
import { schemaFileOf, type PackageModel } from '../../definitions/model/package-model.ts';
import { schemaCompiler } from '../../definitions/package/compile-schema.ts';
import { withDoubles } from '../../definitions/values/plain-json.ts';
import type { InboundMessage } from '../core/state/stimulus.ts';
import { boundedCheck, type BoundedCheck } from './bounded-check.ts';
import type { DecodedChannel } from './codec.ts';

export interface Validator {
  readonly check: BoundedCheck;
  /** Holds the errors of the last check. */
  readonly compiled: ValidateFunction;
}

export function compileValidator(schema: unknown, limitMs?: number): Validator {
  const compiled = schemaCompiler(schema)();
  return { check: boundedCheck(schema, compiled, limitMs), compiled };
}

/** By schema folder and file, so that a retired deployment's validators go with it. */
const validators = new WeakMap<object, Map<string, Validator>>();

/** @throws EngineError SUTRA.INBOUND.VALIDATION_FAILED */
export function validatePayload(
  model: PackageModel,
  channel: DecodedChannel,
  message: InboundMessage,
  bodyBytes: number,
): void {
  if (channel.schemaName === null) return;
  const validator = validatorOf(model, channel.schemaName, message.messageType);
  if (validator === null) {
    throw new EngineError(
      'SUTRA.INBOUND.VALIDATION_FAILED',
      `schemas/${channel.schemaName} has no schema for message type ${message.messageType ?? '(none)'} and no default.json.`,
      { attributes: { channel: channel.name } },
    );
  }
  const isValid = validator.check(withDoubles(message.payload), bodyBytes);
  if (isValid === true) return;
  if (isValid === null) throw tooCostly(channel);
  const first = validator.compiled.errors?.[0];
  throw new EngineError(
    'SUTRA.INBOUND.VALIDATION_FAILED',
    `The payload on channel ${channel.name} does not satisfy its schema at ${first?.instancePath === '' ? 'the root' : (first?.instancePath ?? 'the root')}: ${first?.message ?? 'invalid'}.`,
    {
      attributes: {
        channel: channel.name,
        path: first?.instancePath ?? '',
        keyword: first?.keyword ?? null,
      },
    },
  );
}

function validatorOf(model: PackageModel, schemaName: string, messageType: string | null): Validator | null {
  const folder = model.schemas.get(schemaName);
  const name = folder === undefined ? undefined : schemaFileOf(folder, messageType);
  if (folder === undefined || name === undefined) return null;
  const ofFolder = getOrAdd(validators, folder, () => new Map<string, Validator>());
  return getOrAdd(ofFolder, name, () => compileValidator(folder.get(name), heapLimits.schemaCheckMs));
}

function tooCostly({ name, schemaName }: DecodedChannel): EngineError {
  return new EngineError(
    'SUTRA.INBOUND.VALIDATION_FAILED',
    `The payload on channel ${name} cannot be checked against schemas/${schemaName ?? ''} within ${heapLimits.schemaCheckMs} ms and as much for each MiB. Look for a pattern or format that meets a long string, or a recursive oneOf.`,
    { attributes: { channel: name, path: '', keyword: null } },
  );
}
