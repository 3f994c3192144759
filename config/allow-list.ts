/** The entries of `sutra.secrets.allow` and `sutra.outbound.allow`: a pattern, for all packages or those of one owner. */
import { parseDestinationPattern } from '../base/http/destination-pattern.ts';

/** The tenant and the module that a package belongs to. */
export interface Owner {
  readonly tenant: string;
  readonly module: string;
}

/** A parser returns null if the string is not a valid pattern. */
export type ParsePattern<Subject> = (text: string) => ((subject: Subject) => boolean) | null;

export type AllowList<Subject> = (owner: Owner, subject: Subject) => boolean;

const ENTRY = /^(?:([A-Za-z0-9._-]+)(?:\/([A-Za-z0-9._-]+))?=)?(.*)$/s;

/** An entry is `pattern`, `tenant=pattern` or `tenant/module=pattern`. Anything else gives null. */
export function parseEntry<Subject>(entry: string, parse: ParsePattern<Subject>): AllowList<Subject> | null {
  const [, tenant, module, pattern = ''] = ENTRY.exec(entry) ?? [];
  const matches = parse(pattern);
  if (matches === null) return null;
  return (owner, subject) =>
    (tenant ?? owner.tenant) === owner.tenant &&
    (module ?? owner.module) === owner.module &&
    matches(subject);
}

/** An entry that cannot be read allows nothing. The settings loader has refused it already. */
export function allowList<Subject>(
  entries: readonly string[],
  parse: ParsePattern<Subject>,
): AllowList<Subject> {
  const lists = entries.flatMap((entry) => parseEntry(entry, parse) ?? []);
  return (owner, subject) => lists.some((allows) => allows(owner, subject));
}

/** Parses a pattern for secret references: `*`, a whole reference, or a prefix followed by `*`. */
export const parseReferencePattern: ParsePattern<string> = (text) => {
  if (!/^(?:\*|(?:env|secret):(?:[\w.-]+\*?|\*))$/.test(text)) return null;
  return (reference) => (text.endsWith('*') ? reference.startsWith(text.slice(0, -1)) : reference === text);
};

export const isReferenceEntry = (entry: string): boolean => parseEntry(entry, parseReferencePattern) !== null;
export const isDestinationEntry = (entry: string): boolean =>
  parseEntry(entry, parseDestinationPattern) !== null;
