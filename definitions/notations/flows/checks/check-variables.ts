/** Checks how a compiled flow uses its variables: edition 5 refuses what is ambiguous, and earlier editions get advice. */
import type { Finding } from '../../../../base/engine-error.ts';
import { hasBehaviour } from '../../../edition.ts';
import type { ProcessDefinition } from '../../../model/model.ts';
import { runScopesOf } from '../../../model/variables/run-scopes.ts';
import type { Flow } from '../flow.ts';
import { adviceOf } from './advice.ts';
import { refusalsOf } from './refusals.ts';
import { FlowUses, ownsIn, type FieldsOf, type Owns } from './uses.ts';

/** Returns one finding for each variable at each step. */
export function checkVariables(
  flow: Flow,
  process: ProcessDefinition,
  fieldsOf: FieldsOf,
): readonly Finding[] {
  // A step is missing if its decision is in a file with an error, which refuses the package anyway.
  if ([...process.flows.values()].some(({ targetId }) => !process.nodes.has(targetId))) return [];
  const found = hasBehaviour(process, 'flows-as-programs')
    ? refusalsOf(flow, new FlowUses(flow, process, fieldsOf, ownsIn(runScopesOf(process))))
    : adviceOf(flow, new FlowUses(flow, process, fieldsOf, isItemOrCollected));
  const byPlace = new Map<string, Finding>();
  for (const { id, name, ...finding } of found) {
    const key = `${finding.code} ${id} ${name}`;
    const place = process.nodes.get(id)?.place ?? process.place;
    if (byPlace.get(key)?.severity !== 'error') byPlace.set(key, { ...finding, place });
  }
  return [...byPlace.values()];
}

/** Before edition 5, a run has only these variables. */
const isItemOrCollected: Owns = (loop, name) =>
  loop.verb === 'for-each' &&
  (loop.item.text === name || loop.collect.some(({ value }) => value.text === name));
