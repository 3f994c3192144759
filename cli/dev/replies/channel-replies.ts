/** Finds the replies that the sender of a channel's message may get. */
import { channelsInto, holdsSenders } from '../../../definitions/checks/held-senders.ts';
import { calledIdsOf, familyOf } from '../../../definitions/checks/lint/called-processes.ts';
import { repliesOf } from '../../../definitions/model/channel-uses.ts';
import {
  startPointsOf,
  type ProcessDefinition,
  type ReplyDefinition,
} from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { ProcessRun } from './process-run.ts';
import { RequestWalk } from './request-walk.ts';

/** A wait is followed in at most this many chains of calls. */
const MAX_RUNS = 100;

/** Returns null if a process of another package may reply. */
export function repliesOnChannel(model: PackageModel, channel: string): readonly ReplyDefinition[] | null {
  if (!holdsSenders(model, channel)) return [];
  const replies = new Set<ReplyDefinition>();
  for (const process of model.processes.values()) {
    // If a request cannot be followed, any reply of its instance may answer it.
    const found = followedReplies(model, process, channel) ?? familyOf(model, process)?.flatMap(repliesOf);
    if (found === undefined) return null;
    for (const reply of found) replies.add(reply);
  }
  return [...model.processes.values()].flatMap(repliesOf).filter((reply) => replies.has(reply));
}

function followedReplies(
  model: PackageModel,
  process: ProcessDefinition,
  channel: string,
): readonly ReplyDefinition[] | null {
  const startIds = new Set(startPointsOf(process).map(({ nodeId }) => nodeId));
  const replies: ReplyDefinition[] = [];
  for (const node of process.nodes.values()) {
    if (!channelsInto(node).includes(channel)) continue;
    const runs = startIds.has(node.id) ? [new ProcessRun(process, null)] : runsOf(model, process, []);
    if (runs === null) return null;
    for (const run of runs) {
      const walk = new RequestWalk(model, { run, node });
      if (walk.isLost) return null;
      replies.push(...walk.replies);
    }
  }
  return replies;
}

/** Returns the process by itself, and inside each chain of calls that leads to it. Returns null if they have no end, or are too many. */
function runsOf(
  model: PackageModel,
  process: ProcessDefinition,
  inner: readonly ProcessDefinition[],
): readonly ProcessRun[] | null {
  if (inner.includes(process)) return null;
  const runs = [new ProcessRun(process, null)];
  for (const caller of model.processes.values()) {
    for (const node of caller.nodes.values()) {
      if (node.kind !== 'callActivity') continue;
      if (node.called.kind !== 'expression' && !calledIdsOf(node).includes(process.id)) continue;
      const outer = runsOf(model, caller, [...inner, process]);
      if (outer === null || runs.length + outer.length > MAX_RUNS) return null;
      runs.push(...outer.map((run) => run.called(node, process)));
    }
  }
  return runs;
}
