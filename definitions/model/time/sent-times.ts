/** Says in which form the times of a process leave the engine. Other engines' dialects keep their own. */
import type { Value } from '../../data/values/value.ts';
import { withOffsets } from '../../feel/temporal/offsets.ts';
import type { Rules } from '../rules.ts';

/** @param rules undefined if the process cannot be read */
export function withSentTimes<Given extends Value>(rules: Rules | undefined, value: Given): Given {
  return rules?.isOfOtherEngine === false ? withOffsets(value) : value;
}
