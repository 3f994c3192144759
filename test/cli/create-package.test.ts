import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { createPackage, type Notation } from '../../cli/create-package.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { contractTermsOf } from '../../definitions/package/contract-document.ts';
import { readPackageFolder } from '../../definitions/package/folder.ts';
import { compilePackage } from '../../definitions/package/package.ts';
import { lintPackage } from '../../definitions/package/report/lint.ts';

const models = { flow: 'flows/orders.yaml', bpmn: 'bpmn/orders.bpmn' } as const;
const notations: readonly Notation[] = ['flow', 'bpmn'];

async function modelOf(folder: string): Promise<PackageModel> {
  const { model, findings } = compilePackage(await readPackageFolder(folder));
  assert.deepEqual(findings, []);
  assert.ok(model !== null);
  return model;
}

describe('a package that is created', () => {
  let root = '';
  before(async () => {
    root = await mkdtemp(join(tmpdir(), 'sutra-create-'));
  });
  after(() => rm(root, { recursive: true, force: true }));

  let count = 0;
  /** A new one. */
  const create = async (
    name: string,
    notation: Notation = 'flow',
    tenant = 'acme',
  ): Promise<{ readonly folder: string; readonly paths: readonly string[] }> => {
    count += 1;
    const folder = join(root, String(count), name);
    return { folder, paths: await createPackage(folder, { tenant, notation }) };
  };
  const wantsCode = (code: string, said: RegExp) => (error: unknown) => {
    assert.ok(error instanceof Error && 'code' in error);
    assert.equal(error.code, code, error.message);
    assert.match(error.message, said);
    return true;
  };

  for (const notation of notations) {
    describe(`with its process as ${notation}`, () => {
      it('has the files that it says it has, and no others', async () => {
        const { folder, paths } = await create('orders', notation);
        assert.deepEqual(paths, [
          ...(notation === 'bpmn' ? ['README.md', models.bpmn] : ['README.md']),
          'channels.yaml',
          ...(notation === 'flow' ? [models.flow] : []),
          'package.yaml',
          'scenarios/orders.yaml',
          'schemas/request/default.json',
        ]);
        const files = await readPackageFolder(folder);
        assert.deepEqual(
          files.map(({ path }) => path),
          paths,
        );
      });

      it('lints clean and compiles, with the names that were asked for', async () => {
        const { folder } = await create('orders', notation);
        assert.deepEqual(await lintPackage(folder), []);
        const { identity, processes, channels } = await modelOf(folder);
        assert.deepEqual(identity, { tenant: 'acme', module: 'orders', version: '1.0.0' });
        assert.deepEqual([...processes.keys()], ['orders']);
        assert.equal(channels.get('requests')?.bind, 'POST /channels/orders/requests');
      });

      it('lets a crash use no attempt, also on a channel that is added later', async () => {
        const { folder } = await create('orders', notation);
        await writeFile(join(folder, 'channels.yaml'), '  - { name: ship, transport: pull }\n', {
          flag: 'a',
        });
        const { model } = compilePackage(await readPackageFolder(folder));
        for (const name of ['checks', 'ship'])
          assert.equal(contractTermsOf(model.channels.get(name)).lostLock, 'free');
      });

      it('has nothing of the template left in it', async () => {
        const { folder } = await create('orders', notation);
        for (const { path, content } of await readPackageFolder(folder)) {
          assert.doesNotMatch(path + new TextDecoder().decode(content), /my-(?:package|tenant)/, path);
        }
      });

      it('has a page that names its files and no others', async () => {
        const { folder, paths } = await create('orders', notation);
        const readme = await readFile(join(folder, 'README.md'), 'utf8');
        const named = [...readme.matchAll(/^\| `([^`]+)`/gm)].map(([, path = '']) => path);
        assert.ok(named.length >= 5);
        for (const name of named)
          assert.ok(
            paths.some((path) => path.startsWith(name)),
            name,
          );
        for (const path of paths.filter((one) => one !== 'README.md')) {
          assert.ok(
            named.some((name) => path.startsWith(name)),
            path,
          );
        }
      });

      it('may be called by a word that YAML reads as something else', async () => {
        for (const name of ['null', 'true', 'no', 'e1', 'my-tenant', 'my-package', 'a-1-b']) {
          const { folder } = await create(name, notation, '1.0');
          const { identity, processes } = await modelOf(folder);
          assert.deepEqual([identity.module, identity.tenant, ...processes.keys()], [name, '1.0', name]);
        }
      });

      it('cannot have the name of an element of its process (C2)', async () => {
        for (const name of ['check', 'decide', 'start', 'end-accepted']) {
          await assert.rejects(
            create(name, notation),
            wantsCode(
              'SUTRA.CLI.NAME_INVALID',
              new RegExp(`^a package cannot be made with the name "${name}"`),
            ),
          );
          assert.deepEqual(await readdir(root).then((names) => names.includes(String(count))), false);
        }
      });
    });
  }

  it('refers editors to the schema of each YAML file, in the nearest installation', async () => {
    const schemasOf = async ({ folder, paths }) => {
      const files = paths.filter((path) => path.endsWith('.yaml')).map((path) => join(folder, path));
      const lineOf = async (path) =>
        /^# yaml-language-server: \$schema=(\S+)\n/.exec(await readFile(path, 'utf8'))?.[1];
      return Promise.all(
        files.map(async (path) => fileURLToPath(new URL(await lineOf(path), pathToFileURL(path)))),
      );
    };
    const names = ['channels', 'flow', 'package', 'scenario'].map((kind) => `docs/${kind}.schema.json`);
    const alone = await schemasOf(await create('orders'));
    assert.deepEqual(
      alone,
      names.map((name) => fileURLToPath(new URL(`../../${name}`, import.meta.url))),
    );
    const installed = join(root, 'my project/node_modules/sutra-engine');
    await mkdir(installed, { recursive: true });
    const folder = join(root, 'my project/packages/orders');
    const paths = await createPackage(folder, { tenant: 'a', notation: 'flow' });
    assert.deepEqual(
      await schemasOf({ folder, paths }),
      names.map((name) => join(installed, name)),
    );
  });

  it('is the same process in both notations', async () => {
    const [flow, bpmn] = await Promise.all(
      notations.map(async (notation) => {
        const { folder } = await create('orders', notation);
        const process = (await modelOf(folder)).processes.get('orders');
        assert.ok(process !== undefined);
        return {
          name: process.name,
          nodes: [...process.nodes.values()].map(({ id, kind, name, outgoing }) => [
            id,
            kind,
            name,
            outgoing,
          ]),
          conditions: [...process.flows.values()].map(({ id, condition }) => [id, condition?.text]),
        };
      }),
    );
    assert.deepEqual(flow, bpmn);
  });

  it('goes into a folder that is there and empty, and into no other (C1)', async () => {
    const empty = join(root, 'empty');
    await mkdir(empty);
    assert.equal((await createPackage(empty, { tenant: 'a', notation: 'bpmn' })).length, 6);
    const full = join(root, 'full');
    await mkdir(full);
    await writeFile(join(full, '.hidden'), '');
    for (const folder of [full, empty]) {
      const before = await readdir(folder);
      await assert.rejects(
        createPackage(folder, { tenant: 'a', notation: 'flow' }),
        wantsCode('SUTRA.CLI.FOLDER_NOT_EMPTY', /is not empty$/),
      );
      assert.deepEqual(await readdir(folder), before);
    }
  });

  it('is not written where it cannot be', async () => {
    const file = join(root, 'file');
    await writeFile(file, '');
    for (const folder of [file, join(file, 'orders')]) {
      await assert.rejects(
        createPackage(folder, { tenant: 'a', notation: 'bpmn' }),
        wantsCode('SUTRA.CLI.FOLDER_UNWRITABLE', /ENOTDIR$/),
      );
    }
  });

  const names = ['Orders', '1st', 'a_b', 'a--b', 'a-', '-a', 'a b', 'ä', 'a.b', 'a'.repeat(51), 'x\u001b'];
  for (const name of names) {
    it(`is not called ${JSON.stringify(name)}`, async () => {
      await assert.rejects(create(name), wantsCode('SUTRA.CLI.NAME_INVALID', /^the name "/));
    });
  }

  it('is for a tenant whose label can be in an address', async () => {
    for (const tenant of ['', 'a b', 'a--b', '-', "'", 'a'.repeat(64)]) {
      await assert.rejects(
        create('orders', 'bpmn', tenant),
        wantsCode('SUTRA.CLI.NAME_INVALID', /^the tenant "/),
      );
    }
  });
});
