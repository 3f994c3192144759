/** Reports a segment such as `:id` in the path of a channel. It looks like a parameter, but matches only that very text. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { PackageModel } from '../../model/package-model.ts';

export function checkPathParameters({ channels }: PackageModel): readonly Finding[] {
  return [...channels.values()].flatMap(({ bind, place }) => {
    const segment = /^POST \S*?\/(:[A-Za-z_][^/]*)/.exec(bind)?.[1];
    if (segment === undefined) return [];
    const message = `The path has no parameters, so ${quoteText(segment)} matches only that very text; have the sender put the value into the body, a header or the query.`;
    return { code: 'SUTRA.CHANNELS.PATH_HAS_NO_PARAMETERS', severity: 'warning', message, place };
  });
}
