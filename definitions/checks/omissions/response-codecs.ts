/** Reports an HTTP channel without a codec whose responses are read by their fields. A text has none, so each would be null. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { CompiledExpression } from '../../feel.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import { channelUsesOf } from '../../model/channel-uses.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { expressionsOf, namesReadIn, readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import { http } from '../../notations/channels/transports.ts';

/**
 * A deployment gives this advice too, because the log names the step only once, and only after the harm is done.
 * Every compilation of a package runs it without a pause, so it reads each process only once.
 */
export function checkResponseCodecs(model: PackageModel): readonly Finding[] {
  const { called } = channelUsesOf(model);
  const bare = [...model.channels.values()].filter(
    ({ name, transport, codec, schemaName, connector }) =>
      transport === http.name &&
      called.has(name) &&
      codec === null &&
      schemaName === null &&
      connector?.isOfModel !== true,
  );
  if (bare.length === 0) return [];
  const readBySteps = new Set([...model.processes.values()].flatMap(channelsReadByFields));
  return bare.flatMap(({ name, connector, place }) => {
    const result = connector?.result ?? null;
    const isMapped = result !== null && !isName(result.tree, 'body');
    if (!(isMapped ? namesWithFields([result]).has('body') : readBySteps.has(name))) return [];
    const message = `Fields of the responses on channel ${quoteText(name)} are read, but it has no codec, so a maintenance page, or JSON that is labelled as text, is accepted as a text without fields; give the channel codec: json, or the codec of its service.`;
    return { code: 'SUTRA.CHANNELS.CODEC_MISSING', severity: 'warning', message, place };
  });
}

function channelsReadByFields(process: ProcessDefinition): readonly string[] {
  const writes = [...process.nodes.values()].flatMap((node) => readsAndWrites(node).writes);
  const withFields = namesWithFields(expressionsOf(process));
  const known = new Set([
    'header',
    'event',
    ...(process.inputs?.keys() ?? []),
    ...writes.flatMap(({ path }) => path.slice(0, 1)),
  ]);
  const unknown = [...namesReadIn(process)].filter((name) => !known.has(name));
  return writes.flatMap(({ path: [variable], origin }) => {
    if (origin.kind !== 'answer') return [];
    const { implementation, responseSource } = origin.task;
    if (implementation.kind !== 'channel' || responseSource !== null) return [];
    if (variable !== undefined) return withFields.has(variable) ? implementation.channel : [];
    // A response without an output variable is merged. A name counts as its field if no step or input names it, and the request does not read it.
    const ofRequest = new Set(readsAndWrites(origin.task).atBegin.flatMap(({ names }) => names));
    return unknown.some((name) => !ofRequest.has(name)) ? implementation.channel : [];
  });
}

/** Returns the names of which the expressions read a field. */
function namesWithFields(expressions: readonly CompiledExpression[]): ReadonlySet<string> {
  const wholeOf = (tree: Expression): readonly string[] => {
    if (tree.kind === 'filter') return wholeOf(tree.source);
    return tree.kind === 'name' ? [tree.name] : [];
  };
  const namesIn = (tree: Expression): readonly string[] => [
    ...(tree.kind === 'path' ? wholeOf(tree.source) : []),
    ...childExpressions(tree).flatMap(namesIn),
  ];
  return new Set(expressions.flatMap(({ tree }) => namesIn(tree)));
}

function isName(tree: Expression, name: string): boolean {
  return tree.kind === 'name' && tree.name === name;
}
