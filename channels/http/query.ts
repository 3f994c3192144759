/** Reads the query parameters that a channel names. Any other parameter is ignored, even a malformed one. */
import { EngineError } from '../../base/engine-error.ts';
import { QUERY_HEADER } from '../../base/http/channel-query.ts';

export function hasParameter(query: string, name: string): boolean {
  return new URLSearchParams(query).has(name);
}

/** Returns null if the parameter is absent. No error quotes a value. @throws EngineError SUTRA.HTTP.QUERY_INVALID */
export function parameterOf(query: string, name: string): string | null {
  const [pair, second] = query.split('&').filter((each) => hasParameter(each, name));
  if (pair === undefined) return null;
  if (second !== undefined) throw parameterInvalid(name, 'is repeated');
  try {
    // URLSearchParams would silently replace an invalid escape.
    decodeURIComponent(pair);
  } catch {
    throw parameterInvalid(name, 'has a percent escape that is not UTF-8');
  }
  const value = new URLSearchParams(pair).get(name) ?? '';
  if (value.includes('\0')) throw parameterInvalid(name, 'has a NUL character');
  return value;
}

/** Returns the header that takes the named parameters into a message. @throws EngineError SUTRA.HTTP.QUERY_INVALID */
export function queryHeader(query: string, names: readonly string[]): Readonly<Record<string, string>> {
  const kept = new URLSearchParams();
  for (const name of names) {
    const value = parameterOf(query, name);
    if (value !== null) kept.set(name, value);
  }
  return { [QUERY_HEADER]: kept.toString() };
}

export function parameterInvalid(parameter: string, reason: string): EngineError {
  const message = `query parameter ${JSON.stringify(parameter)} ${reason}`;
  return new EngineError('SUTRA.HTTP.QUERY_INVALID', message, { attributes: { parameter } });
}
