/**
 * A key that a release adds works under every edition, because earlier releases refused it and no stored package has it.
 * Their replicas cannot read a package that uses it, so storing that package needs the release's format.
 *
 * The reader that meets such a key adds `newKey` to its findings. The compiler takes these marks out again.
 */
import type { Finding } from '../base/engine-error.ts';

const MARK = 'new-key';

/** Marks something that release 0.4.0 refused. @param name the key as the author wrote it, for the refusal beside older replicas */
export function newKey(name: string): Finding {
  return { code: MARK, severity: 'warning', message: name, place: {} };
}

export function newKeysIn(findings: readonly Finding[]): readonly string[] {
  return [...new Set(findings.filter(({ code }) => code === MARK).map(({ message }) => message))];
}

export function withoutNewKeys(findings: readonly Finding[]): readonly Finding[] {
  return findings.filter(({ code }) => code !== MARK);
}
