import type { FlowNode } from '../../definitions/model/model.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import type { TaskRecord } from '../store/tasks/settle.ts';
import type { Log } from '../telemetry/observe.ts';

const warnedCalls = new WeakSet<FlowNode>();

/** Warns once for each call whose `output` gets a substitute for a result, which usually means a forgotten `return`. */
export function warnOfMissingResult(
  model: PackageModel | undefined,
  {
    instanceId,
    processId,
    elementId,
    channel,
  }: Pick<TaskRecord, 'instanceId' | 'processId' | 'elementId' | 'channel'>,
  substitute: string,
  log: Log,
): void {
  const call = model?.processes.get(processId)?.nodes.get(elementId);
  if (call?.kind !== 'serviceTask' || call.outputVariable === null || warnedCalls.has(call)) return;
  warnedCalls.add(call);
  const warning = `the handler returned nothing, so ${call.outputVariable} gets ${substitute}; return a result, or remove the call's output`;
  log.warn('call.no-result', { instanceId, processId, elementId, channel, warning });
}
