/** Answers questions about a package's steps that reach beyond their own process: who calls it, who catches, and what a step sends. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { finishOf, undoableCallsOf } from '../../model/calls/undoable-calls.ts';
import { destinationOf, sendsOf } from '../../model/channel-uses.ts';
import { isActivity, type CallActivity, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { effectOf, type ChannelEffect } from '../../notations/channels/channel-effect.ts';
import { calledIdsOf } from '../lint/called-processes.ts';
import { boundariesOf, scopeHandlersOf, type Located } from './located.ts';
import { undoersOf } from './undo-paths.ts';

/** A call or a send. */
export interface Request extends Located {
  /** Null if the channel is computed. */
  readonly channel: string | null;
  readonly isCall: boolean;
  readonly effect: ChannelEffect;
}

export class PackageSteps {
  readonly model: PackageModel;
  readonly #callers = new Map<ProcessDefinition, Located<CallActivity>[]>();
  readonly #undoable = new Map<ProcessDefinition, ReadonlyMap<string, unknown>>();
  readonly #isUndoneByCallers = new Map<ProcessDefinition, boolean>();

  constructor(model: PackageModel) {
    this.model = model;
    for (const process of model.processes.values())
      for (const node of process.nodes.values())
        if (node.kind === 'callActivity')
          for (const called of this.calledBy(node))
            getOrAdd(this.#callers, called, () => []).push({ process, node });
  }

  /** Lists the processes of this package that the activity names. */
  calledBy(call: CallActivity): readonly ProcessDefinition[] {
    return calledIdsOf(call).flatMap((id) => this.model.processes.get(id) ?? []);
  }

  callersOf(process: ProcessDefinition): readonly Located<CallActivity>[] {
    return this.#callers.get(process) ?? [];
  }

  /** Returns the node's call or send, unless it has none or its channel is harmless. */
  requestAt({ process, node }: Located): Request | null {
    const called = calledChannelOf(node);
    for (const channel of called === null ? sendsOf(node).map(destinationOf) : [called]) {
      const effect = effectOf(this.model.channels.get(channel ?? ''));
      if (effect !== 'harmless') return { process, node, channel, isCall: called !== null, effect };
    }
    return null;
  }

  /** The last call of a flow with `inputs` has the undo steps of its callers, if all of them have some. */
  isUndoable({ process, node }: Located): boolean {
    if (getOrAdd(this.#undoable, process, () => undoableCallsOf(process)).has(node.id)) return true;
    if (process.inputs === undefined || !isActivity(node) || finishOf(process, node) === null) return false;
    const known = this.#isUndoneByCallers.get(process);
    if (known !== undefined) return known;
    // A recursive call adds no caller without undo steps.
    this.#isUndoneByCallers.set(process, true);
    const callers = this.callersOf(process);
    const isUndone = callers.length > 0 && callers.every((caller) => this.isUndoable(caller));
    this.#isUndoneByCallers.set(process, isUndone);
    return isUndone;
  }

  /**
   * Visits the node, and then the sub-processes and call activities around it. Undo steps run inside the events that start them.
   * Where `visit` returns false, the walk goes no further out.
   */
  walkOutwards(from: Located, visit: (each: Located) => boolean): void {
    const pending = [from];
    const seen = new Set([from.node]);
    for (const each of pending) {
      if (!visit(each)) continue;
      const { process, node } = each;
      const parent = process.nodes.get(node.parentId);
      const around = parent === undefined ? this.callersOf(process) : [{ process, node: parent }];
      for (const next of undoersOf(each) ?? around) {
        if (!seen.has(next.node)) pending.push(next);
        seen.add(next.node);
      }
    }
  }

  /** Lists the events that may catch what the node throws. A null code stands for one that is not known. */
  catchersOf(thrower: Located, kind: 'error' | 'escalation', code: string | null): readonly Catcher[] {
    const found: Catcher[] = [];
    this.walkOutwards(thrower, (each) =>
      [boundariesOf(each), scopeHandlersOf(each)].every((events) => {
        const catchers = events.flatMap((event) => catchersAt(event, kind));
        const named = catchers.filter((one) => one.code !== null && one.code === (code ?? one.code));
        const isTaken = code !== null && named.length > 0;
        const open = isTaken ? [] : catchers.filter((one) => one.code === null);
        found.push(...named, ...open);
        return !isTaken && open.length === 0;
      }),
    );
    return found;
  }
}

/** An event that catches an error or an escalation. With a null code, it catches all. */
export interface Catcher extends Located {
  readonly code: string | null;
}

function catchersAt({ process, node }: Located, kind: 'error' | 'escalation'): readonly Catcher[] {
  return ('triggers' in node ? node.triggers : []).flatMap((trigger) => {
    if (trigger.kind !== kind) return [];
    return { process, node, code: trigger.kind === 'error' ? trigger.errorCode : trigger.escalationCode };
  });
}

/** A registered function is a worker, on the channel `registered:<name>`. */
function calledChannelOf(node: FlowNode): string | null {
  if (!('implementation' in node)) return null;
  const { implementation } = node;
  if (implementation.kind === 'registered') return `registered:${implementation.name}`;
  return implementation.kind === 'channel' ? implementation.channel : null;
}
