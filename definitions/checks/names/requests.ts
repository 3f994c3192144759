/** Lists what a node sends to a channel whose name is fixed. */
import type { CompiledExpression } from '../../feel.ts';
import type { Expression } from '../../feel/ast.ts';
import { sendsOf } from '../../model/channel-uses.ts';
import type { FlowNode } from '../../model/model.ts';
import { readsAndWrites } from '../../model/variables/reads-and-writes.ts';

export interface Request {
  readonly node: FlowNode;
  readonly channel: string;
  readonly body: CompiledExpression | null;
  /** These are the fields that the model spells out, if it does. */
  readonly fields: ReadonlyMap<string, Expression> | 'all-variables' | 'computed';
}

export function requestsOf(node: FlowNode): readonly Request[] {
  if ('implementation' in node && node.implementation.kind === 'channel') {
    const params = new Map(node.params.map(({ name, expression }) => [name, expression.tree]));
    const fields = readsAndWrites(node).readsAll ? 'all-variables' : params;
    return [
      {
        node,
        channel: node.implementation.channel,
        body: null,
        fields: node.job === undefined ? fields : 'computed',
      },
    ];
  }
  return sendsOf(node).flatMap(({ channel, body }): readonly Request[] => {
    if (channel === null) return [];
    if (body?.tree.kind !== 'context') return [{ node, channel, body, fields: 'computed' }];
    return [
      { node, channel, body, fields: new Map(body.tree.entries.map(({ key, value }) => [key.name, value])) },
    ];
  });
}
