/** Counts the instances, jobs and incidents that this replica has committed, and logs each incident. */
import { getOrAdd } from '../../base/get-or-add.ts';
import type { ProcessName, WorkEvent } from '../ports/work-event.ts';
import type { Log, Meter } from './observe.ts';

type Labels = Readonly<Record<string, string>>;

/** This many processes, and as many channels of jobs, get series of their own. With a histogram each has up to 20 series. */
export const MAX_NAMED = 500;

/** The label of everything beyond the limit. No tenant, module or process can have this name. */
export const OTHER = '(other)';

/** The labels of one process or channel. They are frozen, so that the meter finds their series by identity. */
class Subject {
  readonly labels: Labels;
  readonly #byOutcome = new Map<string, Labels>();

  constructor(labels: Labels) {
    this.labels = Object.freeze(labels);
  }

  withOutcome(outcome: string): Labels {
    return getOrAdd(this.#byOutcome, outcome, () =>
      Object.freeze({ outcome: outcome.toLowerCase(), ...this.labels }),
    );
  }
}

function subjectIn(subjects: Map<string, Subject>, key: string, labelsOf: () => Labels): Subject {
  if (subjects.has(key) || subjects.size < MAX_NAMED)
    return getOrAdd(subjects, key, () => new Subject(labelsOf()));
  const others = (): Labels => Object.fromEntries(Object.keys(labelsOf()).map((name) => [name, OTHER]));
  return getOrAdd(subjects, OTHER, () => new Subject(others()));
}

export class WorkMetrics {
  readonly #meter: Meter;
  readonly #log: Log;
  readonly #processes = new Map<string, Subject>();
  readonly #channels = new Map<string, Subject>();

  constructor(meter: Meter, log: Log) {
    this.#meter = meter;
    this.#log = log;
  }

  readonly observe = (event: WorkEvent): void => {
    const meter = this.#meter;
    switch (event.kind) {
      case 'incidentRaised': {
        const { id: incidentId, ...fields } = event.incident;
        meter.add('sutra_incidents_raised_total', 1, { kind: fields.kind });
        this.#log.warn('incident.raised', { incidentId, ...fields });
        return;
      }
      case 'instanceStarted':
        meter.add('sutra_instances_started_total', 1, this.#process(event.process).labels);
        return;
      case 'instanceEnded': {
        const process = this.#process(event.process);
        meter.add('sutra_instances_ended_total', 1, process.withOutcome(event.outcome));
        meter.record('sutra_instance_duration_seconds', event.seconds, process.labels);
        return;
      }
      case 'jobAdded':
        meter.add('sutra_jobs_started_total', 1, this.#channel(event.channel).labels);
        return;
      case 'jobEnded': {
        const channel = this.#channel(event.channel);
        meter.add('sutra_jobs_ended_total', 1, channel.withOutcome(event.outcome));
        if (event.seconds !== null) meter.record('sutra_job_duration_seconds', event.seconds, channel.labels);
      }
    }
  };

  #process({ tenant, module, processId }: ProcessName): Subject {
    return subjectIn(this.#processes, `${tenant} ${module} ${processId}`, () => ({
      tenant,
      module,
      process: processId,
    }));
  }

  #channel(channel: string): Subject {
    return subjectIn(this.#channels, channel, () => ({ channel }));
  }
}
