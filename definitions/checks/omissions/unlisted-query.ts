/** Reports an expression that reads a query parameter which no channel lists. Its value would always be null. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import {
  hasOwnVariable,
  placedExpressionsOf,
  type PlacedExpressions,
} from '../../model/variables/reads-and-writes.ts';

export function checkQueryReads({ channels, processes }: PackageModel): readonly Finding[] {
  const listed = new Set([...channels.values()].flatMap(({ query }) => query ?? []));
  const readers: PlacedExpressions[] = [
    ...[...channels.values()].map(({ dedupKey, place }) => ({
      expressions: dedupKey ? [dedupKey] : [],
      place,
    })),
    ...[...processes.values()].flatMap(readersIn),
  ];
  return readers.flatMap(({ expressions, place }) => {
    const read = expressions
      .filter(({ names }) => names.includes('event'))
      .flatMap(({ tree }) => parametersIn(tree));
    return [...new Set(read)]
      .filter((name) => !listed.has(name))
      .map((name): Finding => {
        const message = `The query parameter ${quoteText(name)} is read, but no channel lists it, so it is always null; add it to query of the channel.`;
        return { code: 'SUTRA.CHANNELS.QUERY_NOT_LISTED', severity: 'warning', message, place };
      });
  });
}

/** A process with a variable `event` has none, because that name may then mean the variable. */
function readersIn(process: ProcessDefinition): readonly PlacedExpressions[] {
  return hasOwnVariable(process, 'event') ? [] : placedExpressionsOf(process);
}

function parametersIn(tree: Expression): readonly string[] {
  if (tree.kind === 'path' && isQuery(tree.source)) return [tree.property.name];
  return childExpressions(tree).flatMap(parametersIn);
}

function isQuery(tree: Expression): boolean {
  return (
    tree.kind === 'path' &&
    tree.property.name === 'query' &&
    tree.source.kind === 'name' &&
    tree.source.name === 'event'
  );
}
