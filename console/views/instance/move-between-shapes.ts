import type { InstanceDetail, ProcessDiagram, Token } from '../../api/responses.ts';
import { Shapes } from '../../diagram/shapes.ts';

/**
 * Finds the move that a user means by two shapes. A token moves only within its scope, and a step may be alone in a frame that
 * the picture hides. The move then begins or ends at that frame.
 */
export function moveBetweenShapes(
  diagram: ProcessDiagram | undefined,
  instance: InstanceDetail,
  from: Token | undefined,
  toId: string | null,
): { token: Token | undefined; targetId: string | null } {
  if (diagram === undefined || from === undefined || toId === null) return { token: from, targetId: toId };
  const shapes = new Shapes(diagram);
  const parents = new Map(diagram.elements.map(({ id, parentId }) => [id, parentId]));
  const withHiddenFrames = (id: string): readonly string[] => {
    const parentId = parents.get(id) ?? '';
    return shapes.of(id).elementIds.includes(parentId) ? [id, ...withHiddenFrames(parentId)] : [id];
  };
  let token: Token | undefined = from;
  while (token !== undefined && withHiddenFrames(from.elementId).includes(token.elementId)) {
    const parentId = parents.get(token.elementId);
    const targetId = withHiddenFrames(toId).find((id) => parents.get(id) === parentId);
    if (targetId !== undefined) return { token, targetId };
    token = ownerOf(instance, token);
  }
  return { token: from, targetId: toId };
}

/** Finds the token of the sub-process in which a token is. */
function ownerOf({ scopes, tokens }: InstanceDetail, token: Token): Token | undefined {
  const scope = scopes.find(({ id }) => id === token.scopeId);
  return tokens.find(
    ({ elementId, scopeId }) => elementId === scope?.elementId && scopeId === scope.parentId,
  );
}
