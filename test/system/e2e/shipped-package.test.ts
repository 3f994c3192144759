/** What `npm pack` puts into the package. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import { before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { readSources } from '../../arch/source-files.ts';
import { projectDir } from '../../support/command.ts';

interface Manifest {
  readonly files: readonly string[];
  readonly bin: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, string | Readonly<Record<string, string>>>>;
}

const read = (path: string): string => readFileSync(join(projectDir, path), 'utf8');
const manifest = JSON.parse(read('package.json')) as Manifest;

/** Packs a copy without scripts: npm 10 runs `prepare` despite `--ignore-scripts`, which would rebuild under other tests. */
async function shippedPaths(): Promise<string[]> {
  const copy = await mkdtemp(join(tmpdir(), 'sutra-pack-'));
  try {
    const listed = manifest.files.filter((entry) => !entry.startsWith('!') && !entry.startsWith('dist/'));
    for (const path of ['README.md', 'dist', ...listed]) {
      await cp(join(projectDir, path), join(copy, path), { recursive: true, dereference: true });
    }
    await writeFile(join(copy, 'package.json'), JSON.stringify({ ...manifest, scripts: {} }));
    const { stdout } = await promisify(execFile)('npm', ['pack', '--dry-run', '--json', '--offline'], {
      cwd: copy,
      maxBuffer: 16_000_000,
    });
    const [{ files }] = JSON.parse(stdout) as [{ files: { path: string }[] }];
    return files.map(({ path }) => path);
  } finally {
    await rm(copy, { recursive: true, force: true });
  }
}

const withoutCodeBlocks = (page: string): string => page.replaceAll(/^ *```.*?^ *```$/gms, '');

/** The anchors that GitHub gives a page's headings. */
function anchorsOf(page: string): Set<string> {
  const anchors = new Set<string>();
  for (const [, heading = ''] of withoutCodeBlocks(page).matchAll(/^#+ (.*)$/gm)) {
    const plain = heading.replaceAll(/\]\([^)]*\)/g, '').toLowerCase();
    const slug = plain.replaceAll(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-');
    let anchor = slug;
    for (let count = 1; anchors.has(anchor); count += 1) anchor = `${slug}-${count}`;
    anchors.add(anchor);
  }
  return anchors;
}

/** The relative links of `page`, which lies at `path`, that lead to no shipped file, folder or heading. */
function deadLinks(path: string, page: string, shipped: readonly string[]): string[] {
  const prose = withoutCodeBlocks(page).replaceAll(/`[^`\n]*`/g, '');
  const links = [...prose.matchAll(/\]\(([^)\s]+)\)/g)].map(([, link = '']) => link);
  return links.filter((link) => {
    if (/^[a-z]+:/.test(link)) return false;
    const [file = '', anchor] = link.split('#');
    const target = file === '' ? path : posix.join(posix.dirname(path), file).replace(/\/$/, '');
    if (file !== '' && !shipped.some((one) => one === target || one.startsWith(`${target}/`))) return true;
    return anchor !== undefined && !anchorsOf(target === path ? page : read(target)).has(anchor);
  });
}

describe('the shipped package', () => {
  let shipped: string[] = [];
  before(async () => {
    shipped = await shippedPaths();
  });

  it('has its command, its exports, its templates and the initialised database', () => {
    const pathsOf = (target) =>
      typeof target === 'string' ? target : Object.values(target).flatMap(pathsOf);
    const exported = pathsOf(manifest.exports);
    const needed = [...Object.values(manifest.bin), ...exported, 'cli/templates/package/package.yaml'];
    assert.deepEqual(
      needed.filter((path) => !shipped.includes(posix.normalize(path))),
      [],
    );
    assert.ok(shipped.some((path) => /^dist\/embedded-database-.*\.tar\.gz$/.test(path)));
  });

  it('has every declaration that its public types lead to', () => {
    const reached = new Set(
      Object.values(manifest.exports).flatMap(({ types }) => (types ? posix.normalize(types) : [])),
    );
    for (const path of reached)
      for (const [, name] of read(path).matchAll(/(?:from |import\()['"](\.[^'"]+)\.[jt]s['"]/g))
        reached.add(posix.join(posix.dirname(path), `${name}.d.ts`));
    assert.ok(reached.has('dist/base/engine-error.d.ts'));
    assert.deepEqual(
      [...reached].filter((path) => !shipped.includes(path)),
      [],
    );
  });

  it('has every file of its own that its code imports, and names every library that it imports', () => {
    const { dependencies, peerDependencies } = manifest;
    const imports =
      /^(?:(?:import|export|\}).* from|import) ['"]([^'"]+)['"];$|\bimport\(['"]([^'"]+)['"]\)/gm;
    const missing = shipped
      .filter((path) => /^dist\/(?:bin|worker)\/.*\.js$/.test(path))
      .flatMap((path) =>
        [...read(path).matchAll(imports)].flatMap(([, first, name = first]) => {
          const [library] = /^(?:@[^/]+\/)?[^/]+/.exec(name);
          const isThere = name.startsWith('.')
            ? shipped.includes(posix.join(posix.dirname(path), name))
            : isBuiltin(name) || library in dependencies || library in peerDependencies;
          return isThere ? [] : `${path}: ${name}`;
        }),
      );
    assert.deepEqual(missing, []);
    assert.match(read('dist/bin/licences.txt'), /^@electric-sql\/pglite \d/m);
  });

  it('has the whole licence of each font', () => {
    const licences = read('dist/console/licences.txt').split('-'.repeat(80));
    const fonts = shipped.flatMap((path) => /\/(\w+)-\w+\.woff2$/.exec(path)?.[1] ?? []);
    assert.deepEqual(fonts.toSorted(), ['bpmn', 'dmn']);
    for (const font of fonts)
      assert.match(
        licences.find((text) => text.trim().startsWith(`${font}-font `)),
        /Copyright[^]*SIL OPEN FONT LICENSE Version 1\.1[^]*DISCLAIMER/,
      );
  });

  it('lists every bundled library in its SBOM, and no library that is installed beside it', () => {
    assert.ok(shipped.includes('dist/sbom.cdx.json'));
    const names = JSON.parse(read('dist/sbom.cdx.json')).components.map(({ name }) => name);
    const bundled = shipped
      .filter((path) => /^dist\/(?:bin|worker)\/.*\.c?js$/.test(path))
      .flatMap((path) =>
        [...read(path).matchAll(/^\/\/ .*node_modules\/((?:@[^/]+\/)?[^/]+)\//gm)].map(([, name]) => name),
      );
    assert.ok(bundled.includes('zod'));
    assert.deepEqual(
      [...bundled, 'bpmn-js', 'bpmn-font', 'dmn-js', 'dmn-font'].filter((name) => !names.includes(name)),
      [],
    );
    assert.ok(!names.includes('prom-client'));
  });

  it('has an llms.txt that links to every page of the manual', () => {
    assert.ok(shipped.includes('llms.txt'));
    assert.deepEqual(deadLinks('llms.txt', read('llms.txt'), shipped), []);
    const unlisted = shipped.filter(
      (path) => /^docs\/.*\.md$/.test(path) && !read('llms.txt').includes(`(${path})`),
    );
    assert.deepEqual(unlisted, ['docs/README.md']);
  });

  it('has no generators, tests, benchmarks, build info or source maps', () => {
    const unwanted =
      /^(?:dist\/)?(?:tools|test|bench)\/(?!README\.md$)|^docs\/(?!modeler-plugin\/).*\.[jt]s$|\.(?:map|tsbuildinfo)$/;
    assert.deepEqual(
      shipped.filter((path) => unwanted.test(path)),
      [],
    );
    const built = shipped.filter((path) => path.startsWith('dist/') && path.endsWith('.js'));
    assert.deepEqual(
      built.filter((path) => /^\/\/# sourceMappingURL=/m.test(read(path))),
      [],
    );
  });

  it('has no dead link in its pages', () => {
    const pages = shipped.filter((path) => path.endsWith('.md'));
    assert.ok(pages.includes('README.md') && pages.includes('docs/tutorial.md'));
    const dead = pages.flatMap((path) =>
      deadLinks(path, read(path), shipped).map((link) => `${path}: ${link}`),
    );
    assert.deepEqual(dead, []);
  });

  it('has every page and heading that a message, a comment or an example names', () => {
    const texts = new Map(readSources());
    for (const path of shipped) {
      if (/\.(?:md|py|ya?ml|json|sh|m?js)$/.test(path) && !path.startsWith('dist/'))
        texts.set(path, read(path));
    }
    const named = [...texts].flatMap(([path, text]) =>
      [...text.matchAll(/\bdocs\/[\w/-]+\.md(?:#[\w-]+)?/g)].map(([link]) => ({ path, link })),
    );
    assert.ok(named.some(({ path }) => path.endsWith('/codes.ts')));
    assert.deepEqual(
      named.filter(({ link }) => deadLinks('README.md', `[page](${link})`, shipped).length > 0),
      [],
    );
  });

  it('would have a dead link reported', () => {
    const dead = ['missing.md', '../test/run.ts', 'tutorial.md#missing', '#missing'];
    const alive = ['../examples/workers', 'tutorial.md#next-steps', '#the-q-words', 'https://example.com/'];
    const page = ['# The `q:` words', ...[...dead, ...alive].map((link) => `[\`a\`](${link})`)].join('\n');
    assert.deepEqual(deadLinks('docs/README.md', page, shipped), dead);
  });
});
