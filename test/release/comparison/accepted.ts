/** Lists, for a release, the ways in which the next may differ from it. Keep each `matches` narrow, because it ends its comparison. */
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
  ],
};
