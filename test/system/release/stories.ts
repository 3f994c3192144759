import { answerStories } from './answer-stories.ts';
import { calledFlowStories } from './called-flow-stories.ts';
import { camundaStories } from './camunda-stories.ts';
import { doubtStories } from './doubt-stories.ts';
import { eventStories } from './event-stories.ts';
import { flowStories } from './flow-stories.ts';
import { interruptionStories } from './interruption-stories.ts';
import { jobStories } from './job-stories.ts';
import { keyStories } from './key-stories.ts';
import { lateResultStories } from './late-result-stories.ts';
import { modelStories } from './model-stories.ts';
import { olderFlowStories } from './older-flow-stories.ts';
import { operatorStories } from './operator-stories.ts';
import { secretStories } from './secret-stories.ts';
import { serviceStories } from './service-stories.ts';
import { stableKeyStories } from './stable-key-stories.ts';
import { startStories } from './start-stories.ts';
import { SOON, type Story } from './story.ts';
import { taskStories } from './task-stories.ts';
import { tenantStories } from './tenant-stories.ts';
import { waitingStories } from './waiting-stories.ts';

export const isTimed = ({ steps = '', movesByItself }: Story): boolean =>
  movesByItself ?? steps.includes(SOON);

/** Those with a running clock come last, so that it does not run out while the fixture is written. */
export const stories = [
  ...camundaStories,
  ...modelStories,
  ...eventStories,
  ...taskStories,
  ...serviceStories,
  ...secretStories,
  ...jobStories,
  ...operatorStories,
  ...interruptionStories,
  ...flowStories,
  ...stableKeyStories,
  ...calledFlowStories,
  ...answerStories,
  ...tenantStories,
  ...lateResultStories,
  ...waitingStories,
  ...olderFlowStories,
  ...doubtStories,
  ...keyStories,
  ...startStories,
].sort((one, other) => Number(isTimed(one)) - Number(isTimed(other)));
