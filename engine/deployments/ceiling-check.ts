/**
 * Applies this replica's ceilings to deployments that were checked against higher ones.
 *
 * A new deployment over a ceiling is refused. One that is stored cannot be, so the ceiling replaces the channel's value,
 * and the log names each such channel. New tasks get the ceiling in `engine/commit/write/outbox-row.ts`.
 */
import { formatDuration } from '../../base/iso8601.ts';
import { describeExcess } from '../../base/operate/ceiling-excess.ts';
import type { Settings } from '../../config/settings.ts';
import type { ChannelDefinition } from '../../definitions/model/package-model.ts';
import { packageExcesses } from '../../definitions/package/over-ceilings.ts';
import type { TaskCeilings } from '../../definitions/package/package.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { lowerPolicies } from '../store/tasks/lower-policies.ts';
import type { Log } from '../telemetry/observe.ts';
import type { LiveDeployment } from './routing.ts';

type Ceilings = Pick<Settings, 'externalTask' | 'codec' | 'buffer' | 'instance'>;

/** Returns the ceilings against which a new package is checked. They follow a reload of the settings. */
export function packageCeilings({ externalTask, buffer, instance }: Ceilings): TaskCeilings {
  return {
    maxRetentionMs: instance.maxRetentionMs ?? undefined,
    get maxLockDurationMs() {
      return externalTask.maxLockDurationMs;
    },
    get maxRetries() {
      return externalTask.maxRetries;
    },
    get maxRetryTimeoutMs() {
      return externalTask.maxRetryTimeoutMs;
    },
    get maxBufferMs() {
      return buffer.maxDurationMs;
    },
  };
}

interface Excess {
  /** This is the key as written in `channels.yaml`. */
  readonly key: string;
  readonly value: string;
  readonly setting: string;
  readonly ceiling: string;
}

export class CeilingCheck {
  readonly #database: StatementRunner;
  readonly #settings: Ceilings;
  readonly #log: Log;
  #checkedIds: ReadonlySet<string> = new Set();
  #live: readonly LiveDeployment[] = [];

  constructor(database: StatementRunner, settings: Ceilings, log: Log) {
    this.#database = database;
    this.#settings = settings;
    this.#log = log;
  }

  /** Call this after the ceilings have changed. If the check fails, the next change of the deployments repeats it for all of them. */
  checkAgain(): void {
    this.#checkedIds = new Set();
    this.check(this.#live).catch((error: unknown) => this.#log.error('ceilings.not-lowered', { error }));
  }

  /** Takes all live deployments, and checks those that were not live the last time. */
  async check(live: readonly LiveDeployment[]): Promise<void> {
    this.#live = live;
    const withTasks = new Set<string>();
    for (const { id: deploymentId, model, state } of live.filter(({ id }) => !this.#checkedIds.has(id))) {
      // A draining version is not compiled for this. Its delays are logged when its tasks fail.
      for (const excess of state === 'active' ? packageExcesses(model, this.#settings.externalTask) : [])
        this.#log.warn('ceiling.exceeded', {
          deploymentId,
          ...model.identity,
          setting: excess.setting,
          message: `${describeExcess(excess)}; the ceiling applies instead`,
        });
      const { maxRetentionMs } = this.#settings.instance;
      for (const [processId, retentionMs] of model.retention ?? []) {
        if (maxRetentionMs === null || retentionMs <= maxRetentionMs) continue;
        const message = `the retention of ${processId} is ${formatDuration(retentionMs)}, over sutra.instance.max-retention; ${formatDuration(maxRetentionMs)} applies instead`;
        this.#log.warn('retention-over-ceiling', { deploymentId, ...model.identity, processId, message });
      }
      for (const channel of model.channels.values()) {
        for (const excess of excessesOf(channel, this.#settings)) {
          const message = `${excess.key} of channel ${channel.name} is ${excess.value}, over ${excess.setting}; ${excess.ceiling} applies instead`;
          this.#log.warn('channel-over-ceiling', {
            deploymentId,
            ...model.identity,
            channel: channel.name,
            ...excess,
            message,
          });
          if (channel.task !== null) withTasks.add(deploymentId);
        }
      }
    }
    if (withTasks.size > 0) {
      const taskCount = await lowerPolicies(this.#database, [...withTasks], this.#settings.externalTask);
      if (taskCount > 0)
        this.#log.warn('tasks-lowered-to-ceiling', { deploymentIds: [...withTasks], taskCount });
    }
    this.#checkedIds = new Set(live.map(({ id }) => id));
  }
}

function excessesOf(
  { task, payloadCapBytes, bufferMs }: ChannelDefinition,
  { externalTask, codec, buffer }: Ceilings,
): Excess[] {
  const rows = [
    [
      'lock-duration',
      task?.lockDurationMs,
      'sutra.external-task.max-lock-duration',
      externalTask.maxLockDurationMs,
      formatDuration,
    ],
    [
      'retry-timeout',
      task?.retryTimeoutMs,
      'sutra.external-task.max-retry-timeout',
      externalTask.maxRetryTimeoutMs,
      formatDuration,
    ],
    ['retries', task?.retries, 'sutra.external-task.max-retries', externalTask.maxRetries, String],
    ['payload-cap-bytes', payloadCapBytes, 'sutra.codec.max-payload-bytes', codec.maxPayloadBytes, String],
    ['buffer', bufferMs, 'sutra.buffer.max-duration', buffer.maxDurationMs, formatDuration],
  ] as const;
  return rows.flatMap(([key, value, setting, ceiling, print]) =>
    typeof value === 'number' && value > ceiling
      ? [{ key, value: print(value), setting, ceiling: print(ceiling) }]
      : [],
  );
}
