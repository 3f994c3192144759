/** Finds the replies that may newly break their schemas. Such a reply fails its step, and its sender gets an error. */
import type { PackageFacts } from '../types/package-facts.ts';
import { VariableTypes } from '../types/variable-types.ts';
import { isSame, schemaIn } from './channel-conflicts.ts';
import { isAccepted, SchemaComparison, type Mismatch } from './compare-schemas.ts';
import type { Responses } from './responses.ts';
import { documentOf, type Part } from './schema-shapes.ts';
import { schemaOfExpression } from './sent-values.ts';

interface CheckedReply {
  readonly schemaName: string;
  readonly given: Part;
  readonly wanted: Part;
}

/** Lint often cannot prove that a field fits. If it could not in the old version either, only a stricter schema is reported. */
export function replySchemaChanges(
  before: PackageFacts,
  after: PackageFacts,
  was: Responses,
  is: Responses,
): readonly Mismatch[] {
  const comparison = new SchemaComparison();
  const refused = (given: readonly Part[], wanted: Part): readonly Mismatch[] =>
    comparison.compare(given, wanted).filter((each) => !isAccepted(each));
  const olds = checkedReplies(before, was);
  return checkedReplies(after, is).flatMap(({ schemaName, given, wanted }) => {
    const alike = olds.filter((old) => old.schemaName === schemaName);
    const excused = (alike.length > 0 ? alike : olds).flatMap((old) => {
      const stricter = isSame(old.wanted, wanted) ? [] : refused([old.wanted, given], wanted);
      return refused([old.given], old.wanted)
        .filter(({ path }) => !stricter.some((inner) => path.every((name, at) => inner.path[at] === name)))
        .map(placeOf);
    });
    return refused([given], wanted).filter((each) => !excused.includes(placeOf(each)));
  });
}

function placeOf({ path }: Mismatch): string {
  return JSON.stringify(path);
}

function checkedReplies(facts: PackageFacts, { replies }: Responses): readonly CheckedReply[] {
  const typesOf = VariableTypes.ofPackage(facts);
  return [...replies.values()].flatMap(({ process, node, body, schemaName, isParsedText }) => {
    const wanted = schemaIn(facts.parts, schemaName ?? null, null);
    if (schemaName === undefined || wanted === null) return [];
    if (isParsedText) return { schemaName, given: documentOf({}), wanted };
    const types = typesOf(process);
    const given =
      body === null ? { const: null } : schemaOfExpression(body, types, types.graph.replyOf(node));
    return { schemaName, given: documentOf(given), wanted };
  });
}
