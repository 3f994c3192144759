/** Packages that a real replica of release 0.8.0 has stored keep their meaning, and an edited one changes it only on request. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';
import { Client } from './story.ts';

const CODE = 'SUTRA.DEPLOYMENT.MEANING_CHANGED';

const packageOf = (name, flow, keys = '', channels = '') => ({
  'package.yaml': `labels: { tenant: acme, module: ${name}, version: '1' }\n${keys}`,
  'channels.yaml': `channels:\n  - { name: ${name}, transport: pull }\n${channels}`,
  [`flows/${name}.yaml`]: flow,
});

/** Below edition 5, the discount of the quote becomes a variable. */
const shop = (name, keys = '', equals = '=', merge = '') =>
  packageOf(
    name,
    `steps:
  - set: { discount: 0 }
  - { call: ${name}, id: quote${merge} }
  - { call: ${name}, id: charge, input: { amount: ${equals}100 - discount }, output: charged }`,
    keys,
  );

const RACE = `steps:
  - parallel:
      - [{ call: race, id: one, output: price }]
      - [{ call: race, id: other, output: price }]
  - { call: race, id: pay, input: { price: =price } }`;

const SECRET = `variables: { card: { sensitive: true } }
steps: [{ set: { copy: =card } }, { call: secret, output: done }]`;

/** Today's flow has no variable `discount`, so lint takes that name for a text. */
const unmarked = (equals) =>
  packageOf(
    'unmarked',
    `inputs: {}
steps: [{ call: unmarked, input: { discount: ${equals}discount } }]`,
    'edition: 6\n',
  );

if (hasRelease('0.8.0'))
  for (const target of postgresqlOnly())
    describe('the packages of release 0.8.0', () => {
      const root = mkdtempSync(join(tmpdir(), 'sutra-old-packages-'));
      const watching = { SUTRA_DEPLOYMENTS_DIR: join(root, 'watched'), SUTRA_COMPAT_CAMUNDA8: 'true' };
      const named = shop('named', 'edition: 3\n', '');
      const ids = {};
      let site, engine, dryRun, service;
      const requests = [];

      const save = (folder, files) => {
        for (const [path, text] of Object.entries(files)) {
          mkdirSync(dirname(join(root, folder, path)), { recursive: true });
          writeFileSync(join(root, folder, path), text);
        }
        return join(root, folder);
      };
      const clientOf = (name) => new Client(engine.url, name, null);
      const deploy = (files, query = '') =>
        clientOf('').request('POST', `/admin/deployments${query}`, {
          files: Object.entries(files).map(([path, text]) => ({ path, text })),
        });
      const publish = async (messageId) => {
        const message = { name: 'paid', correlationKey: 'O-"1" ä', timeToLive: 600_000, messageId };
        return (await clientOf('').request('POST', '/v2/messages/publication', message)).status;
      };
      /** Answers the open quote, and returns what is then charged. */
      const charged = async (name) => {
        await clientOf(name).work(() => ({ discount: 20 }));
        return (await clientOf(name).work()).body.amount;
      };
      const chargedAnew = async (name) => (await clientOf(name).start()) && charged(name);

      before(async () => {
        const answer = async (request, response) => {
          const { status, body = '' } = JSON.parse(Buffer.concat(await request.toArray()));
          requests.push(request.headers['idempotency-key']);
          response.writeHead(status, { 'content-type': 'application/json' }).end(body);
        };
        service = createServer((request, response) => void answer(request, response));
        await once(service.listen(0, '127.0.0.1'), 'listening');
        site = await new MixedReplicas(releases.find(({ version }) => version === '0.8.0')).create(target);
        save('watched', shop('watched'));
        engine = await site.startOld(watching);
        const later = packageOf(
          'later',
          'steps: [{ call: service, input: { status: =status, body: =body }, response: answers, output: answer }]',
          'edition: 5\n',
          `  - { name: answers, transport: http, bind: POST /answers }
  - { name: service, transport: http, bind: 'http://127.0.0.1:${service.address().port}/' }`,
        );
        const secret = packageOf('secret', SECRET, 'searchable: [copy]\n');
        for (const [name, files] of Object.entries({ named, later, secret, race: packageOf('race', RACE) }))
          ids[name] = await clientOf(name).deploy(files);
        await clientOf('plain').deploy(shop('plain', 'edition: 6\n', '=', ', merge: true'));
        await clientOf('unmarked').deploy(unmarked(''));
        for (const name of ['named', 'watched']) await clientOf(name).start();
        await clientOf('secret').start({ card: '4111111111111111' });
        assert.equal((await site.sql('SELECT FROM instance_term')).length, 1);
        await clientOf('fees').deploy(
          packageOf('fees', 'steps: [{ call: fees, output: done }]', 'searchable: [fee]\n'),
        );
        ids.endedFee = await clientOf('fees').start({ fee: 12.5 });
        await clientOf('fees').work();
        ids.runningFee = await clientOf('fees').start({ fee: 40 });
        await clientOf('mixed').deploy(
          packageOf('mixed', SECRET.replace('call: secret', 'call: mixed'), 'searchable: [fee]\n'),
        );
        await clientOf('mixed').start({ card: '4111111111111111', fee: 13 });
        assert.equal(await publish('m-1'), 200);
        dryRun = await sutra(['db', 'migrate', '--dry-run'], site.store.env);
        engine = await site.upgradeFrom(engine, watching);
      });
      after(async () => {
        await site.stop();
        service.close();
        rmSync(root, { recursive: true });
      });

      it('a dry run names the places of each rewritten package', () => {
        assert.match(
          dryRun.stdout,
          /a change to acme\/named 1, check flows\/named\.yaml:3: .*add merge: true/,
        );
        assert.doesNotMatch(dryRun.stdout, /acme\/plain|Repair/);
      });

      it('unchanged files find their deployment, although new ones like them are refused', async () => {
        assert.equal(await charged('named'), 80);
        for (const [name, files] of Object.entries({ named, race: packageOf('race', RACE) })) {
          const { status, body } = await deploy(files);
          assert.deepEqual([status, body.deploymentId], [200, ids[name]]);
          assert.equal(
            (await deploy({ ...files, 'README.md': 'new' })).body.code,
            'SUTRA.DEPLOYMENT.INVALID',
          );
        }
        assert.equal(await chargedAnew('named'), 80);
      });

      it("a repair takes the files that run, and refuses the author's own until that is accepted", async () => {
        const command = (...words) => sutra(['deployment', ...words, '--url', engine.url]);
        const downloaded = join(root, 'downloaded');
        await command('download', ids.named, downloaded);
        assert.equal((await command('repair', ids.named, downloaded)).code, 0);
        const own = save('own', shop('named'));
        const refused = await command('repair', ids.named, own);
        assert.notEqual(refused.code, 0);
        assert.match(refused.stderr, /flows\/named\.yaml[^]*add merge: true/);
        assert.equal(await chargedAnew('named'), 80);
        assert.equal((await command('repair', ids.named, own, '--accept', CODE)).code, 0);
        assert.equal(await chargedAnew('named'), 100);
        assert.equal((await command('repair', ids.named, downloaded)).code, 0);
      });

      it('a value that was computed does not become a text in silence', async () => {
        const { body } = await deploy({ ...unmarked(''), 'README.md': 'edited' });
        assert.match(body.attributes.findings[0].message, /"discount" is now a text/);
        assert.equal((await deploy(unmarked('='))).status, 201);
      });

      it('an edited package is refused once, with the places to check', async () => {
        const folder = save('edited', shop('named', '', '=', ', merge: true'));
        const command = (...flags) => sutra(['deploy', folder, '--url', engine.url, ...flags]);
        for (const refused of [await command(), await command('--dry-run')]) {
          assert.notEqual(refused.code, 0);
          assert.match(
            refused.stderr,
            new RegExp(`--accept ${CODE}[^]*flows/named\\.yaml[^]*add merge: true`),
          );
        }
        assert.match((await command('--accept', 'SUTRA.OTHER')).stderr, /must be one of/);
        assert.equal((await deploy(shop('named'), '?accept=SUTRA.OTHER')).status, 400);
        assert.equal((await command('--accept', CODE)).code, 0);
        assert.equal(await chargedAnew('named'), 80);
        assert.equal((await deploy(shop('named'))).status, 201);
        assert.equal(await chargedAnew('named'), 100);
      });

      it('a package that kept its meaning takes a change at once', async () => {
        assert.equal((await deploy(shop('plain'))).status, 201);
      });

      it('a call with a later response still waits after any success but a 200 with a body', async () => {
        const client = clientOf('later');
        const outcomeOf = async (status, body) => {
          const id = await client.start({ status, body });
          return eventually(async () => {
            const { variables, waits } = await client.instance(id);
            return variables.answer ?? waits[0]?.acceptedWith;
          });
        };
        const given = [200, 201].flatMap((status) =>
          ['', '{"ok":true}'].map((body) => outcomeOf(status, body)),
        );
        assert.deepEqual(await Promise.all([...given, outcomeOf(204, '')]), [
          200,
          { ok: true },
          201,
          201,
          204,
        ]);
        assert.equal(new Set(requests).size, requests.length);
      });

      it('a buffered message of Camunda 8 is still known by its id', async () => {
        assert.deepEqual([await publish('m-1'), await publish('m-2')], [409, 200]);
      });

      it('the index has forgotten a value that is computed from a secret', async () => {
        const terms = `SELECT FROM instance_term JOIN instance AS i ON i.id = instance_id WHERE module = 'secret'`;
        assert.deepEqual(await site.sql(terms), []);
        assert.equal((await clientOf('secret').work()).body.copy, '4111111111111111');
      });

      it('stored instances get their typed values, unless they have secrets', async () => {
        const { instances } = await eventually(async () => {
          const page = await clientOf('').get('/sutra/instances?module=fees&variable=fee&valueFrom=12');
          return page.search.indexedPaths.length > 0 && page;
        });
        assert.deepEqual(
          instances.map(({ id }) => id),
          [ids.runningFee, ids.endedFee],
        );
        const rows = await site.sql(
          'SELECT number_value::text AS fee FROM searchable_value ORDER BY number_value',
        );
        assert.deepEqual(rows, [{ fee: '12.5' }, { fee: '40' }]);
      });

      it('a watched folder keeps its deployment, and takes a change only with the setting', async () => {
        assert.equal(await charged('watched'), 80);
        save('watched', { 'README.md': 'edited' });
        await engine.stop();
        engine = await site.startNew(watching);
        assert.equal(await chargedAnew('watched'), 80);
        await engine.stop();
        engine = await site.startNew({ ...watching, SUTRA_DEPLOYMENTS_ACCEPT: CODE });
        assert.equal(await chargedAnew('watched'), 100);
      });
    });
