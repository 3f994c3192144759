/** Declares the fields that all flow nodes, and all activities, of the model share. */
import type { Place } from '../../../base/engine-error.ts';
import type { ActivityData, LoopDefinition } from '../../model/model.ts';

export interface NodeBase {
  readonly id: string;
  readonly name: string | null;
  readonly place: Place;
  readonly parentId: string;
  readonly incoming: readonly string[];
  readonly outgoing: readonly string[];
  readonly isAudited?: true;
  readonly isUnaudited?: true;
}

export interface ActivityBase extends NodeBase {
  readonly boundaryEventIds: readonly string[];
  readonly defaultFlowId: string | null;
  readonly isForCompensation: boolean;
  readonly loop: LoopDefinition | null;
  readonly data: ActivityData;
}
