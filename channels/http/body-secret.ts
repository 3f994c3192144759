/** Checks a secret that a sender puts into a field of its JSON body, and removes it before anything stores or shows the body. */
import { EngineError } from '../../base/engine-error.ts';
import { parseExactJson } from '../../definitions/data/values/exact-json.ts';
import { toPlainJsonBytes } from '../../definitions/data/values/plain-json.ts';
import { isContext, ownProperty, type Context, type Value } from '../../definitions/data/values/value.ts';
import { equalsInConstantTime, type BodySecret } from './credentials.ts';

/** Returns the body without the field. Every item of a list on its path must have it. @throws EngineError SUTRA.HTTP_CHANNEL.CREDENTIALS_* */
export function withoutBodySecret({ field, secrets }: BodySecret, body: Uint8Array): Uint8Array {
  const required = (reason: string): EngineError =>
    new EngineError(
      'SUTRA.HTTP_CHANNEL.CREDENTIALS_REQUIRED',
      `the channel needs its secret in the field ${field} of a JSON body, and ${reason}`,
    );
  const parsed = parseExactJson(body);
  // The parser's message is left out, because it may name a key of the body.
  if (!parsed.ok) throw required(`the body cannot be read at line ${parsed.line} (${parsed.code})`);
  const root = parsed.value as Value;
  const { holders, name } = locate(root, field);
  if (holders.length === 0) throw required('the field is missing');
  const given = new Set<string>();
  for (const holder of holders) {
    const value = isContext(holder) ? ownProperty(holder, name) : null;
    if (typeof value !== 'string') throw required('the field is missing or is not a string');
    given.add(value);
    Reflect.deleteProperty(holder as Context, name);
  }
  if ([...given].every((each) => secrets.some((secret) => equalsInConstantTime(each, secret))))
    return toPlainJsonBytes(root);
  throw new EngineError(
    'SUTRA.HTTP_CHANNEL.CREDENTIALS_INVALID',
    `the secret in the field ${field} is not that of the channel`,
  );
}

/** Writes the secret into a body, as its sender would. A body that has no place for it stays as it is. */
export function withBodySecret({ field, secrets }: BodySecret, body: Uint8Array): Uint8Array {
  const parsed = parseExactJson(body);
  if (!parsed.ok) return body;
  const root = parsed.value as Value;
  const { holders, name } = locate(root, field);
  for (const holder of holders) if (isContext(holder)) Reflect.set(holder, name, secrets[0]);
  return toPlainJsonBytes(root);
}

/** Finds the values that should have the path's last name. A list stands for its items, and a missing value is null. */
function locate(root: Value, field: string): { readonly holders: readonly Value[]; readonly name: string } {
  const names = field.split('.');
  const name = names.pop() ?? '';
  const itemsOf = (value: Value): readonly Value[] => (Array.isArray(value) ? (value as Value[]) : [value]);
  let holders = itemsOf(root);
  for (const step of names) {
    holders = holders.flatMap((holder) => {
      const items = itemsOf(isContext(holder) ? (ownProperty(holder, step) ?? null) : null);
      // An empty list proves nothing, so it must not pass beside an item that has the secret.
      return items.length === 0 ? [null] : items;
    });
  }
  return { holders, name };
}
