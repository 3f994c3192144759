/** What a golden file is made from: a model, and what happens to an instance of it. */
import { type Value } from '../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { Stimulus } from '../../../engine/core/state/stimulus.ts';
import { type InstanceOptions, type StartOptions } from '../../engine/core/instance.ts';
import type { Step } from './steps.ts';

export interface GoldenCase {
  readonly process: ProcessDefinition;
  readonly options?: InstanceOptions;
  readonly start?: StartOptions;
  /** More about the start than its options say. */
  readonly startedBy?: Partial<Extract<Stimulus, { kind: 'start' }>>;
  readonly records?: readonly (readonly [store: string, key: string, value: Value])[];
  readonly steps: readonly Step[];
}
