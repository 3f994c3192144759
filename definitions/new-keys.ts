/**
 * A key that a release adds works under every edition, because earlier releases refused it and no stored package has it.
 * Their replicas cannot read a package that uses it, so storing that package needs the release's format.
 *
 * The reader that meets such a key adds `newKey` to its findings. The compiler takes these marks out again.
 */
import type { Finding } from '../base/engine-error.ts';

/** A key has the format of the release that brought it. */
export type KeyFormat = 5 | 6 | 7 | 8;

export interface NewKey {
  readonly name: string;
  readonly format: KeyFormat;
}

const MARK = 'new-key-';
const NEWEST_FIRST: readonly KeyFormat[] = [8, 7, 6, 5];

/** Marks something that earlier releases refuse. @param name the key as the author wrote it, for the refusal beside older replicas */
export function newKey(name: string, format: KeyFormat): Finding {
  return { code: `${MARK}${format}`, severity: 'warning', message: name, place: {} };
}

/** Earlier releases give null for this call, except in Camunda's FEEL. */
export const ZONE_CONVERSION: NewKey = { name: 'date and time() with a time zone', format: 7 };

/** Lists each marked key once. The first one needs the highest format. */
export function newKeysIn(findings: readonly Finding[]): readonly NewKey[] {
  return NEWEST_FIRST.flatMap((format) => {
    const names = findings.filter(({ code }) => code === `${MARK}${format}`).map(({ message }) => message);
    return [...new Set(names)].map((name) => ({ name, format }));
  });
}

export function withoutNewKeys(findings: readonly Finding[]): readonly Finding[] {
  return findings.filter(({ code }) => !code.startsWith(MARK));
}
