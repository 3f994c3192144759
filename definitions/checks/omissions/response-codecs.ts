/** Reports an HTTP channel without a codec whose responses are read by their fields. A text has none, so each would be null. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { CompiledExpression } from '../../feel.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import type { ProcessDefinition, ServiceTask } from '../../model/model.ts';
import type { ChannelDefinition, PackageModel } from '../../model/package-model.ts';
import {
  expressionsOf,
  namesReadIn,
  readsAndWrites,
  type Write,
} from '../../model/variables/reads-and-writes.ts';
import { isCalledOverHttp } from '../calls/doubtful-requests.ts';

/** A deployment gives this advice too, because the log names the step only once, and only after the harm is done. */
export const checkResponseCodecs = (model: PackageModel): readonly Finding[] =>
  [...model.channels.values()].flatMap((channel) => {
    const { name, codec, schemaName, connector, place } = channel;
    if (codec !== null || schemaName !== null || connector?.isOfModel === true) return [];
    if (!isCalledOverHttp(channel, model) || !isReadByFields(channel, [...model.processes.values()]))
      return [];
    const message = `Fields of the responses on channel ${quoteText(name)} are read, but it has no codec, so a maintenance page, or JSON that is labelled as text, is accepted as a text without fields; give the channel codec: json, or the codec of its service.`;
    return { code: 'SUTRA.CHANNELS.CODEC_MISSING', severity: 'warning', message, place };
  });

function isReadByFields(
  { name, connector }: ChannelDefinition,
  processes: readonly ProcessDefinition[],
): boolean {
  const result = connector?.result ?? null;
  if (result !== null && !isName(result.tree, 'body')) return readsFields([result], 'body');
  return processes.some((process) => {
    const writes = [...process.nodes.values()].flatMap((node) => readsAndWrites(node).writes);
    return writes.some(({ path: [variable], origin }) => {
      if (origin.kind !== 'answer') return false;
      const { implementation, responseSource } = origin.task;
      const isOnChannel = implementation.kind === 'channel' && implementation.channel === name;
      if (!isOnChannel || responseSource !== null) return false;
      if (variable !== undefined) return readsFields(expressionsOf(process), variable);
      return readsMergedField(process, origin.task, writes);
    });
  });
}

/** A response without an output variable is merged. A name counts as its field if no step or input names it, and the request does not read it. */
function readsMergedField(process: ProcessDefinition, task: ServiceTask, writes: readonly Write[]): boolean {
  const known = new Set([
    'header',
    'event',
    ...(process.inputs?.keys() ?? []),
    ...writes.flatMap(({ path }) => path.slice(0, 1)),
    ...readsAndWrites(task).atBegin.flatMap(({ names }) => names),
  ]);
  return [...namesReadIn(process)].some((name) => !known.has(name));
}

function readsFields(expressions: readonly CompiledExpression[], variable: string): boolean {
  const isWhole = (tree: Expression): boolean =>
    isName(tree, variable) || (tree.kind === 'filter' && isWhole(tree.source));
  const reads = (tree: Expression): boolean =>
    (tree.kind === 'path' && isWhole(tree.source)) || childExpressions(tree).some(reads);
  return expressions.some(({ tree }) => reads(tree));
}

function isName(tree: Expression, name: string): boolean {
  return tree.kind === 'name' && tree.name === name;
}
