/** Parses an argument of `bench:builds`, and starts the engine that it describes. */
import { randomBytes } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { wholeNumber } from '../harness/arguments.ts';
import { temporaryFolder } from '../harness/cleanup.ts';
import {
  deploy,
  NO_REFUSALS,
  root,
  runCommand,
  startEngine,
  type EngineProcess,
  type Launch,
} from '../harness/engine-process.ts';
import { deployProject, projectSettings, PULL_CHANNEL } from '../peers/project.ts';
import { SDK_PEERS, settingsOf, type Settings } from '../peers/settings.ts';
import { numberedChannels, SMALL_ORDER } from '../peers/unit.ts';
import { AUTH_REQUIRED, signIn } from './secured-engine.ts';

/** Peers that can replace a build, because they need only a database. */
export const QUEUES = ['graphile-worker', 'pg-boss', 'raw-batched'];

const CHANNELS_PER_PACKAGE = 100;

export interface Build {
  /** The peer whose adapter makes the load. */
  readonly peer: string;
  readonly workers: number;
  readonly settings: Settings;
  readonly launch: Launch;
  readonly features: Readonly<
    Record<'auth' | 'channels' | 'encrypted' | 'gated' | 'packed' | 'secret', number | undefined>
  >;
}

export function parseBuild(text: string, pollingPeer: string, workers: number): Build {
  const [checkout = '', ...words] = text.split(' ');
  const pairs = words.filter((word) => !word.startsWith('-')).map((word) => word.split('='));
  const { auth, channels, encrypted, gated, jobs, packed, processes, python, sdk, secret, ...overrides } =
    Object.fromEntries(
      pairs.map(([key = '', value = '']) => [key, value === '0' ? 0 : wholeNumber(value, key)] as const),
    );
  if (python === 1 && jobs === 1) throw new Error('python=1 sends only orders, so it does not take jobs=1');
  const sdkFlags = { 'sutra-python': python, 'sutra-jobs': jobs, 'sutra-sdk': sdk };
  const sdkPeer = Object.entries(sdkFlags).find(([, flag]) => flag === 1)?.[0];
  if (sdkPeer !== undefined && (auth ?? channels) !== undefined)
    throw new Error('sdk=1, jobs=1 and python=1 take neither auth nor channels');
  if (sdkPeer === undefined && secret !== undefined) throw new Error('secret=1 needs sdk=1 or python=1');
  const peer = QUEUES.includes(checkout) ? checkout : (sdkPeer ?? pollingPeer);
  return {
    peer,
    workers,
    settings: {
      ...settingsOf(peer, workers, overrides),
      checkout: resolve(checkout),
      ...(channels === undefined ? {} : { channels }),
    },
    launch: {
      checkout,
      nodeOptions: words.filter((word) => word.startsWith('-')),
      serveFlags: processes === undefined ? [] : ['--processes', String(processes)],
    },
    features: { auth, channels, encrypted, gated, packed, secret },
  };
}

export async function startBuild(
  { peer, launch, features }: Build,
  databaseUrl: string,
): Promise<EngineProcess> {
  const { auth, channels, encrypted, gated, packed, secret } = features;
  const keys = `bench:${randomBytes(32).toString('base64')}`;
  const isProject = SDK_PEERS.includes(peer);
  const env = {
    SUTRA_DATASOURCE_URL: databaseUrl,
    ...NO_REFUSALS,
    ...(isProject ? projectSettings(launch.checkout) : {}),
    ...(encrypted === 1 ? { SUTRA_ENCRYPTION_KEYS: 'env:KEYS', KEYS: keys } : {}),
    ...(packed === 1 ? { SUTRA_INSTANCE_PACKED: 'true' } : {}),
    ...(auth === 1 ? AUTH_REQUIRED : {}),
  };
  const engine = await startEngine(env, launch);
  if (isProject) await deployProject(engine, launch.checkout, secret === 1);
  else if (channels === undefined) await deploy(engine);
  else await deployCopies(engine, channels);
  if (gated !== undefined) {
    const rules = ['--max-concurrent', String(gated), '--circuit', '5,PT1M'];
    await runCommand(engine, 'service', 'policy', isProject ? PULL_CHANNEL : SMALL_ORDER.pull, ...rules);
  }
  return auth === 1 ? { ...engine, url: await signIn(engine.url) } : engine;
}

/** Deploys `count` copies of the small order's process, each with its own channels. */
async function deployCopies(engine: EngineProcess, count: number): Promise<void> {
  const model = await readFile(join(root, 'bench/package/bpmn/order.bpmn'), 'utf8');
  for (let first = 0; first < count; first += CHANNELS_PER_PACKAGE) {
    const folder = await temporaryFolder();
    await mkdir(join(folder, 'bpmn'));
    let channels = 'channels:\n';
    for (let index = first; index < Math.min(count, first + CHANNELS_PER_PACKAGE); index += 1) {
      const { path, pull } = numberedChannels(index);
      channels += `  - { name: orders-${index}, transport: http, bind: 'POST ${path}', ack-mode: on-persist }\n`;
      channels += `  - { name: ${pull}, transport: pull }\n`;
      const copy = model
        .replace('id="bench-order"', `id="bench-order-${index}"`)
        .replace('id="bench-definitions"', `id="definitions-${index}"`)
        .replace('channel="orders"', `channel="orders-${index}"`)
        .replace(`channel:${SMALL_ORDER.pull}`, `channel:${pull}`);
      await writeFile(join(folder, `bpmn/order-${index}.bpmn`), copy);
    }
    await writeFile(join(folder, 'channels.yaml'), channels);
    await writeFile(
      join(folder, 'package.yaml'),
      `labels: { tenant: bench, module: part-${first}, version: 1.0.0 }`,
    );
    await deploy(engine, folder);
  }
}
