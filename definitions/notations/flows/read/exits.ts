/** Checks that each `break` and `next` has a loop that it can leave. */
import type { YamlFile } from '../../yaml/reader.ts';
import { exitSitesOf, hasRunsAtOnce } from '../exits.ts';
import type { Flow } from '../flow.ts';

export function refuseStrayExits(flow: Flow, file: YamlFile): void {
  for (const [{ verb, place }, { loop }] of exitSitesOf(flow)) {
    if (verb !== 'end' && loop === null) {
      const message = `${verb} must stand in a for-each or a repeat, and undo steps cannot leave the loop around them; to end the flow, write end`;
      file.error('SUTRA.FLOWS.LOOP_MISSING', message, place());
    } else if (verb === 'break' && loop?.verb === 'for-each' && hasRunsAtOnce(loop)) {
      const message =
        'break cannot leave a for-each whose runs go on at once; give the loop one-by-one: true or an until, or end only this run with next';
      file.error('SUTRA.FLOWS.LOOP_MISSING', message, place());
    }
  }
}
