/**
 * The same load on one channel, and spread over many: each a process with a pull channel of its own. On one channel any
 * worker takes any task; on many, a task waits for the one worker of its channel. A third side, with one channel for each
 * worker, tells what that costs from what the number of channels does.
 */
import type { OwnDatabase } from '../engine-process.ts';
import { ratio, say, spread } from './figures.ts';
import { runLoop, type LoopInterval } from './load-process.ts';
import type { GrowthOptions } from './options.ts';
import { channelPackages, channelsOf, orderChannels } from './packages.ts';
import { checkAllEnded, deploy, holdDatabase, settle, withEngine } from './resources.ts';

const WORKERS = 64;

interface Side {
  readonly channelCount: number;
  readonly database: OwnDatabase;
  readonly runs: LoopInterval[];
}

export async function measureChannels(server: string, options: GrowthOptions): Promise<unknown> {
  const sides = [
    await prepare(server, options, 1, 1),
    await prepare(server, options, WORKERS, 1),
    await prepare(server, options, options.channels, options.packages),
  ] as const;
  for (let round = 0; round < options.rounds; round += 1) {
    for (const side of sides) await measureSide(side, options);
  }
  const [one, oneEach, many] = sides;
  const rates = ({ runs }: Side): number[] => runs.map(({ perSecond }) => perSecond);
  const throughputRatio = ratio(rates(many), rates(one));
  const toOneEach = ratio(rates(many), rates(oneEach));
  say(
    'channels',
    `orders/s      ${sides.map((side) => `${named(side)} ${spread(rates(side), 0)}`).join('   ')}`,
  );
  say('channels', `orders/s      ${named(many)} / 1 channel ${throughputRatio.toFixed(2)}   target >= 0.9`);
  say('channels', `orders/s      ${named(many)} / ${named(oneEach)} ${toOneEach.toFixed(2)}`);
  for (const { database } of sides) await database.drop();
  return { throughputRatio, measured: sides.map(({ channelCount, runs }) => ({ channelCount, runs })) };
}

async function prepare(
  server: string,
  options: GrowthOptions,
  channelCount: number,
  packageCount: number,
): Promise<Side> {
  const database = await holdDatabase(server, `channels_${String(channelCount)}_${String(packageCount)}`);
  await withEngine(database, options.engineEnv, async (engine) =>
    deploy(engine, await channelPackages(channelCount, packageCount)),
  );
  return { channelCount, database, runs: [] };
}

async function measureSide(side: Side, options: GrowthOptions): Promise<void> {
  const { channelCount, database, runs } = side;
  await settle(database);
  await withEngine(database, options.engineEnv, async (engine) => {
    const channels = Array.from({ length: channelCount }, (_, index) => orderChannels(index));
    const { senders, seconds, warmUpSeconds } = options;
    const intervals = await runLoop(engine.url, {
      paths: channels.map(({ path }) => path),
      workers: Array.from({ length: WORKERS }, (_, worker) => channelsOf(worker, WORKERS, channels)),
      maxTasks: 5,
      senders,
      maxOpen: 400,
      warmUpSeconds,
      reportSeconds: seconds,
      seconds,
      units: null,
    });
    runs.push(...intervals);
  });
  await checkAllEnded(database);
  const last = runs.at(-1);
  const cpu = last?.engineCpuMsPerOrder.toFixed(2) ?? '-';
  say(
    'channels',
    named(side).padEnd(13),
    `${last?.perSecond.toFixed(0) ?? '-'} orders/s`,
    `engine ${cpu} ms CPU/order`,
  );
}

function named({ channelCount }: Side): string {
  return `${String(channelCount)} channel${channelCount === 1 ? '' : 's'}`;
}
