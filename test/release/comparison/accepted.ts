/**
 * Lists, for a release, the ways in which the next may differ from it. Keep each `matches` narrow, because it ends its comparison.
 * A line with `isOnlyShown` concerns nothing but what operators see, so the comparison goes on.
 */
import { isDeepStrictEqual } from 'node:util';

export const acceptedDifferences = {
  '0.5.0': [
    {
      reason:
        'Below edition 5, a sender whose branch loses a race gets the reply of the winner, which 0.5.0 lost.',
      // A story's `tell` step replies without a message of its own.
      matches: ({ subject, aspects, older, newer }) =>
        subject.edition !== 5 &&
        aspects.join() === 'replies' &&
        newer.replies.every(
          (each, index) =>
            isDeepStrictEqual(each, older.replies[index]) || each.reply?.from?.startsWith('tell'),
        ),
    },
    {
      reason:
        'An undo step that is interrupted keeps or gets an incident. Release 0.5.0 could leave an effect in place and tell nobody.',
      matches: ({ subject, aspects, older, newer }) =>
        aspects.join() === 'incidents' &&
        newer.incidents.length > older.incidents.length &&
        older.incidents.every((each) => newer.incidents.includes(each)) &&
        newer.incidents.every((each) => {
          const [kind, , elementId] = each.split(' ');
          return (
            older.incidents.includes(each) || (kind === 'outcome-unknown' && subject.isOfUndoing(elementId))
          );
        }),
    },
    {
      reason:
        'Operators are not shown a variable’s text that quotes a sensitive value. Release 0.5.0 disclosed it.',
      isOnlyShown: true,
      matches: ({ aspects, older, newer }) =>
        aspects.join() === 'ends' && withholdsOnlySecrets(older.ends, newer.ends),
    },
  ],
};

/** Whether the values are equal, except that the newer may withhold strings which quote a secret of the story. */
function withholdsOnlySecrets(older, newer): boolean {
  if (isDeepStrictEqual(older, newer)) return true;
  if (typeof older === 'string')
    return older.includes('HUSH') && (newer === undefined || newer?.withheld !== undefined);
  if (!(older instanceof Object && newer instanceof Object)) return false;
  return Object.keys({ ...older, ...newer }).every((key) => withholdsOnlySecrets(older[key], newer[key]));
}
