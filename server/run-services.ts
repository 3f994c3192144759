/** Wires runs, their channels, schedules and replays. */
import { databaseNowMs } from '../base/database-time.ts';
import type { PullTransport } from '../channels/pull/pull-transport.ts';
import { TurnBudget } from '../definitions/feel.ts';
import { packageCeilings } from '../engine/deployments/ceiling-check.ts';
import type { Deployer } from '../engine/deployments/deployer.ts';
import type { DeploymentRegistry } from '../engine/deployments/registry.ts';
import type { Intake } from '../engine/intake/intake.ts';
import { Replays } from '../engine/runs/replay.ts';
import { RunChannels } from '../engine/runs/run-channels.ts';
import { Runs, type RunsOptions } from '../engine/runs/runs.ts';
import { Schedules } from '../engine/runs/schedules.ts';
import type { Services } from './api/services.ts';

interface RunParts {
  readonly registry: DeploymentRegistry;
  readonly deployer: Deployer;
  readonly intake: Intake;
  readonly pull: PullTransport;
  readonly scheduleLoop: { noticeDue(dueAtMs: number): void };
}

export function runServices(
  {
    settings,
    database,
    simulation,
    log,
  }: Pick<Services, 'settings' | 'database' | 'log'> & {
    readonly simulation?: { readonly nowMs: () => number };
  },
  { registry, deployer, intake, pull, scheduleLoop }: RunParts,
): Pick<Services, 'runs' | 'runChannels' | 'schedules' | 'replays'> {
  const published = (): Promise<void> => deployer.published();
  const ceilings = packageCeilings(settings);
  const isAuthRequired = settings.auth.mode === 'required';
  const channels = new RunChannels({ database, registry, ceilings, isAuthRequired, published, log });
  const shared = {
    database,
    channels,
    outboxRowOf: intake.outboxRowOf,
    services: registry.services,
    ceilings,
    released: (counts: ReadonlyMap<string, number>) => pull.dispatcher.parked(counts),
  };
  const adding: RunsOptions = {
    sink: pull.sink,
    log,
    deferred: (channel, delayMs) => pull.dispatcher.deferred(channel, delayMs),
    newBudget: () => new TurnBudget(simulation?.nowMs() ?? databaseNowMs(), settings.feel),
    ...shared,
  };
  const runs = new Runs(adding);
  return {
    runChannels: channels,
    runs,
    schedules: new Schedules({
      runs,
      rate: intake.rate,
      due: (atMs) => scheduleLoop.noticeDue(atMs),
      ...adding,
    }),
    replays: new Replays({ registry, turns: intake.tasks, published, ...shared }),
  };
}
