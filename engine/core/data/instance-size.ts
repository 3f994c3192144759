/**
 * The size of an instance's data: its variables in all scopes, the items and outputs of its loops, the variables kept
 * for compensation, and the outcomes kept while it is failed. Sizes are those of `memorySize`.
 *
 * A turn sees only some parts of an instance. So the snapshot keeps the size of all parts, and each turn adds its change.
 */
import { memorySize } from '../../../definitions/data/values/memory-size.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import { withoutSharedInputs } from '../calls/shared-inputs.ts';
import type { Effect } from '../state/effect.ts';
import type { LoopState, Part, Scope, Snapshot, Token } from '../state/snapshot.ts';
import { sizeOf } from './value-size.ts';

/** From this `sizeOf`, the text of a value is certain to be stored apart, and so is read only once. */
const STORED_ONCE_FROM_SIZE = 4_096;

export function instanceSize(snapshot: Snapshot): number {
  const { interruptedCalls, agenda, undoValues, partsBytes = 0 } = snapshot;
  let size = contentsSize(snapshot) - repeatedSize(repeatedInputs(snapshot.scopes)) + partsBytes;
  for (const list of [interruptedCalls, agenda, undoValues]) if (list !== undefined) size += memorySize(list);
  return size;
}

export interface RepeatedInput {
  readonly scopeId: number;
  readonly name: string;
  readonly value: Value;
}

/** Lists the large variables of called processes that an earlier called process has too. They take no more memory. */
export function repeatedInputs(scopes: readonly Scope[]): readonly RepeatedInput[] {
  const repeated: RepeatedInput[] = [];
  let seen: Set<Value> | undefined;
  for (const { id: scopeId, kind, variables } of scopes) {
    if (kind !== 'called') continue;
    for (const [name, value] of Object.entries(variables)) {
      if (seen?.has(value) === true) repeated.push({ scopeId, name, value });
      else if (sizeOf(value) >= STORED_ONCE_FROM_SIZE) (seen ??= new Set()).add(value);
    }
  }
  return repeated;
}

export function repeatedSize(inputs: readonly RepeatedInput[]): number {
  return inputs.reduce((size, { value }) => size + memorySize(value), 0);
}

/** Returns the total size of all the instance's parts after a turn has changed the loaded ones, or null if no size is tracked. */
export function partsBytesAfter(
  before: Snapshot,
  tokens: readonly Token[],
  parts: readonly Part[],
): number | null {
  if (!tokens.some(isParted)) return null;
  // Release 0.1.0 kept no size. The parts of a loop that it began stay uncounted.
  if (before.partsBytes === undefined && before.tokens.some(isParted)) return null;
  return (before.partsBytes ?? 0) - partsSize(before.parts ?? [], before.tokens) + partsSize(parts, tokens);
}

function isParted({ loop }: Token): boolean {
  return loop?.isParted === true;
}

/** The size of the records and signals that the effects write. Sends are bounded by the turn's cost instead. */
export function storedEffectsSize(effects: readonly Effect[]): number {
  let size = 0;
  for (const effect of effects) {
    if (effect.kind === 'recordWritten') size += memorySize(effect.value);
    else if (effect.kind === 'signalThrown') size += memorySize(effect.payload);
  }
  return size;
}

function partsSize(parts: readonly Part[], tokens: readonly Token[]): number {
  let size = 0;
  for (const part of parts)
    size += contentsSize(withoutSharedInputs(part, { tokens })) + memorySize(part.output);
  return size;
}

function contentsSize({ scopes, tokens, waits, compensations }: Snapshot | Part): number {
  let size = compensations === undefined ? 0 : memorySize(compensations);
  for (const wait of waits) {
    if (wait.kind === 'call' && wait.kept !== undefined) size += memorySize(wait.kept);
    if ('locals' in wait) size += memorySize(wait.locals);
  }
  for (const { variables } of scopes) size += memorySize(variables);
  for (const { loop, compensating, caught, message } of tokens) {
    if (message !== undefined) size += memorySize(message);
    if (caught !== undefined) size += memorySize(caught);
    if (loop !== undefined)
      size += itemsSize(loop) + memorySize(loop.outputs) + memorySize(loop.earlierOutputs);
    if (loop?.sharedInputs !== undefined) size += memorySize(loop.sharedInputs);
    if (compensating !== undefined) size += memorySize(compensating);
  }
  return size;
}

/** Only the items of the runs that have not begun count, whether or not the loop keeps its whole list. */
function itemsSize({ items, nextItem = 0 }: LoopState): number {
  return Array.isArray(items) ? Math.ceil(memorySize(items) * (1 - nextItem / (items.length || 1))) : 0;
}
