/** The long run of the simulation: `npx tsx test/system/fuzz/run-simulation.ts --inputs 5000 --seed 1`. See README.md beside this file. */
import { readFileSync } from 'node:fs';
import { readArguments, type Arguments } from './fuzz-arguments.ts';
import { coreStage } from './simulation/core-world.ts';
import { Simulation, storyText } from './simulation/simulate.ts';

async function simulate(simulation: Simulation, options: Arguments): Promise<number> {
  const { seed, from, count, minutes, isMinimised, hasReplicas } = options;
  const failureCounts = new Map<string, number>();
  for (let index = from; index < from + count && process.uptime() < minutes * 60; index += 1) {
    const finding = await simulation.run(seed, index);
    if (finding === null) continue;
    const signature = `${finding.failure.signature} (${finding.plan.notation})`;
    failureCounts.set(signature, (failureCounts.get(signature) ?? 0) + 1);
    if (failureCounts.get(signature) > 1) continue;
    console.log(`\nFAILED plan ${index} of seed ${seed}, ${signature}: ${finding.failure.message}`);
    // Shrinking on replicas takes minutes, so there it is done only on request.
    console.log(storyText(isMinimised || !hasReplicas ? await simulation.shrink(finding) : finding));
  }
  const { user, system } = process.cpuUsage();
  const cpuSeconds = Math.round((user + system) / 1e6);
  console.log('\n', { ...simulation.counts, cpuSeconds }, simulation.sights, failureCounts);
  return failureCounts.size;
}

async function replay(simulation: Simulation, file: string): Promise<number> {
  const finding = await simulation.replay(JSON.parse(readFileSync(file, 'utf8')));
  console.log(finding === null ? 'every rule holds' : storyText(finding));
  return finding === null ? 0 : 1;
}

async function startStage({ hasTwins, hasReplicas, seed }: Arguments) {
  if (hasTwins) return (await import('./simulation/twins/twin-stage.ts')).TwinStage.start(seed);
  return hasReplicas ? (await import('./simulation/replica-stage.ts')).ReplicaStage.start(seed) : coreStage;
}

const options = readArguments({ inputs: 5_000 });
const stage = await startStage(options);
try {
  const simulation = new Simulation(stage);
  const failureCount = await (options.file === null
    ? simulate(simulation, options)
    : replay(simulation, options.file));
  const breaches = (await stage.exportBreaches?.()) ?? [];
  for (const breach of breaches) console.log(`FAILED the export: ${breach}`);
  process.exitCode = failureCount + breaches.length === 0 ? 0 : 1;
} finally {
  await stage.stop?.();
}
