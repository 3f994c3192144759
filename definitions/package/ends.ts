/**
 * Decides which end events say how an instance went. Its `ends` lists those that it has reached.
 *
 * - An _outcome_ ends the process or one of its main paths.
 * - An end inside a sub-process, on a path beside the main one, or in a called process counts only if it has a name or throws an
 *   error or an escalation. The others just close their block, and a flow has many that its author never wrote.
 * - `break`, `next` and `rethrow` are no ends.
 */
import { getOrAdd } from '../../base/get-or-add.ts';
import { isEventSubProcess, type EndEvent, type ProcessDefinition } from '../model/model.ts';
import type { PackageModel } from '../model/package-model.ts';
import { sideIdsOf } from '../model/paths.ts';
import { processesCalledBy } from './calls.ts';

export interface End {
  readonly id: string;
  /** The end's name, and the codes that it throws. */
  readonly names: readonly string[];
  readonly isOutcome: boolean;
  /** The end also counts for an instance that has called its process. */
  readonly countsForCallers: boolean;
}

const ends = new WeakMap<ProcessDefinition, ReadonlyMap<string, End>>();

/** Returns the ends that count, by their ids. */
export function endsOf(process: ProcessDefinition): ReadonlyMap<string, End> {
  return getOrAdd(ends, process, () => findEnds(process));
}

/** Names an end of a called process. No id contains a slash. */
export function calledEndId(processId: string, endId: string): string {
  return `${processId}/${endId}`;
}

/** An end as the instances of one process list it. */
export interface ListedEnd extends End {
  readonly listedId: string;
  /** The process that has the end. */
  readonly ownerId: string;
}

/** Returns all ends that an instance of the process can list: its own, and then those of the processes that it may call. */
export function listedEndsOf(model: PackageModel, process: ProcessDefinition): readonly ListedEnd[] {
  const own = [...endsOf(process).values()].map((end) => ({ listedId: end.id, ownerId: process.id, ...end }));
  const called = [...processesCalledBy(model, process)].flatMap((other) =>
    [...endsOf(other).values()]
      .filter((end) => end.countsForCallers)
      .map((end) => ({ listedId: calledEndId(other.id, end.id), ownerId: other.id, ...end })),
  );
  return [...own, ...called];
}

function findEnds(process: ProcessDefinition): ReadonlyMap<string, End> {
  const sideIds = sideIdsOf(process);
  const found = new Map<string, End>();
  for (const node of process.nodes.values()) {
    if (node.kind !== 'endEvent' || isJump(node)) continue;
    const names = namesOf(node);
    const endsInstance = node.results.some((result) => result.kind === 'terminate' && result.isAll === true);
    const isOutcome = endsInstance || endsProcess(process, node) || endsMainPath(process, node, sideIds);
    const countsForCallers = endsInstance || names.length > 0 || node.results.some(isThrown);
    if (isOutcome || countsForCallers)
      found.set(node.id, { id: node.id, names, isOutcome, countsForCallers });
  }
  return found;
}

function isJump({ results }: EndEvent): boolean {
  return results.some(
    (result) =>
      (result.kind === 'terminate' && result.exit !== undefined && result.exit.scope !== 'process') ||
      (result.kind === 'error' && result.catcherId !== undefined),
  );
}

function isThrown({ kind }: EndEvent['results'][number]): boolean {
  return kind === 'error' || kind === 'escalation';
}

function namesOf({ name, results }: EndEvent): readonly string[] {
  const codes = results.map((result) => {
    if (result.kind === 'error') return result.errorCode;
    return result.kind === 'escalation' ? result.escalationCode : null;
  });
  return [name, ...codes].flatMap((text) => (text === null || text.trim() === '' ? [] : text));
}

function endsProcess(process: ProcessDefinition, { parentId, results }: EndEvent): boolean {
  return results.some(
    (result) => result.kind === 'terminate' && (result.exit !== undefined || parentId === process.id),
  );
}

/** An event sub-process that interrupts the process becomes its main path. */
function endsMainPath(process: ProcessDefinition, node: EndEvent, sideIds: ReadonlySet<string>): boolean {
  const parent = process.nodes.get(node.parentId);
  if (parent === undefined) return !sideIds.has(node.id);
  if (!isEventSubProcess(parent) || parent.parentId !== process.id) return false;
  return [...process.nodes.values()].some(
    (start) => start.kind === 'startEvent' && start.parentId === parent.id && start.isInterrupting,
  );
}
