/** Finds the start events at which people can make requests. */
import { EngineError } from '../../../base/engine-error.ts';
import {
  messageTriggersOf,
  type ProcessDefinition,
  type SourceDefinition,
  type StartEvent,
} from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { RequestSettings } from '../../../definitions/model/user-task.ts';

export interface RequestStart extends RequestSettings {
  readonly model: PackageModel;
  readonly process: ProcessDefinition;
  readonly node: StartEvent;
  /** This is null for a start without a trigger. */
  readonly source: SourceDefinition | null;
}

export function requestStartsOf(model: PackageModel): readonly RequestStart[] {
  return [...model.processes.values()].flatMap((process) =>
    [...process.nodes.values()].flatMap((node) => {
      if (node.kind !== 'startEvent' || node.request === undefined) return [];
      return { model, process, node, source: messageTriggersOf(node)[0]?.source ?? null, ...node.request };
    }),
  );
}

/** @throws EngineError SUTRA.PROCESS.NOT_FOUND, SUTRA.PROCESS.AMBIGUOUS */
export function onlyRequestStart([start, other]: readonly RequestStart[]): RequestStart {
  if (start === undefined)
    throw new EngineError(
      'SUTRA.PROCESS.NOT_FOUND',
      'No active process of that id takes requests from this person.',
    );
  if (other === undefined) return start;
  const message = `Several starts of ${start.process.id} take requests; give tenant, module and startEventId.`;
  throw new EngineError('SUTRA.PROCESS.AMBIGUOUS', message);
}
