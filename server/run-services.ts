/** Wires runs, their channels and replays. */
import type { PullTransport } from '../channels/pull/pull-transport.ts';
import { TurnBudget } from '../definitions/feel.ts';
import { packageCeilings } from '../engine/deployments/ceiling-check.ts';
import type { Deployer } from '../engine/deployments/deployer.ts';
import type { DeploymentRegistry } from '../engine/deployments/registry.ts';
import type { Intake } from '../engine/intake/intake.ts';
import { Replays } from '../engine/runs/replay.ts';
import { RunChannels } from '../engine/runs/run-channels.ts';
import { Runs } from '../engine/runs/runs.ts';
import type { Services } from './api/services.ts';

interface RunParts {
  readonly registry: DeploymentRegistry;
  readonly deployer: Deployer;
  readonly intake: Intake;
  readonly pull: PullTransport;
}

export function runServices(
  {
    settings,
    database,
    simulation,
  }: Pick<Services, 'settings' | 'database'> & { readonly simulation?: { readonly nowMs: () => number } },
  { registry, deployer, intake, pull }: RunParts,
): Pick<Services, 'runs' | 'runChannels' | 'replays'> {
  const published = (): Promise<void> => deployer.published();
  const ceilings = packageCeilings(settings);
  const channels = new RunChannels({ database, registry, ceilings, published });
  const shared = {
    database,
    channels,
    outboxRowOf: intake.outboxRowOf,
    services: registry.services,
    ceilings,
    released: (counts: ReadonlyMap<string, number>) => pull.dispatcher.parked(counts),
  };
  return {
    runChannels: channels,
    runs: new Runs({
      sink: pull.sink,
      deferred: (channel, delayMs) => pull.dispatcher.deferred(channel, delayMs),
      newBudget: () => new TurnBudget(simulation?.nowMs() ?? Date.now(), settings.feel),
      ...shared,
    }),
    replays: new Replays({ registry, turns: intake.tasks, published, ...shared }),
  };
}
