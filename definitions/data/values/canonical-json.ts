import { toPlainJson } from './plain-json.ts';
import { isContext, type Value } from './value.ts';

/** Writes JSON with the keys of every object sorted, and with all the digits of its numbers. Lists keep their order. */
export function canonicalJson(value: Value): string {
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join(',')}]`;
  if (!isContext(value)) return toPlainJson(value);
  let members = '';
  for (const key of Object.keys(value).sort())
    members += `${members === '' ? '' : ','}${JSON.stringify(key)}:${canonicalJson(value[key] as Value)}`;
  return `{${members}}`;
}
