/** Checks a task's input against its contract, and looks for secrets in its output. */
import { EngineError } from '../../base/engine-error.ts';
import { runAtOnce, type Steps } from '../../base/steps.ts';
import { asJsonValue, jsonLength } from '../../definitions/data/values/as-json.ts';
import { memorySize } from '../../definitions/data/values/memory-size.ts';
import { withDoubles } from '../../definitions/data/values/plain-json.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import { schemaFileOf, channelOfTask, type PackageModel } from '../../definitions/model/package-model.ts';
import { compileSecretSearch } from '../../definitions/package/secret-fields.ts';
import type { InboundMessage } from '../core/state/inbound-message.ts';
import type { TaskResult } from '../ports/task-completion.ts';
import { boundedCheck, type BodyBytes, type BoundedCheck } from './bounded-check.ts';
import { decodeMessage } from './decode.ts';
import { decodedAhead } from './task-result.ts';
import { issuesOf, validatePayload } from './validate.ts';

/** Returns why the channel's contract refuses the input, or null. The schema checks the JSON that a worker would get. */
export function inputViolation(model: PackageModel, name: string, body: Value): string | null {
  const schemaName = channelOfTask(model, name)?.task?.contract?.inputSchemaName ?? null;
  if (schemaName === null) return null;
  try {
    validatePayload(model, { name, schemaName }, ...asMessage(body));
    return null;
  } catch (error) {
    if (error instanceof EngineError) return error.message;
    throw error;
  }
}

/** Returns why the schema of a folder refuses the JSON of a value, as the rest of a sentence about that value, or null. */
export function schemaViolation(model: PackageModel, schemaName: string, value: Value): string | null {
  try {
    const [first] = issuesOf(model, { name: schemaName, schemaName }, ...asMessage(value));
    if (first === undefined) return null;
    return `does not satisfy urn:${schemaName}${first.path === '' ? '' : ` at ${first.path}`}: ${first.message}`;
  } catch (error) {
    if (error instanceof EngineError) return `cannot be checked against urn:${schemaName} (${error.code})`;
    throw error;
  }
}

function asMessage(body: Value): [message: InboundMessage, bodyBytes: BodyBytes] {
  // Facts are remembered only about values that have been measured.
  memorySize(body);
  const payload = asJsonValue(body);
  if (payload !== body) memorySize(payload);
  return [{ payload, headers: {}, event: {}, messageType: null }, () => jsonLength(body)];
}

type Folder = ReadonlyMap<string, unknown>;

/** Each schema folder has a search here for each of its files that marks a field as secret. */
const searches = new WeakMap<Folder, ReadonlyMap<string, BoundedCheck>>();

export function* secretSearchesOf(folder: Folder): Steps<ReadonlyMap<string, BoundedCheck>> {
  const known = searches.get(folder);
  if (known !== undefined) return known;
  const checks = new Map<string, BoundedCheck>();
  for (const [file, schema] of folder) {
    const search = yield* compileSecretSearch(schema);
    if (search !== null) checks.set(file, boundedCheck(search.schema, search.isClean));
  }
  searches.set(folder, checks);
  return checks;
}

/**
 * Searches the output for a value in a field that the channel's schema marks as secret. Returns `unchecked` if the search took
 * too long, and `none` if the output cannot be decoded.
 */
export function findSecret(
  model: PackageModel,
  name: string,
  result: TaskResult,
): 'none' | 'found' | 'unchecked' {
  const channel = channelOfTask(model, name);
  const folder = model.schemas.get(channel?.schemaName ?? '');
  if (channel === undefined || folder === undefined) return 'none';
  const checks = runAtOnce(secretSearchesOf(folder));
  if (checks.size === 0) return 'none';
  try {
    const { contentType, body } = result;
    const decoded = decodedAhead(model, name, result);
    const delivery = { ...model.identity, channel: name, headers: {}, contentType, body };
    const { payload, messageType } =
      decoded !== undefined && 'payload' in decoded ? decoded : decodeMessage(channel, delivery);
    const check = checks.get(schemaFileOf(folder, messageType) ?? '');
    const isClean = check === undefined || check(withDoubles(payload), body.length);
    return isClean === null ? 'unchecked' : isClean ? 'none' : 'found';
  } catch (error) {
    if (error instanceof EngineError) return 'none';
    throw error;
  }
}
