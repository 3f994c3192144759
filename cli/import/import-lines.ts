/** Reads the JSON lines of `sutra import-instances` as requests. The engine checks the fields that it takes. */
import { EngineError } from '../../base/engine-error.ts';
import { decodeFileText } from '../../base/file-text.ts';
import { isObject } from '../../base/plain-data.ts';
import { parseExactJsonText } from '../../definitions/data/values/exact-json.ts';
import { readVariables } from '../../server/api/camunda/v7/variables.ts';
import { rowOf, type Row } from '../client/row.ts';

export interface ImportLine {
  /** Line numbers start at 1. */
  readonly line: number;
  readonly text: string;
}

export interface ImportRequest {
  /** The path includes the query string. */
  readonly path: string;
  readonly importId: string;
  readonly body: Row;
}

/** Splits the file into numbered lines, and drops the blank ones. @throws EngineError SUTRA.CLI.IMPORT_INVALID */
export function linesOf(content: Uint8Array): readonly ImportLine[] {
  const text = decodeFileText(content);
  if (text === null) throw invalid('the file is neither UTF-8 nor UTF-16, or is larger than 500 MB');
  if (/^\s*(?:\[|\{\s*\n)/.test(text))
    throw invalid(
      "the file must have one JSON object on each line; jq -c makes that, and jq -c '.[]' of an array",
    );
  const lines = text.split('\n').map((each, index) => ({ line: index + 1, text: each.trim() }));
  const filled = lines.filter((each) => each.text !== '');
  if (filled.length === 0) throw invalid('the file has no lines');
  return filled;
}

/** @throws EngineError */
export function requestOf(text: string): ImportRequest {
  const parsed = parseExactJsonText(text);
  if (!parsed.ok) throw invalid(`the line cannot be taken as JSON: ${parsed.message}`);
  if (!isObject(parsed.value)) throw invalid('the line must be a JSON object');
  const { processId, tenant, module, ...body } = nativeFields(parsed.value);
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries({ tenant, module }))
    if (value !== undefined) query.set(name, requireText(name, value));
  const process = requireText('processId', processId);
  // A URL would drop the path segments `.` and `..`.
  if (/^\.\.?$/.test(process)) throw invalid('processId is not the id of a process');
  const field = 'importId' in body ? 'importId' : 'businessKey';
  if (!(field in body))
    throw invalid('importId or businessKey is needed, so that a second import finds the instance');
  const importId = requireText(field, body[field]);
  const path = `/admin/processes/${encodeURIComponent(process)}/start?${query.toString()}`;
  return { path, importId, body: { ...body, importId } };
}

/** Converts an exported line to the API's fields. It drops nulls, which mean "absent", and unwraps Camunda 7's typed values. */
function nativeFields(given: Row): Row {
  const present = Object.entries(given).filter(([, value]) => value !== null);
  const { typedVariables, ...fields } = Object.fromEntries(present);
  if (typedVariables !== undefined) {
    if ('variables' in fields) throw invalid('give variables or typedVariables, not both');
    fields['variables'] = readVariables(typedVariables, 'typedVariables');
  }
  const calls = rowOf(fields, 'calls');
  if (calls === null) return fields;
  const called = Object.entries(calls).map(
    ([id, each]) => [id, isObject(each) ? nativeFields(each) : each] as const,
  );
  return { ...fields, calls: Object.fromEntries(called) };
}

function requireText(name: string, value: unknown): string {
  if (typeof value === 'string' && value.trim() !== '') return value;
  throw invalid(value === undefined ? `${name} is missing` : `${name} must be a string that is not blank`);
}

export function invalid(message: string): EngineError {
  return new EngineError('SUTRA.CLI.IMPORT_INVALID', message);
}
