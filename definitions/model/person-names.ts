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

/** Normalisation can make a name 18 times as long, which no index would take. */
const MAX_FOLDED_LENGTH = 290;

/** Removes the differences of capitals, Unicode form and invisible characters. */
export function foldName(name: string): string {
  const visible = name.replace(/\p{Default_Ignorable_Code_Point}/gu, '').normalize('NFKC');
  const folded = visible.toLowerCase().toUpperCase().toLowerCase().normalize('NFKC');
  return folded.trim().slice(0, MAX_FOLDED_LENGTH).toWellFormed();
}

export function exclusionOf(
  excludedUsers: readonly string[],
  person: PersonNames,
): 'certain' | 'possible' | null {
  const isListed = (name: string): boolean => isExcluded({ excludedUsers }, name);
  if (person.own.some(isListed)) return 'certain';
  const others = person.others.filter(isListed).flatMap(partsOfName);
  const foldedParts = (names: readonly string[]): string[] => names.map(foldName).flatMap(partsOfName);
  const all = foldedParts(excludedUsers);
  const unexplained = foldedParts(excludedUsers.filter((name) => !others.includes(name)));
  const isSpelled = person.spellings
    .map(partsOfName)
    .some(
      (parts) =>
        parts.every((part) => all.includes(part)) && parts.some((part) => unexplained.includes(part)),
    );
  return isSpelled || isListed(person.name) ? 'possible' : null;
}
