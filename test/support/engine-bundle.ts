/**
 * Joins the engine's modules in the compiled copy into one file, which loads in less than half the time. The `.js` of each
 * such module then only passes on its exports, so tests import as usual, and every module still exists once.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { importFinder } from './imports.ts';

const BUNDLE = '.cache/engine.js';
const ENGINE = 'server/index.ts';
/** Threads and worker programs start often and need little, so their modules stay apart. */
const THREADS = ['engine/store/embedded/embedded-worker.ts', 'engine/codec/thread/decoder-worker.ts'];
const APART = /^(?:base|worker)\//;

const pathFrom = (folder: string, path: string): string => relative(folder, path).replaceAll(sep, '/');
const compiled = (path: string): string => path.replace(/\.ts$/, '.js');

/** Returns the modules that belong in the bundle, by their paths from `rootDir`. */
export function engineModules(rootDir: string): string[] {
  const reachedFrom = importFinder(rootDir);
  const ofThreads = new Set(THREADS.flatMap((thread) => [...reachedFrom(thread)]));
  return [...reachedFrom(ENGINE)].filter(
    (path) => path.endsWith('.ts') && !ofThreads.has(path) && !APART.test(path),
  );
}

export async function bundleEngine(rootDir: string, modules: readonly string[]): Promise<void> {
  const { build } = await import('esbuild');
  const options = { absWorkingDir: rootDir, format: 'esm', platform: 'node', target: 'node20' } as const;
  const { metafile } = await build({
    ...options,
    entryPoints: [...modules],
    outdir: '.cache',
    write: false,
    metafile: true,
  });
  // The bundle has one export, because V8 searches the list of a module's exports for each name that it compiles.
  const entry = ['export const modules = [];'];
  for (const [index, { entryPoint, exports }] of Object.values(metafile.outputs).entries()) {
    const bundle = pathFrom(dirname(entryPoint), BUNDLE);
    writeFileSync(
      join(rootDir, compiled(entryPoint)),
      `import { modules as $ } from '${bundle}';\nexport const { ${exports.join(', ')} } = $[${index}];\n`,
    );
    entry.push(
      `import * as m${index} from './${entryPoint}';`,
      `modules.push({ ${exports.map((name) => `${name}: m${index}.${name}`).join(', ')} });`,
    );
  }
  await build({
    ...options,
    stdin: { contents: entry.join('\n'), resolveDir: rootDir },
    bundle: true,
    packages: 'external',
    plugins: [onlyModules(rootDir, new Set(modules))],
    outfile: BUNDLE,
    // Node would decode so large a map for every stack, so `withSourcePlaces` does it for failures alone.
    sourcemap: 'external',
    sourcesContent: false,
  });
}

function onlyModules(rootDir: string, modules: ReadonlySet<string>) {
  return {
    name: 'only-modules',
    setup(bundler) {
      bundler.onResolve({ filter: /^\./ }, ({ path, resolveDir, kind }) => {
        const target = pathFrom(rootDir, resolve(resolveDir, path));
        return modules.has(target) && kind !== 'dynamic-import'
          ? { path: join(rootDir, target) }
          : { path: `../${compiled(target)}`, external: true };
      });
      // A module finds its threads and data files from its own place.
      bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const meta = JSON.stringify({ url: pathToFileURL(compiled(path)).href, dirname: dirname(path) });
        return {
          contents: readFileSync(path, 'utf8').replaceAll('import.meta.', `(${meta}).`),
          loader: 'ts',
        };
      });
    },
  };
}

/** Replaces the bundle's places in a stack with those of the source. */
export function withSourcePlaces(stack: string): string {
  let map;
  return stack.replaceAll(/(file:\S+\/\.cache\/engine\.js):(\d+):(\d+)/g, (place, url, line, column) => {
    map ??= new SourceMap(JSON.parse(readFileSync(new URL(`${url}.map`), 'utf8')));
    const { fileName, lineNumber, columnNumber } = map.findOrigin(Number(line), Number(column));
    return fileName === undefined
      ? place
      : `${fileURLToPath(new URL(fileName, url))}:${lineNumber}:${columnNumber}`;
  });
}
