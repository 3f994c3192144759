/** Says what a stimulus brings into an instance from outside, and who has written it. */
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import type { Stimulus } from '../state/stimulus.ts';
import { MIN_CHARACTERS } from './text-search.ts';

export interface Arrival {
  readonly source: 'start' | 'program' | 'person';
  readonly value: Value;
  /** Only the texts of this value count, because a message's length or version is no copy. */
  readonly details?: Value;
  readonly requestKey?: string | null;
  /** The code of an error, if the intake has found a secret in it. */
  readonly secretCode?: string | undefined;
}

export function arrivalOf(stimulus: Stimulus): Arrival | null {
  switch (stimulus.kind) {
    case 'start': {
      const { message, signal = null, variables } = stimulus;
      const sent = message && [message.payload, message.headers, message.event];
      return { source: 'start', value: [sent, signal, variables] };
    }
    case 'message': {
      const { payload, headers, event } = stimulus.message;
      return { source: 'program', value: payload, details: [headers, event], requestKey: stimulus.key };
    }
    case 'signal':
      return { source: 'program', value: stimulus.payload };
    case 'callError':
    case 'callFailed': {
      const { key, code, message, shownCode } = stimulus;
      const value = [code, message, 'variables' in stimulus ? stimulus.variables : null];
      return { source: 'program', value, requestKey: key, secretCode: shownCode && code };
    }
    case 'setCallVariables':
    case 'callSuspended':
      return { source: 'program', value: stimulus.variables ?? null, requestKey: stimulus.key };
    case 'resolveCall':
      return { source: 'program', value: stimulus.undo?.result ?? null };
    case 'block':
    case 'cancel':
    case 'cancelCall':
      return { source: 'person', value: stimulus.reason };
    default:
      return 'variables' in stimulus ? { source: 'person', value: stimulus.variables } : null;
  }
}

export type Leaf = readonly [key: string | null, text: string];

/** A key such as `17` or `DE` is rather a very short value than the name of a field. */
export const TINY_KEY = /^(?:\p{Nd}{1,2}|\p{Lu}{1,2})$/u;

/** Lists the scalars outside the hidden names, each with its key. A key that is a sentence or a very short value counts too. */
export function leavesOf(value: Value, hidden: ReadonlySet<string>, onlyStrings = false): readonly Leaf[] {
  const leaves: Leaf[] = [];
  const visit = (node: Value, key: string | null): void => {
    if (Array.isArray(node)) for (const item of node as readonly Value[]) visit(item, key);
    else if (isContext(node))
      for (const [name, inner] of Object.entries(node)) {
        if (name.includes(' ') || TINY_KEY.test(name)) leaves.push([key, name]);
        if (!hidden.has(name)) visit(inner, name);
      }
    else if (typeof node === 'string') leaves.push([key, node]);
    else if (!onlyStrings && (typeof node === 'boolean' || isFeelNumber(node)))
      leaves.push([key, String(node)]);
  };
  visit(value, null);
  return leaves;
}

/** Whether the text may be a tiny secret itself, and not a sentence that quotes one. */
export function isBare(text: string): boolean {
  return text.length < MIN_CHARACTERS || /^(?:true|false)$/i.test(text);
}
