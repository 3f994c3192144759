/** Lists words that are common in business data, and are only one key away from another. No rule of spelling tells them from typos. */
const GROUPS = [
  'altitude latitude',
  'batch match patch',
  'card cart',
  'change charge',
  'code mode node',
  'contact contract',
  'cost host port post sort',
  'data date gate late rate',
  'fax max tax',
  'form from',
  'gender lender sender tender',
  'height weight',
  'last list',
  'plan plant',
  'quota quote',
  'read ready',
  'role rule',
  'send sent',
  'ship shop',
  'score scope store',
  'stage state',
];

export const SIMILAR_WORDS: ReadonlySet<string> = new Set(GROUPS.flatMap((group) => group.split(' ')));

/** Returns the FEEL literal for a word such as `yes` or `False`, or null for any other word. */
export function truthOf(word: string): string | null {
  return /^(?:true|false|yes|no)$/i.test(word) ? String(/^[ty]/i.test(word)) : null;
}
