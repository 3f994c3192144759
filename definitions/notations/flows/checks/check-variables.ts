/** Checks how a compiled flow uses its variables: edition 5 refuses what is ambiguous, and earlier editions get advice. */
import type { Finding } from '../../../../base/engine-error.ts';
import { hasBehaviour } from '../../../edition.ts';
import type { ProcessDefinition } from '../../../model/model.ts';
import { runScopesOf } from '../../../model/variables/run-scopes.ts';
import type { Flow } from '../flow.ts';
import { adviceOf, type UndoersOf } from './advice.ts';
import { refusalsOf } from './refusals.ts';
import { unnamedUsesOf } from './unnamed-uses.ts';
import { FlowUses, ownsIn, type FieldsOf, type Owns } from './uses.ts';

/** Returns one finding for each variable at each step. */
export function checkVariables(
  flow: Flow,
  process: ProcessDefinition,
  fieldsOf: FieldsOf,
  undoersOf: UndoersOf,
): readonly Finding[] {
  // A step is missing if its decision is in a file with an error, which refuses the package anyway.
  if ([...process.flows.values()].some(({ targetId }) => !process.nodes.has(targetId))) return [];
  const found = hasBehaviour(process, 'flows-as-programs')
    ? refusalsOf(flow, usesInProgram(flow, process, fieldsOf))
    : adviceOf(flow, new FlowUses(flow, process, fieldsOf, isItemOrCollected), undoersOf);
  const byPlace = new Map<string, Finding>();
  for (const { id, name, ...finding } of found) {
    const key = `${finding.code} ${id} ${name}`;
    const place = process.nodes.get(id)?.place ?? process.place;
    if (byPlace.get(key)?.severity !== 'error') byPlace.set(key, { ...finding, place });
  }
  return [...byPlace.values()];
}

function usesInProgram(flow: Flow, process: ProcessDefinition, fieldsOf: FieldsOf): FlowUses {
  const owns = ownsIn(runScopesOf(process));
  const named = new FlowUses(flow, process, fieldsOf, owns);
  const unnamed = unnamedUsesOf(named);
  return unnamed.size === 0 ? named : new FlowUses(flow, process, fieldsOf, owns, unnamed);
}

/** Before edition 5, a run has only these variables. */
const isItemOrCollected: Owns = (loop, name) =>
  loop.verb === 'for-each' &&
  (loop.item.text === name || loop.collect.some(({ value }) => value.text === name));
