/** Refuses the steps that would keep an exclusive handler, and with it every message of its block, waiting without a limit. */
import type { YamlFile } from '../../yaml/reader.ts';
import { allIn, exclusiveHandlersOf, stepsOf } from '../flow-parts.ts';
import type { Flow, Step } from '../flow.ts';

export function refuseWaitsInHandlers(flow: Flow, file: YamlFile): void {
  const blocks = [flow, ...stepsOf(flow).filter((step) => step.verb === 'try')];
  const inside = new Set(blocks.flatMap(exclusiveHandlersOf).flatMap(({ steps }) => allIn(steps)));
  for (const step of inside) {
    if (!waitsForOthers(step)) continue;
    const what = step.verb === 'user-task' ? 'a user-task' : 'a wait for a message, a signal or a condition';
    const message = `${what} cannot stand in a handler with continue: true of a block that has on-message, because the block takes no other message or timer until the handler has finished; set a variable here, and wait in the steps of the block`;
    file.error('SUTRA.FLOWS.WAIT_IN_HANDLER', message, step.place());
  }
}

function waitsForOthers(step: Step): boolean {
  if (step.verb === 'wait') return step.trigger.kind !== 'timer';
  if (step.verb === 'wait-first') return step.alternatives.some(({ trigger }) => trigger.kind !== 'timer');
  return step.verb === 'user-task';
}
