/** Checks that each `break` and `next` has a loop that it can leave, and each `rethrow` an error. */
import type { YamlFile } from '../../yaml/reader.ts';
import { exitSitesOf, hasRunsAtOnce, rethrowsOf } from '../exits.ts';
import type { Flow } from '../flow.ts';

export function refuseStrayExits(flow: Flow, file: YamlFile): void {
  for (const [{ place }, handler] of rethrowsOf(flow)) {
    const message =
      'rethrow must stand in the steps of an on-error, and not in undo steps; to throw a new error, write fail';
    if (handler === null) file.error('SUTRA.FLOWS.VALUE_INVALID', message, place());
  }
  for (const [{ verb, place }, { loop }] of exitSitesOf(flow)) {
    if (verb !== 'end' && loop === null) {
      const message = `${verb} must stand in a for-each or a repeat, and neither undo steps nor the continuing handlers of a block with on-message can leave the loop around them; to end the flow, write end`;
      file.error('SUTRA.FLOWS.LOOP_MISSING', message, place());
    } else if (verb === 'break' && loop?.verb === 'for-each' && hasRunsAtOnce(loop)) {
      const message =
        'break cannot leave a for-each whose runs go on at once; give the loop one-by-one: true or an until, or end only this run with next';
      file.error('SUTRA.FLOWS.LOOP_MISSING', message, place());
    }
  }
}
