/** What a release offered to programs, read from its own build. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { placeholderServices } from '../../../tools/docs/public-record.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { shortLifeArguments } from '../../support/program.ts';
import type { Release } from '../release/release-build.ts';

/** @param path of a module under `dist/` */
export const importFrom = ({ dir }: Release, path: string) =>
  import(pathToFileURL(join(dir, 'dist', path)).href);

export async function settingsOf(release: Release) {
  return {
    ...(await importFrom(release, 'config/schema.js')),
    ...(await importFrom(release, 'config/load.js')),
  };
}

export async function commandsOf(release: Release) {
  const { everyCommand, commandsFor } = await importFrom(release, 'cli/command-loaders.js');
  return (everyCommand ?? commandsFor)();
}

export async function openApiAt(url: string) {
  return (await fetch(`${url}/openapi.json`)).json();
}

export async function openApiOf({ program }: Release) {
  const directory = mkdtempSync(join(tmpdir(), 'sutra-release-'));
  const engine = new EngineProcess(await freePort(), { SUTRA_DATA_DIR: directory }, [
    ...shortLifeArguments,
    program,
  ]);
  try {
    await engine.start();
    return await openApiAt(engine.url);
  } finally {
    await engine.kill();
    rmSync(directory, { recursive: true });
  }
}

/** Gives the same document as `openApiOf` without starting an engine. It knows the modules of 0.6.0 and later. */
export async function describedBy(release: Release) {
  const { openApiDocument } = await importFrom(release, 'server/api/rest/openapi.js');
  const { restRoutes } = await importFrom(release, 'server/api/route-table.js');
  return openApiDocument(restRoutes(placeholderServices()));
}

export const manifestOf = (dir: string) => JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8'));
