/** Finds the `q:source` by which a start takes its message. */
import type { SourceDefinition } from '../../../definitions/model/messaging.ts';
import { messageTriggersOf, type ProcessDefinition } from '../../../definitions/model/model.ts';
import type { StartTarget } from '../../turns/turn.ts';

export function sourceOfStart(
  process: ProcessDefinition | null,
  { startEventId, trigger = 0 }: StartTarget['stimulus'],
): SourceDefinition | undefined {
  const node = startEventId === null ? undefined : process?.nodes.get(startEventId);
  return node && messageTriggersOf(node).find((each) => each.trigger === trigger)?.source;
}
