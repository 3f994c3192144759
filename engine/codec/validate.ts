/**
 * Validates payloads against JSON Schemas. Each schema is compiled once for each deployment.
 *
 * A schema folder holds one file per message type, and `default.json` for the rest; a folder with a single file uses it for every
 * message.
 */
import type { Ajv, ValidateFunction } from 'ajv';
import { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { heapLimits } from '../../base/heap-limits.ts';
import { schemaCompiler } from '../../definitions/data/formats/compile-schema.ts';
import {
  useExactNumbers,
  useExactOrRoundedNumbers,
  withNearestDoubles,
  withNumberStandIns,
} from '../../definitions/data/formats/exact-keywords.ts';
import { withDoubles } from '../../definitions/data/values/plain-json.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import { hasBehaviour } from '../../definitions/edition.ts';
import { schemaFileOf, type PackageModel } from '../../definitions/model/package-model.ts';
import type { InboundMessage, Issue } from '../core/state/inbound-message.ts';
import { boundedCheck, type BoundedCheck } from './bounded-check.ts';
import type { DecodedChannel } from './codec.ts';

export type Schemas = Pick<PackageModel, 'schemas' | 'edition'>;

export interface Validator {
  readonly check: BoundedCheck;
  /** Holds the errors of the last check. */
  readonly compiled: ValidateFunction;
}

/** With these keywords, a schema that accepts more numbers in one place can accept fewer payloads. */
const NEGATING = /"(?:not|oneOf|if|maxContains)":/;

/**
 * Release 0.3.0 checked numbers as doubles, and 0.4.0 checks them exactly. An edition without `exact-schema-numbers` accepts
 * what either accepted.
 */
export function compileValidator(
  schema: unknown,
  holder: Pick<Schemas, 'edition'>,
  limitMs?: number,
): Validator {
  const exact = (): Validator => validatorWith(schema, withNumberStandIns, useExactNumbers, limitMs);
  if (hasBehaviour(holder, 'exact-schema-numbers')) return exact();
  const either = validatorWith(schema, withNearestDoubles, useExactOrRoundedNumbers, limitMs);
  if (!NEGATING.test(JSON.stringify(schema))) return either;
  let others: readonly Validator[] | undefined;
  const check: BoundedCheck = (value, bodyBytes) => {
    const isValid = either.check(value, bodyBytes);
    if (isValid !== false) return isValid;
    others ??= [exact(), validatorWith(schema, withDoubles, undefined, limitMs)];
    return others.some((other) => other.check(value, bodyBytes) === true);
  };
  return { check, compiled: either.compiled };
}

function validatorWith(
  schema: unknown,
  standIns: (data: Value) => unknown,
  adapt: ((ajv: Ajv) => void) | undefined,
  limitMs: number | undefined,
): Validator {
  const compiled = schemaCompiler(schema, adapt)();
  // The value is wrapped in a list, because the exact keywords find a number through its parent.
  const checkFirst = boundedCheck(
    schema,
    (list) => {
      const parentData = list as [object];
      const [data] = parentData;
      return compiled(data, {
        parentData,
        parentDataProperty: 0,
        rootData: data,
        instancePath: '',
        dynamicAnchors: {},
      });
    },
    limitMs,
  );
  return { check: (value, bodyBytes) => checkFirst(standIns([value as Value]), bodyBytes), compiled };
}

/** Validators are kept by schema folder and file, so that those of a retired deployment are collected with it. */
const validators = new WeakMap<object, Map<string, Validator>>();

/** @throws EngineError SUTRA.INBOUND.VALIDATION_FAILED */
export function validatePayload(
  model: Schemas,
  channel: DecodedChannel,
  message: InboundMessage,
  bodyBytes: number,
): void {
  if (channel.schemaName === null) return;
  const [first] = issuesOf(model, channel, message, bodyBytes);
  if (first === undefined) return;
  const { path, keyword, message: reason } = first;
  throw new EngineError(
    'SUTRA.INBOUND.VALIDATION_FAILED',
    keyword === undefined && first.code === JSON_VIOLATION
      ? reason
      : `The payload on channel ${channel.name} does not satisfy its schema at ${path === '' ? 'the root' : path}: ${reason.replace(/\.$/, '')}.`,
    { attributes: { channel: channel.name, path, keyword: keyword ?? null } },
  );
}

const JSON_VIOLATION = 'SUTRA.PARSE.JSON.SCHEMA_VIOLATION';

/** Returns the issues that an XSD found in decoding, or the first one by the JSON Schema. @throws EngineError if that takes too long */
export function issuesOf(
  model: Schemas,
  channel: DecodedChannel,
  message: InboundMessage,
  bodyBytes: number,
): readonly (Issue & { readonly keyword?: string })[] {
  if (channel.schemaName === null || (channel.folder?.xsd ?? null) !== null)
    return message.check?.issues ?? [];
  const issue = { code: JSON_VIOLATION, severity: 'ERROR', path: '', value: null } as const;
  const validator = validatorOf(model, channel.schemaName, message.messageType);
  if (validator === null) {
    const type = message.messageType ?? '(none)';
    return [
      {
        ...issue,
        message: `schemas/${channel.schemaName} has no schema for message type ${type} and no default.json.`,
      },
    ];
  }
  const isValid = validator.check(message.payload, bodyBytes);
  if (isValid === true) return [];
  if (isValid === null) throw tooCostly(channel);
  const {
    instancePath = '',
    keyword = '',
    message: reason = 'invalid',
  } = validator.compiled.errors?.[0] ?? {};
  return [{ ...issue, path: instancePath, message: reason, keyword }];
}

function validatorOf(model: Schemas, schemaName: string, messageType: string | null): Validator | null {
  const folder = model.schemas.get(schemaName);
  const name = folder === undefined ? undefined : schemaFileOf(folder, messageType);
  if (folder === undefined || name === undefined) return null;
  const ofFolder = getOrAdd(validators, folder, () => new Map<string, Validator>());
  return getOrAdd(ofFolder, name, () => compileValidator(folder.get(name), model, heapLimits.schemaCheckMs));
}

function tooCostly({ name, schemaName }: DecodedChannel): EngineError {
  return new EngineError(
    'SUTRA.INBOUND.VALIDATION_FAILED',
    `The payload on channel ${name} cannot be checked against schemas/${schemaName ?? ''} within ${heapLimits.schemaCheckMs} ms and as much for each MiB. Look for a pattern or format that meets a long string, or a recursive oneOf.`,
    { attributes: { channel: name, path: '', keyword: null } },
  );
}
