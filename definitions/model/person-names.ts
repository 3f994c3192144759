/** Decides whether a task's excluded users, which are only names, include a person. */
import { isExcluded, partsOfName } from './user-task.ts';

/** The names that a task may have for one person, as far as the task's tenant knows them. */
export interface PersonNames {
  readonly name: string;
  /** Only this person has had these names. */
  readonly own: readonly string[];
  /** Any name that folds to one of these may be the person's, unless it is among `others`. */
  readonly spellings: readonly string[];
  readonly others: readonly string[];
}

export interface Exclusion {
  /** The name as the task has it. */
  readonly name: string;
  readonly isCertain: boolean;
}

/** Normalisation can make a name 18 times as long, which no index would take. */
const MAX_FOLDED_LENGTH = 600;

/** Removes the differences of capitals, Unicode form and invisible characters. */
export function foldName(name: string): string {
  const visible = name.replace(/\p{Default_Ignorable_Code_Point}/gu, '').normalize('NFKC');
  const folded = visible.toLowerCase().toUpperCase().toLowerCase().normalize('NFKC');
  return folded.trim().slice(0, MAX_FOLDED_LENGTH).toWellFormed();
}

export function exclusionOf(excludedUsers: readonly string[], person: PersonNames): Exclusion | null {
  const own = person.own.find((name) => isExcluded({ excludedUsers }, name));
  if (own !== undefined) return { name: own, isCertain: true };
  const others = person.others.filter((name) => isExcluded({ excludedUsers }, name)).flatMap(partsOfName);
  const entries = excludedUsers.map((name) => ({ name, parts: partsOfName(foldName(name)) }));
  for (const spelling of person.spellings) {
    const matches = partsOfName(spelling).map((part) => entries.filter(({ parts }) => parts.includes(part)));
    if (matches.some((found) => found.length === 0)) continue;
    const names = matches.flat().flatMap(({ name }) => (others.includes(name) ? [] : name));
    if (names.length > 0) return { name: names.join(', '), isCertain: false };
  }
  return isExcluded({ excludedUsers }, person.name) ? { name: person.name, isCertain: false } : null;
}
