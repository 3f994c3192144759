/** Prints each new incident at the file and line of its step, as a finding is printed. */
import type { Finding } from '../../base/engine-error.ts';
import type { EngineClient } from '../client/engine-client.ts';
import { rowsOf, shown, type Row } from '../client/row.ts';
import { inFolder } from '../lint-targets.ts';
import { print } from '../operate/command.ts';
import { printFindings, type DeployedPackage } from './package-watch.ts';

/** Only this many of the oldest open incidents are read. An author who has more has already seen their cause. */
const MAX_OPEN = '200';

export class IncidentWatch {
  readonly #client: EngineClient;
  #open: ReadonlySet<string> = new Set();

  constructor(client: EngineClient) {
    this.#client = client;
  }

  /** Prints the incidents that are new since the last call. It never rejects, because the engine logs its own failures. */
  async poll(packages: readonly DeployedPackage[]): Promise<void> {
    const answer = await this.#client.get('/sutra/incidents', { limit: MAX_OPEN }).catch(() => null);
    if (answer === null) return;
    const incidents = rowsOf(answer, 'incidents');
    for (const incident of incidents.filter((each) => !this.#open.has(shown(each, 'id')))) {
      printFindings([findingOf(incident, packages)], false);
      const id = shown(incident, 'instanceId');
      if (id !== '' && shown(incident, 'processId') !== '')
        print(`    To see the instance: sutra instance show ${id}`);
    }
    this.#open = new Set(incidents.map((each) => shown(each, 'id')));
  }
}

function findingOf(incident: Row, packages: readonly DeployedPackage[]): Finding {
  const field = (name: string): string => shown(incident, name);
  const finding = { code: field('code'), severity: 'error', message: field('message') } as const;
  const found = packages.find(
    ({ model: { identity } }) => identity.tenant === field('tenant') && identity.module === field('module'),
  );
  const node = found?.model.processes.get(field('processId'))?.nodes.get(field('elementId'));
  if (found === undefined || node === undefined) return { ...finding, place: { file: `(${field('kind')})` } };
  return inFolder(found.folder)({ ...finding, place: node.place });
}
