/** Reports the references that do not give their types to the text of an XML, CSV or form message. */
import { quoteText } from '../../../base/quote-text.ts';
import { partsOf, referredBy } from '../../../base/schema-references.ts';
import { warning, type LintCheck } from './lint-check.ts';

const REFERENCES = ['$ref', '$dynamicRef', '$recursiveRef'];

export const checkSchemaReferences: LintCheck = ({ channels }) =>
  [...channels.values()].flatMap(({ name, codec, schemas, place }) => {
    if (codec !== 'xml' && codec !== 'csv' && codec !== 'form') return [];
    const roots = [...(schemas?.values() ?? [])];
    return [...new Set(roots.flatMap(unfollowedIn))].map((reference) =>
      warning(
        'SUTRA.LINT.REFERENCE_NOT_FOLLOWED',
        place,
        `${reference} in the schema of channel ${quoteText(name)} gives no types, so a number, boolean or list behind it is read as text; copy its target into the package, and name it with $ref.`,
      ),
    );
  });

function unfollowedIn(root: unknown): readonly string[] {
  return partsOf(root).flatMap((part) => {
    const keyword = REFERENCES.find((each) => typeof part[each] === 'string');
    if (keyword === undefined || referredBy(root, part) !== undefined) return [];
    return `${keyword} ${quoteText(String(part[keyword]))}`;
  });
}
