/**
 * Records how attempts ended, for the circuits of their services. This happens outside the attempt's own commit, so no turn
 * waits for a service's row. An outcome that a crash loses only delays the circuit.
 *
 * - The outcomes of one service are recorded in the order of their arrival, with one statement for each run of equal ones.
 */
import { asError } from '../../base/as-error.ts';
import type { ServiceGate } from '../ports/transport.ts';
import type { Database } from '../store/driver/database.ts';
import { recordOutcomes } from '../store/services/gates.ts';
import type { Log, Meter } from '../telemetry/observe.ts';

/** A failure waits this long at most for its outcome to be recorded. A guess: far longer than a claim has the row. */
export const MAX_RECORDING_WAIT_MS = 250;

interface Run {
  readonly isFailure: boolean;
  readonly taskIds: string[];
  readonly recorded: Promise<void>;
  isSent: boolean;
}

export interface CircuitsOptions {
  readonly database: Database;
  readonly meter: Meter;
  readonly log: Log;
}

export class Circuits {
  readonly #options: CircuitsOptions;
  /** The latest run of equal outcomes for each service id. Each run waits for the one before it. */
  readonly #lastRuns = new Map<string, Run>();

  constructor(options: CircuitsOptions) {
    this.#options = options;
  }

  /** Records an attempt's outcome for the service's circuit. It never rejects. */
  record(gate: ServiceGate, taskId: string, isFailure: boolean): Promise<void> {
    const last = this.#lastRuns.get(gate.id);
    if (last?.isSent === false && last.isFailure === isFailure) {
      last.taskIds.push(taskId);
      return last.recorded;
    }
    const recorded = (last?.recorded ?? Promise.resolve()).then(() => this.#send(gate, run));
    const run: Run = { isFailure, taskIds: [taskId], recorded, isSent: false };
    this.#lastRuns.set(gate.id, run);
    return recorded;
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#lastRuns.values()].map(({ recorded }) => recorded));
  }

  async #send({ id, tenant, module, name: service }: ServiceGate, run: Run): Promise<void> {
    const { database, meter, log } = this.#options;
    run.isSent = true;
    try {
      const circuit = await recordOutcomes(database, id, run.isFailure, run.taskIds);
      if (circuit?.isOpen === true) {
        meter.add('sutra_service_circuit_opened_total', 1);
        log.warn('service.circuit-opened', { tenant, module, service, failures: circuit.failures });
      }
    } catch (error) {
      const message = asError(error).message;
      log.warn('service.outcomes-lost', {
        tenant,
        module,
        service,
        count: run.taskIds.length,
        error: message,
      });
    }
    if (this.#lastRuns.get(id) === run) this.#lastRuns.delete(id);
  }
}
