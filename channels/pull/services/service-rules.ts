/** Connects the gates of services to the task service, so that they learn how attempts end and can refuse locks by id. */
import { within } from '../../../base/within.ts';
import { MAX_RECORDING_WAIT_MS, type Circuits } from '../../../engine/gates/circuits.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { readTasks } from '../../../engine/store/tasks/settle.ts';
import type { TaskDispatcher } from '../dispatch/dispatcher.ts';
import { gateOf } from '../dispatch/queue.ts';

export interface EndedAttempt {
  readonly taskId: string;
  readonly channel: string;
  /** The id is absent if the report was a repetition, and so ended no attempt. */
  readonly deploymentId?: string | undefined;
}

/** `neutral`: the attempt says nothing about the service, as when the task's own input was wrong. */
export type AttemptResult = 'success' | 'failure' | 'neutral';

export class ServiceRules {
  readonly #database: Database;
  readonly #dispatcher: TaskDispatcher;
  readonly #circuits: Circuits;

  constructor(database: Database, dispatcher: TaskDispatcher, circuits: Circuits) {
    this.#database = database;
    this.#dispatcher = dispatcher;
    this.#circuits = circuits;
  }

  get isInUse(): boolean {
    return this.#dispatcher.services.isInUse;
  }

  /** Notes a completion or a BPMN error once it is committed. The worker does not wait for that. */
  answered<Ended extends EndedAttempt>(ending: Promise<Ended>): Promise<Ended> {
    if (!this.isInUse) return ending;
    return ending.then((ended) => {
      void this.ended(ended, 'success');
      return ended;
    });
  }

  answeredEach<Ended extends EndedAttempt>(
    ending: Promise<readonly PromiseSettledResult<Ended>[]>,
  ): Promise<readonly PromiseSettledResult<Ended>[]> {
    if (!this.isInUse) return ending;
    return ending.then((outcomes) => {
      for (const outcome of outcomes)
        if (outcome.status === 'fulfilled') void this.ended(outcome.value, 'success');
      return outcomes;
    });
  }

  /**
   * Records the result, and offers the free slot to waiting fetches. Never rejects. A failure is awaited, so that its
   * worker's next fetch meets the circuit that it has opened.
   */
  async ended({ taskId, channel, deploymentId }: EndedAttempt, result: AttemptResult): Promise<void> {
    const dispatcher = this.#dispatcher;
    const queue = deploymentId === undefined ? undefined : dispatcher.queueOf({ channel, deploymentId });
    const gate = gateOf(queue);
    if (gate === undefined) return;
    const offer = (): void => dispatcher.services.ended(queue, 'here');
    if (!gate.hasCircuit || result === 'neutral') return offer();
    const recorded = this.#circuits.record(gate, taskId, result === 'failure').then(offer);
    if (result === 'success') return recorded;
    await within(MAX_RECORDING_WAIT_MS, recorded, null);
  }

  /** Returns the name of the service whose gate the task must pass, or null if there is none. */
  async gatedBy(taskId: string): Promise<string | null> {
    const { services } = this.#dispatcher;
    if (!services.list.isCurrent()) await services.list.catchUp();
    const [pair] = services.isInUse ? await readTasks(this.#database, [taskId]) : [];
    return pair === undefined ? null : (gateOf(this.#dispatcher.queueOf(pair))?.name ?? null);
  }
}
