/** `sutra-engine/testing`: the real engine with a program's real handlers, on a virtual clock. */
export { createTestEngine } from './create-test-engine.ts';
export type {
  ExploreOptions,
  HeldTask,
  RaceControls,
  SentMessage,
  TaskFailure,
  TestEngine,
  TestEngineOptions,
} from './test-engine.ts';
