/** A program that imports the package compiles under `strict`, without `skipLibCheck`. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const modules = dirname(dirname(realpathSync(fileURLToPath(import.meta.resolve('typescript/package.json')))));

test('the public types compile, and need no package that users do not have', (context) => {
  const dir = mkdtempSync(join(tmpdir(), 'sutra-types-'));
  context.after(() => rmSync(dir, { recursive: true }));
  mkdirSync(join(dir, 'node_modules'));
  symlinkSync(dirname(modules), join(dir, 'node_modules/sutra-engine'));
  writeFileSync(
    join(dir, 'use.mts'),
    "export * as engine from 'sutra-engine';\nexport * as worker from 'sutra-engine/worker';\n",
  );
  const typeRoots = [join(modules, '@types')];
  const compilerOptions = {
    module: 'nodenext',
    target: 'es2022',
    strict: true,
    noEmit: true,
    types: ['node'],
    typeRoots,
  };
  writeFileSync(join(dir, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['use.mts'] }));
  const tsc = join(modules, 'typescript/bin/tsc');
  const { status, stdout } = spawnSync(process.execPath, [tsc, '-p', dir, '--listFiles'], {
    encoding: 'utf8',
  });
  assert.equal(
    status,
    0,
    stdout
      .split('\n')
      .filter((line) => line.includes('error'))
      .join('\n'),
  );
  // Types of our development dependencies, such as @types/pg, compile here and are missing there.
  const packages = new Set(
    [...stdout.matchAll(/node_modules\/((?:@[^/]+\/)?[^/]+)\//g)].map(([, name]) => name),
  );
  // Node's own types import `buffer`, and find the package of that name which the MQTT client brings.
  packages.delete('buffer');
  const others = [...packages].filter((name) => !/^(?:@?typescript|@types\/node$|undici-types$)/.test(name));
  assert.deepEqual(others.sort(), ['knex', 'tarn']);
});
