import type { Value } from '../../../definitions/data/values/value.ts';
import type { HistoryEffect } from './effect.ts';
import type { LiveScope } from './live-state.ts';

export type HistoryFields = [
  event: HistoryEffect['event'],
  elementId: string | null,
  detail?: HistoryEffect['detail'] | undefined,
  payload?: Value | undefined,
];

const NO_DETAIL: HistoryEffect['detail'] = Object.freeze({});

/** An entry inside a call names the called process, because its elements may have the same ids as the caller's. */
export function historyEffect(
  scope: LiveScope,
  event: HistoryEffect['event'],
  elementId: string | null,
  detail: HistoryEffect['detail'] = NO_DETAIL,
  payload?: Value,
): HistoryEffect {
  const plain = { kind: 'history', event, elementId, detail: withIterations(scope, detail) } as const;
  const entry = payload === undefined ? plain : { payload, ...plain };
  for (let around: LiveScope | null = scope; around !== null; around = around.parent)
    if (around.called !== undefined) return { calledProcessId: around.called.processId, ...entry };
  return entry;
}

/** In an audited package, an entry names its iteration of each loop around it, outermost first, because iterations can overlap. */
function withIterations(scope: LiveScope, detail: HistoryEffect['detail']): HistoryEffect['detail'] {
  if (!scope.graph.rules.auditsPackage) return detail;
  const numbers: number[] = [];
  for (let around: LiveScope | null = scope; around !== null; around = around.parent)
    if (around.index !== undefined) numbers.unshift(around.index + 1);
  return numbers.length === 0 ? detail : { iterations: numbers.join('.'), ...detail };
}
