/** Checks how a compiled flow uses its variables: edition 5 refuses what is ambiguous, and earlier editions get advice. */
import type { Finding } from '../../../../base/engine-error.ts';
import { hasBehaviour } from '../../../edition.ts';
import type { ProcessDefinition } from '../../../model/model.ts';
import type { Flow } from '../flow.ts';
import { adviceOf } from './advice.ts';
import { refusalsOf } from './refusals.ts';
import { FlowUses, type FieldsOf } from './uses.ts';

/** Returns one finding for each variable at each step. */
export function checkVariables(
  flow: Flow,
  process: ProcessDefinition,
  fieldsOf: FieldsOf,
): readonly Finding[] {
  const uses = new FlowUses(flow, process, fieldsOf);
  const found = hasBehaviour(process, 'flows-as-programs') ? refusalsOf(flow, uses) : adviceOf(flow, uses);
  const byPlace = new Map<string, Finding>();
  for (const { id, name, ...finding } of found) {
    const key = `${finding.code} ${id} ${name}`;
    const place = process.nodes.get(id)?.place ?? process.place;
    if (byPlace.get(key)?.severity !== 'error') byPlace.set(key, { ...finding, place });
  }
  return [...byPlace.values()];
}
