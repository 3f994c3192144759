/** Starts Camunda 7, or Sutra with Camunda's API, and deploys the same model to either. */
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import type { Database } from '../harness/database.ts';
import {
  NO_REFUSALS,
  root,
  startEngine,
  startServer,
  type EngineProcess,
} from '../harness/engine-process.ts';
import { projectSettings } from '../peers/project.ts';

/** `server/pom.xml` builds into this folder. */
const BUILD = join(root, '.cache/camunda-server');

export interface CamundaOptions {
  readonly history: string;
  readonly 'pool-size': number;
  readonly 'java-options': readonly string[];
}

export async function buildCamunda(): Promise<void> {
  const pom = join(root, 'bench/camunda/server/pom.xml');
  await promisify(execFile)('mvn', ['--batch-mode', '--quiet', '--file', pom]);
}

export function startCamunda(database: Database, options: CamundaOptions): Promise<EngineProcess> {
  const { host, pathname, username, password } = new URL(database.url);
  const classPath = [join(BUILD, 'classes'), join(BUILD, 'dependency/*')].join(delimiter);
  return startServer('java', [...options['java-options'], '-cp', classPath, 'bench.Server'], {
    SPRING_DATASOURCE_URL: `jdbc:postgresql://${host}${pathname}`,
    SPRING_DATASOURCE_USERNAME: decodeURIComponent(username),
    SPRING_DATASOURCE_PASSWORD: decodeURIComponent(password),
    SPRING_DATASOURCE_HIKARI_MAXIMUMPOOLSIZE: String(options['pool-size']),
    CAMUNDA_BPM_HISTORYLEVEL: options.history,
  });
}

export function startSutra(database: Database): Promise<EngineProcess> {
  return startEngine({
    ...NO_REFUSALS,
    ...projectSettings(),
    SUTRA_DATASOURCE_URL: database.url,
    SUTRA_COMPAT_CAMUNDA7: 'true',
  });
}

export async function deployModel({ url }: EngineProcess): Promise<void> {
  const body = new FormData();
  body.set('deployment-name', 'bench');
  body.set('model', new Blob([await readFile(new URL('order.bpmn', import.meta.url))]), 'order.bpmn');
  const answer = await fetch(`${url}/engine-rest/deployment/create`, { method: 'POST', body });
  const text = await answer.text();
  if (!answer.ok) throw new Error(`the deployment was answered ${answer.status}: ${text}`);
}
