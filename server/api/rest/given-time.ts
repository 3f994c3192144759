/** The query parameters by which a schedule or a timer start is run for a given time. */
import { EngineError } from '../../../base/engine-error.ts';
import type { GivenTime } from '../../../engine/deployments/timers/given-times.ts';
import type { Services } from '../services.ts';
import * as q from './query-parameters.ts';

export const GIVEN_TIME = {
  at: q.instant('The past time to run for. Each time runs once.'),
  acknowledgeDuplicateRisk: q.flag('Runs for `at` even if the engine cannot know whether that time has run.'),
};

export const GIVEN_TIME_CODES = ['SUTRA.SCHEDULE.TIME_INVALID', 'SUTRA.SCHEDULE.TIME_IN_DOUBT'];

/** @throws EngineError SUTRA.HTTP.QUERY_INVALID */
export function givenTimeOf(
  {
    at,
    acknowledgeDuplicateRisk,
  }: { readonly at: Date | null; readonly acknowledgeDuplicateRisk: boolean | null },
  { heldSince }: Pick<Services, 'heldSince'>,
): GivenTime {
  if (at === null)
    throw new EngineError('SUTRA.HTTP.QUERY_INVALID', 'query parameter "at" is missing', {
      attributes: { parameter: 'at' },
    });
  return {
    atMs: at.getTime(),
    acceptsDuplicate: acknowledgeDuplicateRisk === true,
    isHeld: heldSince !== undefined,
  };
}
