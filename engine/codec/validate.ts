/**
 * Validates payloads against JSON Schemas. Each schema is compiled once for each deployment.
 *
 * A schema folder holds one file per message type, and `default.json` for the rest; a folder with a single file uses it for every
 * message.
 */
import type { Ajv } from 'ajv';
import { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { heapLimits } from '../../base/heap-limits.ts';
import { runAtOnce, type Steps } from '../../base/steps.ts';
import {
  allowAnyEscapes,
  schemaSteps,
  type CompiledDefinitions,
} from '../../definitions/data/formats/compile-schema.ts';
import { replaceNumberKeywords, withNumberStandIns } from '../../definitions/data/formats/exact-keywords.ts';
import {
  recordAlternatives,
  violationOf,
  type SchemaViolation,
} from '../../definitions/data/formats/schema-violation.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import {
  schemaFileOf,
  type ChannelDefinition,
  type PackageModel,
} from '../../definitions/model/package-model.ts';
import type { InboundMessage, Issue } from '../core/state/inbound-message.ts';
import { boundedCheck, type BodyBytes } from './bounded-check.ts';

export type Schemas = Pick<PackageModel, 'schemas'>;

type ValidatedChannel = Pick<ChannelDefinition, 'name' | 'schemaName' | 'folder'>;

/** Returns null if the value is valid. */
export type Validator = (value: Value, bodyBytes: BodyBytes) => SchemaViolation | 'too-costly' | null;

export function* compileValidator(
  schema: unknown,
  limitMs?: number,
  known?: CompiledDefinitions,
): Steps<Validator> {
  const compiled = yield* schemaSteps(schema, adapt, known);
  yield;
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
  return (value, bodyBytes) => {
    const isValid = checkFirst(withNumberStandIns([value]), bodyBytes);
    if (isValid === null) return 'too-costly';
    return isValid ? null : violationOf(compiled.errors ?? [], schema, value);
  };
}

function adapt(ajv: Ajv): void {
  replaceNumberKeywords(ajv);
  recordAlternatives(ajv);
  allowAnyEscapes(ajv);
}

type Folder = ReadonlyMap<string, unknown>;

/** Validators are kept by schema folder and file, so that those of a retired deployment are collected with it. */
const validators = new WeakMap<
  Folder,
  { readonly byFile: Map<string, Validator>; readonly known: CompiledDefinitions }
>();

/** Compiles those of the named files that have no validator yet. */
export function* validatorsOf(
  folder: Folder,
  names: Iterable<string> = folder.keys(),
): Steps<ReadonlyMap<string, Validator>> {
  const { byFile, known } = getOrAdd(validators, folder, () => ({ byFile: new Map(), known: new Map() }));
  for (const name of names)
    if (!byFile.has(name))
      byFile.set(name, yield* compileValidator(folder.get(name), heapLimits.schemaCheckMs, known));
  return byFile;
}

/** @throws EngineError SUTRA.INBOUND.VALIDATION_FAILED */
export function validatePayload(
  model: Schemas,
  channel: ValidatedChannel,
  message: InboundMessage,
  bodyBytes: BodyBytes,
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
  channel: ValidatedChannel,
  message: InboundMessage,
  bodyBytes: BodyBytes,
): readonly (Issue & { readonly keyword?: string })[] {
  if (channel.schemaName === null || (channel.folder?.xsd ?? null) !== null)
    return message.check?.issues ?? [];
  const issue = { code: JSON_VIOLATION, severity: 'ERROR', path: '', value: null } as const;
  const validator = validatorOf(model, channel.schemaName, message.messageType);
  if (validator === undefined) {
    const type = message.messageType ?? '(none)';
    return [
      {
        ...issue,
        message: `schemas/${channel.schemaName} has no schema for message type ${type} and no default.json.`,
      },
    ];
  }
  const violation = validator(message.payload, bodyBytes);
  if (violation === 'too-costly') throw tooCostly(channel);
  if (violation === null) return [];
  return [{ ...issue, path: violation.path, message: violation.message, keyword: violation.keyword }];
}

/** Only the decoding thread, and a deployment that is not active, compile here. The others are prepared (`prepare-checks.ts`). */
function validatorOf(model: Schemas, schemaName: string, messageType: string | null): Validator | undefined {
  const folder = model.schemas.get(schemaName);
  const name = folder === undefined ? undefined : schemaFileOf(folder, messageType);
  if (folder === undefined || name === undefined) return undefined;
  return validators.get(folder)?.byFile.get(name) ?? runAtOnce(validatorsOf(folder, [name])).get(name);
}

function tooCostly({ name, schemaName }: ValidatedChannel): EngineError {
  return new EngineError(
    'SUTRA.INBOUND.VALIDATION_FAILED',
    `The payload on channel ${name} cannot be checked against schemas/${schemaName ?? ''} within ${heapLimits.schemaCheckMs} ms and as much for each MiB. Look for a pattern or format that meets a long string, or a recursive oneOf.`,
    { attributes: { channel: name, path: '', keyword: null } },
  );
}
