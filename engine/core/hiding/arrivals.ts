/** Says what a stimulus brings into an instance from outside, and who has written it. */
import type { Value } from '../../../definitions/data/values/value.ts';
import type { Stimulus } from '../state/stimulus.ts';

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
