/** Warns of the pending tasks and requests that the new model would build in another way. They were stored, and stay as they are. */
import type { ChannelDefinition } from '../../../definitions/model/package-model.ts';
import { requestOf } from '../calls/guarded-calls.ts';
import { channelsAt } from '../semantics/send.ts';
import type { WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import type { MigrationWarning } from './reasons.ts';

/** An old form refuses no migration, because only a migrated instance can compute the new one. @throws NeedsRequests */
export function outdatedRequests(before: Step, after: Step): readonly MigrationWarning[] {
  const warnings = new Map<string, MigrationWarning>();
  for (const wait of after.waits.values()) {
    const old = before.waits.get(wait.id);
    if (wait.kind !== 'call' || old?.kind !== 'call' || wait.kept !== undefined) continue;
    const { elementId, requestChannel, idempotencyKey } = wait;
    const processId = after.scopeOf(wait).graph.process.id;
    const place = JSON.stringify([processId, elementId]);
    if (warnings.has(place) || formOf(before, old) === formOf(after, wait)) continue;
    if (requestOf(before, idempotencyKey) === null) continue;
    const [noun, command] = channelOf(after, wait) === undefined ? ['task', 'task'] : ['request', 'delivery'];
    const message = `the pending ${noun} of ${elementId} on channel ${requestChannel} keeps its old form, which the new version has changed; if it fails, sutra ${command} retry --new-input computes it again`;
    warnings.set(place, { processId, elementId, message });
  }
  return [...warnings.values()];
}

function channelOf(step: Step, wait: WaitOf<'call'>): ChannelDefinition | undefined {
  return channelsAt(step, step.scopeOf(wait))?.outgoingOf?.(wait.requestChannel);
}

/** Returns a text of everything that shapes the stored request. It is empty for other engines' jobs, which no command renews. */
function formOf(step: Step, wait: WaitOf<'call'>): string {
  const node = step.scopeOf(wait).graph.node(wait.elementId);
  if (node.kind !== 'serviceTask' || node.job !== undefined) return '';
  const ofStep = [node.params, node.hasNoInput, node.headers, node.contentType];
  return JSON.stringify([ofStep, requestSettingsOf(channelOf(step, wait))], asWritten);
}

/** Lists the settings of a channel that shape a stored request. */
export function requestSettingsOf(channel: ChannelDefinition | undefined): readonly unknown[] {
  const { connector, codec, charset, csv, cloudEvent, computedTarget, variables } = channel ?? {};
  // A request follows a `bind` that has environment variables. Any other `bind` is part of a connector's stored URL.
  const request = connector && {
    ...connector,
    base: variables ? '' : connector.base,
    result: null,
    statuses: null,
  };
  // Only these codecs decide how a body is written.
  const format = codec === 'csv' || codec === 'xml' || codec === 'form' ? [codec, csv] : null;
  return [request, format, charset, cloudEvent, computedTarget];
}

export function asWritten(key: string, value: unknown): unknown {
  if (key === 'place') return undefined;
  if (value instanceof Map) return [...value];
  const isExpression = typeof value === 'object' && value !== null && 'evaluate' in value && 'text' in value;
  return isExpression ? { text: value.text } : value;
}
