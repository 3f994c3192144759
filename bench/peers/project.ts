/** The package and the SDK options of a new project. They come from the templates of `sutra create --typescript`. */
import { appendFile, cp, readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { parse, stringify } from 'yaml';
import { temporaryFolder } from '../harness/cleanup.ts';
import { deploy, root, type EngineProcess, type Environment } from '../harness/engine-process.ts';
import { CALL_COUNT } from './unit.ts';

export const PLACE = { tenant: 'my-tenant', module: 'my-package' };
export const ORDER_PATH = `/channels/${PLACE.module}/requests`;
export const FIVE_CALLS_PATH = `/channels/${PLACE.module}/five-calls`;
export const PULL_CHANNEL = 'checks';

interface Step {
  readonly start?: string;
  readonly call?: string;
  readonly input?: object;
}

/** Writes the package of a checkout's templates. A second flow makes the same call five times, each with the whole order. */
export async function writeProject(folder: string, checkout = root): Promise<void> {
  for (const part of ['package', 'flow', 'typed'])
    await cp(join(checkout, 'cli/templates', part), folder, { recursive: true });
  const read = async (path: string): Promise<unknown> =>
    parse(await readFile(join(folder, path), 'utf8')) as unknown;
  const { channels, ...others } = (await read('channels.yaml')) as {
    channels: { name: string; bind?: string }[];
  };
  const requests = channels.find(({ bind }) => bind === `POST ${ORDER_PATH}`);
  channels.push({ ...requests, name: 'five-calls', bind: `POST ${FIVE_CALLS_PATH}` });
  await writeFile(join(folder, 'channels.yaml'), stringify({ ...others, channels }));
  const { steps } = (await read(`flows/${PLACE.module}.yaml`)) as { steps: Step[] };
  await writeFile(join(folder, 'flows/five-calls.yaml'), stringify({ steps: steps.flatMap(inFiveCalls) }));
}

function inFiveCalls(step: Step): Step[] {
  if (step.start !== undefined) return [{ ...step, start: 'five-calls' }];
  if (step.call === undefined) return [step];
  return Array.from({ length: CALL_COUNT }, (_, index) => ({
    ...step,
    id: `step-${index + 1}`,
    input: { ...step.input, order: '=request' },
  }));
}

/** Returns the variable that gives an engine the project's `sutra.yaml`. */
export function projectSettings(checkout = root): Environment {
  return { SUTRA_CONFIG: resolve(checkout, 'cli/templates/typescript/sutra.yaml.tmpl') };
}

/** @param hasSecret the amount is sensitive in both flows, so that each call's request holds a secret and its result is marked */
export async function deployProject(
  engine: EngineProcess,
  checkout?: string,
  hasSecret = false,
): Promise<void> {
  const folder = await temporaryFolder();
  await writeProject(folder, checkout);
  if (hasSecret)
    await appendFile(join(folder, 'flows/five-calls.yaml'), 'variables: { amount: { sensitive: true } }\n');
  await deploy(engine, folder);
}

/**
 * Returns the options that the template gives its client or worker, except its address, place and handlers.
 * @throws Error unless the template's own options are literals
 */
export async function projectOptions(file: 'client' | 'worker', checkout = root): Promise<object> {
  const text = await readFile(join(checkout, `cli/templates/typescript/src/${file}.ts.tmpl`), 'utf8');
  const [, options = ''] = /<Types>\(\{\n(.*?)\n\}\)/s.exec(text) ?? [];
  const lines = options
    .split('\n')
    .filter((line) => line !== '' && !/^ *(?:baseUrl:|channels:|\.\.\.place,|\/\/)/.test(line));
  const unknown = lines.find((line) => !/^ *\w+: (?:'[^']*'|true|false|\d+),$/.test(line));
  if (unknown !== undefined) throw new Error(`cannot read the option "${unknown}" of the ${file}'s template`);
  return parse(`{${lines.join('')}}`) as object;
}
