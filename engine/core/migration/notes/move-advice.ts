/** Words the move that applies a change. A move that could repeat an effect is only described, so that no script runs it. */
import { shellWord } from '../../../../base/quote-text.ts';
import type { FlowNode } from '../../../../definitions/model/model.ts';
import { stepListText, undoScopeOf, undoStepIds } from '../../compensation/undo-steps.ts';
import { isMovable } from '../../move.ts';
import { unreachableReason } from '../../semantics/place-tokens.ts';
import type { Graph } from '../../state/graph.ts';
import { isRun, type LiveToken } from '../../state/live-state.ts';
import type { Step } from '../../state/step.ts';
import type { MigrationNote } from './note.ts';
import { actsOutside, type Progress } from './progress.ts';

export type Advice = Pick<MigrationNote, 'message' | 'command'>;

/** Adds the remedy to a fact. By default the token begins its own element again. @throws NeedsHistory */
export function withMove(
  fact: string,
  next: Step,
  progress: Progress,
  token: LiveToken | undefined,
  to = token?.elementId ?? '',
): Advice {
  const way = token && wayBack(token, to);
  if (token === undefined || way === undefined)
    return { message: `${fact}; no single move applies the change`, command: null };
  const { graph } = progress;
  const stepIds = way.flatMap(({ id }) => undoStepIds(graph, id));
  const repeated = stepIds.filter((id) => progress.has('entered', id));
  const there = [...next.tokens.values()].filter(
    (other) => other.elementId === token.elementId && isRun(other) === isRun(token),
  );
  const flags = `--from ${stepWord(next, graph, token.elementId)} --to ${shellWord(to)}`;
  // The command stays valid while the token is at its block, so any step in there may have run by then.
  const inside = undoStepIds(graph, token.elementId);
  const effects = stepIds.filter((id) => {
    const node = graph.node(id);
    if (node.kind === 'userTask') return id !== token.elementId && progress.has('completed', id);
    return (
      actsOutside(graph, node) &&
      (inside.includes(id) || repeated.includes(id) || progress.mayHaveRunAsAnother(node))
    );
  });
  if (effects.length > 0)
    return {
      message: `${fact}; sutra instance move ${flags} would apply the change, but could repeat the effect of ${stepListText(effects)}`,
      command: null,
    };
  const which = there.length > 1 ? ` of each token at ${token.elementId}` : '';
  const again = stepListText(repeated.length > 0 ? repeated : [token.elementId]);
  const choice = there.length > 1 || isRun(token) ? ` --token ${token.id}` : '';
  return {
    message: `${fact}; a move${which} applies the change, and begins ${again} again`,
    command: `sutra instance move ${next.before.instanceId} ${flags}${choice}`,
  };
}

/** Names a step in a command. A bare id would also select the steps with that id in the instance's other flows. */
export function stepWord({ root }: Step, { process }: Graph, id: string): string {
  const callsFlows = [...root.graph.process.nodes.values()].some(({ kind }) => kind === 'callActivity');
  return shellWord(callsFlows ? `${process.id}/${id}` : id);
}

/** Lists the elements from the target to the token. It is undefined if the move would be refused, or would unbalance parallel paths. */
function wayBack(token: LiveToken, to: string): readonly FlowNode[] | undefined {
  const { graph, tokens } = token.scope;
  if (!isMovable(token) || undoScopeOf(token) !== null || unreachableReason(graph.node(to)) !== null)
    return undefined;
  if (to === token.elementId) return [graph.node(to)];
  const ids = new Set([to]);
  for (const id of ids)
    if (id !== token.elementId) for (const { targetId } of graph.facts(id).outgoing) ids.add(targetId);
  const way = [...ids].map((id) => graph.node(id));
  const isUnbalanced = ({ kind, incoming, outgoing }: FlowNode): boolean => {
    if (kind === 'exclusiveGateway' || kind === 'eventBasedGateway') return false;
    if (outgoing.length > 1 && tokens.size > 1) return true;
    return (
      kind === 'parallelGateway' &&
      incoming.length > 1 &&
      incoming.some((id) => !ids.has(graph.process.flows.get(id)?.sourceId ?? ''))
    );
  };
  return ids.has(token.elementId) && !way.some(isUnbalanced) ? way : undefined;
}
