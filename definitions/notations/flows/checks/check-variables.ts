/** Checks how a compiled flow uses its variables: edition 5 refuses what is ambiguous, and earlier editions get advice. */
import type { Finding } from '../../../../base/engine-error.ts';
import { hasBehaviour } from '../../../edition.ts';
import type { ProcessDefinition } from '../../../model/model.ts';
import { runScopesOf } from '../../../model/variables/run-scopes.ts';
import type { Flow } from '../flow.ts';
import { adviceOf, adviceOfSent, type UndoersOf } from './advice.ts';
import { refusalsOf } from './refusals.ts';
import { sentUsesOf, unnamedUsesOf } from './unnamed-uses.ts';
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
  const isProgram = hasBehaviour(process, 'flows-as-programs');
  const owns = isProgram ? ownsIn(runScopesOf(process)) : isItemOrCollected;
  const named = new FlowUses(flow, process, fieldsOf, owns);
  const unnamed = isProgram ? unnamedUsesOf(named) : sentUsesOf(named);
  const all = unnamed.size === 0 ? named : new FlowUses(flow, process, fieldsOf, owns, unnamed);
  const found = isProgram
    ? refusalsOf(flow, all)
    : [...adviceOf(flow, named, undoersOf), ...(all === named ? [] : adviceOfSent(flow, all, undoersOf))];
  const byPlace = new Map<string, Finding>();
  for (const { id, name, ...finding } of found) {
    const key = `${finding.code} ${id} ${name}`;
    const place = process.nodes.get(id)?.place ?? process.place;
    if (byPlace.get(key)?.severity !== 'error') byPlace.set(key, { ...finding, place });
  }
  return [...byPlace.values()];
}

/** Before edition 5, a run has only these variables. */
export const isItemOrCollected: Owns = (loop, name) =>
  loop.verb === 'for-each' &&
  (loop.item.text === name || loop.collect.some(({ value }) => value.text === name));
