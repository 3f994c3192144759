/** Divides the scopes, tokens, waits and compensation records of a finished turn between the snapshot and its parts. */
import { InvariantError } from '../../../base/invariant-error.ts';
import { withPlaces } from '../keys/places.ts';
import type { CompensationBook } from '../state/compensation-book.ts';
import { storedScope, storedToken, type LiveScope, type LiveState } from '../state/live-state.ts';
import type { CompensationRecord, Part, Scope, Token, Wait } from '../state/snapshot.ts';

interface Contents {
  readonly scopes: Scope[];
  readonly tokens: Token[];
  readonly waits: Wait[];
  compensations?: CompensationRecord[];
}

interface FinishedState extends LiveState {
  readonly compensations: CompensationBook;
  scopeOf(wait: Wait): LiveScope;
}

export function storedContents(state: FinishedState): {
  readonly main: Contents;
  readonly parts: readonly Part[];
} {
  const main: Contents = { scopes: [], tokens: [], waits: [] };
  const byPart = state.parts.size === 0 ? null : new Map<number, Contents>();
  for (const id of state.parts.keys()) byPart?.set(id, { scopes: [], tokens: [], waits: [] });
  const contentsOf = (partId: number | null): Contents => {
    const contents = partId === null ? main : byPart?.get(partId);
    if (contents === undefined) throw new InvariantError(`there is no part ${partId ?? 0}`);
    return contents;
  };
  for (const scope of state.scopes.values())
    contentsOf(scope.partId).scopes.push(withPlaces(storedScope(scope), scope));
  for (const token of state.tokens.values()) contentsOf(token.scope.partId).tokens.push(storedToken(token));
  for (const wait of state.waits.values()) contentsOf(state.scopeOf(wait).partId).waits.push(wait);
  if (!state.compensations.isEmpty)
    for (const record of state.compensations.stored())
      (contentsOf(state.scopes.get(record.scopeId)?.partId ?? null).compensations ??= []).push(record);
  if (byPart === null) return { main, parts: [] };
  const parts = [...state.parts.values()].map(({ id, owner, index, output }) => ({
    id,
    ownerTokenId: owner.id,
    index,
    ...contentsOf(id),
    ...(output === undefined ? {} : { output }),
  }));
  return { main, parts: parts.sort((left, right) => left.id - right.id) };
}
