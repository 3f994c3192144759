/** Reports an expression that reads a query parameter which no channel lists. Its value would always be null. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { CompiledExpression } from '../../feel.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { expressionsIn, hasOwnVariable } from '../../model/variables/reads-and-writes.ts';

interface Reader {
  readonly expressions: readonly CompiledExpression[];
  readonly place: Place;
}

export function checkQueryReads({ channels, processes }: PackageModel): readonly Finding[] {
  const listed = new Set([...channels.values()].flatMap(({ query }) => query ?? []));
  const readers: Reader[] = [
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
function readersIn(process: ProcessDefinition): readonly Reader[] {
  if (hasOwnVariable(process, 'event')) return [];
  const { nodes, flows } = process;
  const steps = [...nodes.values()].map((node) => ({ expressions: expressionsIn(node), place: node.place }));
  const conditions = [...flows.values()].map(({ condition, place }) => ({
    expressions: condition ? [condition] : [],
    place,
  }));
  return [...steps, ...conditions];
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
