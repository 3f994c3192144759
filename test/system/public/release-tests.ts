/** Links test files of a release with today's product. The tests and their helpers stay as the release has them. */
import { realpathSync, symlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { moduleOf } from '../../support/program.ts';
import type { Release } from '../release/release-build.ts';

/** These modules of a release are replaced by today's: its public entries, and the helpers that start a database or an engine. */
const TODAYS = {
  // The helper of 0.7.0 imports it to start a held engine, which no sample does.
  'config/ceilings.ts': 'config/ceilings.ts',
  'config/load.ts': 'server/index.ts',
  'server/engine.ts': 'server/index.ts',
  'server/index.ts': 'server/index.ts',
  'server/testing/index.ts': 'server/testing/index.ts',
  'worker/index.ts': 'worker/index.ts',
  'test/support/database.ts': 'test/support/database.ts',
  'test/support/engine-process.ts': 'test/support/engine-process.ts',
};

function todaysProduct(releaseDir: string): Plugin {
  return {
    name: 'todays-product',
    setup(bundler) {
      bundler.onResolve({ filter: /^\./ }, ({ path, resolveDir }) => {
        const target = relative(releaseDir, resolve(resolveDir, path)).replaceAll(sep, '/');
        if (target in TODAYS)
          return {
            path: moduleOf(new URL(`../../../${TODAYS[target]}`, import.meta.url)).href,
            external: true,
          };
        // A test that reached the release's own code would pass whatever today's build does.
        return target.startsWith('test/')
          ? null
          : { errors: [{ text: `${target} is not public, so this is no black-box test` }] };
      });
      // A test finds its data files beside its source.
      bundler.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
        const meta = JSON.stringify({ url: pathToFileURL(path).href, dirname: dirname(path) });
        return {
          contents: (await readFile(path, 'utf8')).replaceAll('import.meta.', `(${meta}).`),
          loader: 'ts',
        };
      });
    },
  };
}

/** @param names such as `worker/client`, for the release's test of the client. @returns the files written to `outdir` */
export async function linkWithToday(
  release: Release,
  names: readonly string[],
  outdir: string,
): Promise<string[]> {
  const releaseDir = realpathSync(release.dir);
  symlinkSync(join(releaseDir, 'node_modules'), join(outdir, 'node_modules'));
  await build({
    entryPoints: Object.fromEntries(names.map((name) => [name, join(releaseDir, `test/${name}.test.ts`)])),
    bundle: true,
    packages: 'external',
    plugins: [todaysProduct(releaseDir)],
    platform: 'node',
    format: 'esm',
    outdir,
    outExtension: { '.js': '.mjs' },
    logLevel: 'silent',
  });
  return names.map((name) => join(outdir, `${name}.mjs`));
}
