/** Checks how a compiled flow uses its variables, and refuses what is ambiguous. */
import type { Finding } from '../../../../base/engine-error.ts';
import type { ProcessDefinition } from '../../../model/model.ts';
import type { Flow } from '../flow.ts';
import { refusalsOf } from './refusals.ts';
import { unnamedUsesOf } from './unnamed-uses.ts';
import { FlowUses, type FieldsOf } from './uses.ts';

/** Returns one finding for each variable at each step. */
export function checkVariables(
  flow: Flow,
  process: ProcessDefinition,
  fieldsOf: FieldsOf,
): readonly Finding[] {
  // A step is missing if its decision is in a file with an error, which refuses the package anyway.
  if ([...process.flows.values()].some(({ targetId }) => !process.nodes.has(targetId))) return [];
  const named = new FlowUses(flow, process, fieldsOf);
  const unnamed = unnamedUsesOf(named);
  const all = unnamed.size === 0 ? named : new FlowUses(flow, process, fieldsOf, unnamed);
  const byPlace = new Map<string, Finding>();
  for (const { id, name, ...finding } of refusalsOf(flow, all)) {
    const key = `${finding.code} ${id} ${name}`;
    const place = process.nodes.get(id)?.place ?? process.place;
    if (byPlace.get(key)?.severity !== 'error') byPlace.set(key, { ...finding, place });
  }
  return [...byPlace.values()];
}
