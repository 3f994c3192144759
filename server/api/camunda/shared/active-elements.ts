/** Describes an instance's position as Camunda does, by a tree of the elements that have a token. It holds no variables. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { shownName } from '../../../../engine/core/secrets/event-names.ts';
import { callIdsOf } from '../../../../engine/core/state/called-instance.ts';
import type { Snapshot, Token } from '../../../../engine/core/state/snapshot.ts';

export interface ActiveElement {
  readonly tokenId: number;
  readonly elementId: string;
  /** The token of the enclosing element, or null if the element is directly in the process. */
  readonly parentTokenId: number | null;
  /** Whether the element represents a whole loop. Each iteration is then a child element. */
  readonly isLoop: boolean;
  /** The ids of the failed elements at or hidden inside this element. `keys` has the idempotency keys of the calls there. */
  readonly failedAt: Set<string>;
  readonly keys: Set<string>;
}

/** A wait for a message, a signal or a condition, under Camunda's name for its type. */
export interface Subscription {
  readonly waitId: number;
  readonly elementId: string;
  readonly eventType: 'message' | 'signal' | 'conditional';
  /** The name of the message or signal, as readers get it. */
  readonly eventName: string | null;
}

export interface ActiveElements {
  /** Each element comes after its parent. */
  readonly elements: readonly ActiveElement[];
  /** Returns the element that owns a scope's variables, or null if the process owns them. */
  readonly ownerOf: (scopeId: number) => ActiveElement | null;
  /** Returns the element at which the token is shown, or null if the token is not in this instance. */
  readonly elementOf: (tokenId: number) => ActiveElement | null;
  readonly timers: readonly { readonly waitId: number; readonly elementId: string; readonly dueAt: Date }[];
  readonly subscriptions: readonly Subscription[];
}

/** Builds the tree of active elements. A call activity is always a leaf, even if the called process is not a separate instance. */
export function activeElementsOf(snapshot: Snapshot, callId: number): ActiveElements {
  const all = [snapshot, ...(snapshot.parts ?? [])];
  const callIdOf = callIdsOf(snapshot);
  const tokensIn = new Map<number, Token[]>();
  for (const token of all.flatMap(({ tokens }) => tokens))
    getOrAdd(tokensIn, token.scopeId, () => []).push(token);
  const elements: ActiveElement[] = [];
  const [byToken, owners] = [
    new Map<number | null, ActiveElement>(),
    new Map<number, ActiveElement | null>(),
  ];
  const calledScopes = new Set<number | null>();
  // A scope comes after its parent.
  for (const { id, parentId, ownerTokenId, kind, index } of all.flatMap(({ scopes }) => scopes)) {
    if (callIdOf(id) !== callId) continue;
    const owner = byToken.get(ownerTokenId) ?? null;
    owners.set(id, owner);
    if (id !== callId && (kind === 'called' || calledScopes.has(parentId))) calledScopes.add(id);
    // A frame that only holds an activity's local variables is shown as part of that activity.
    const isHidden = calledScopes.has(id) || (kind === 'frame' && index === undefined);
    for (const { id: tokenId, elementId, loop, state } of tokensIn.get(id) ?? []) {
      const own = { tokenId, elementId, parentTokenId: owner?.tokenId ?? null, isLoop: loop !== undefined };
      const element = (isHidden && owner) || { ...own, failedAt: new Set<string>(), keys: new Set<string>() };
      if (element !== owner) elements.push(element);
      if (state === 'failed') element.failedAt.add(elementId);
      byToken.set(tokenId, element);
      if (kind === 'frame') owners.set(id, element);
    }
  }
  const timers = [];
  const subscriptions: Subscription[] = [];
  for (const wait of all.flatMap(({ waits }) => waits)) {
    const element = byToken.get(wait.tokenId);
    if ('locals' in wait && element !== undefined) owners.set(wait.id, element);
    if (wait.kind === 'call') element?.keys.add(wait.idempotencyKey);
    if (element === undefined && !owners.has(wait.scopeId ?? -1)) continue;
    const place = { waitId: wait.id, elementId: wait.elementId };
    if (wait.kind === 'timer') timers.push({ dueAt: new Date(wait.dueAtMs), ...place });
    if (wait.kind === 'message')
      subscriptions.push({ eventType: 'message', eventName: shownName(wait.channel, wait), ...place });
    if (wait.kind === 'signal')
      subscriptions.push({ eventType: 'signal', eventName: shownName(wait.name, wait), ...place });
    if (wait.kind === 'condition')
      subscriptions.push({ eventType: 'conditional', eventName: null, ...place });
  }
  return {
    elements,
    ownerOf: (scopeId) => owners.get(scopeId) ?? null,
    elementOf: (tokenId) => byToken.get(tokenId) ?? null,
    timers,
    subscriptions,
  };
}

/** Null stands for the process, whose activity instance has the id of the instance. */
export function activityInstanceIdOf(instanceId: string, element: ActiveElement | null): string {
  return element === null ? instanceId : `${element.elementId}:${instanceId}:${element.tokenId}`;
}
