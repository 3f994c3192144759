/** Finds where a build shows more of a secret than an older one. No entry of `accepted.ts` can excuse that. */
import type { Change } from './changes.ts';

/** Workers and senders are meant to get secrets. Every other aspect is what somebody reads. */
const OF_PARTICIPANTS = ['calls', 'replies'];

/** This also looks at the fields that only the newer build has. */
export function leaksBetween(older: object, newer: object, secrets: RegExp): Change[] {
  const [before, after] = [older, newer].map((seen) => {
    const read = Object.entries(seen).filter(([aspect]) => !OF_PARTICIPANTS.includes(aspect));
    const found = new Map<string, string[]>();
    for (const [path, text] of read.flatMap(([aspect, value]) => textsIn(value, aspect))) {
      for (const secret of text.match(secrets) ?? []) {
        const place = `${path} (${secret.toLowerCase()})`;
        found.set(place, [...(found.get(place) ?? []), text]);
      }
    }
    return found;
  });
  return [...after]
    .filter(([place, texts]) => texts.length > (before.get(place)?.length ?? 0))
    .map(([path, texts]) => ({ path, older: before.get(path) ?? [], newer: texts }));
}

/** The paths have no positions, because a list may have other entries in another build. */
function textsIn(value: unknown, path: string): (readonly [path: string, text: string])[] {
  if (Array.isArray(value)) return value.flatMap((item) => textsIn(item, path));
  if (!(value instanceof Object)) return [[path, String(value)]];
  return Object.entries(value).flatMap(([key, inner]) => [
    [path, key] as const,
    ...textsIn(inner, `${path}.${key}`),
  ]);
}

/** A later release may hide a secret that a reader was shown, if it changes nothing else in the text. */
export function onlyHides({ path, older, newer }: Change, secrets: RegExp): boolean {
  if (OF_PARTICIPANTS.includes(path.split('.')[0])) return false;
  return typeof older === 'string' && older.replaceAll(secrets, '[withheld]') === newer;
}
