/** The files of examples/hosting. No container engine runs here, so the tests start the engine with the files' own variables. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { loadSettings } from '../../../config/load.ts';
import { startEngine } from '../../../server/engine.ts';
import { anyDatabase } from '../../support/database.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const read = (name) => readFileSync(new URL(`../../../examples/hosting/${name}`, import.meta.url), 'utf8');
const objectsOf = (name) => parseAllDocuments(read(name)).map((document) => document.toJS());
const ofKind = (name, kind) => objectsOf(name).find((object) => object.kind === kind);

const KEY = 'k'.repeat(64);
const { metadata: podMetadata, spec: pod } = ofKind('kubernetes.yaml', 'Deployment').spec.template;
const [container] = pod.containers;
const ofImage = Object.fromEntries(
  [...read('Dockerfile').matchAll(/^ENV (\w+)=(.*)$/gm)].map((found) => found.slice(1)),
);
const secretFor = (name) => (name.endsWith('_URL') ? 'postgres://sutra@database/sutra' : KEY);
const variables = {
  'kubernetes.yaml': Object.fromEntries(
    container.env.map(({ name, value }) => [name, value ?? secretFor(name)]),
  ),
  'compose.yaml': JSON.parse(
    JSON.stringify(objectsOf('compose.yaml')[0].services.sutra.environment).replaceAll(/\$\{.*?\}/g, KEY),
  ),
};
const [composeSource, composeTarget] = objectsOf('compose.yaml')[0].services.sutra.volumes[0].split(':');
const [[mapKey, mapText]] = Object.entries(ofKind('kubernetes.yaml', 'ConfigMap').data);
const mounted = {
  'kubernetes.yaml': { path: join(container.volumeMounts[0].mountPath, mapKey), text: mapText },
  'compose.yaml': { path: composeTarget, text: read(composeSource) },
};

/** A temporary folder stands in for the container's root. */
function settingsOf(t, file) {
  const root = mkdtempSync(join(tmpdir(), 'sutra-container-'));
  t.after(() => rmSync(root, { recursive: true }));
  const path = join(root, mounted[file].path);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, mounted[file].text);
  const env = { ...ofImage, ...variables[file], SUTRA_HTTP_PORT: '0' };
  return loadSettings({ env: { ...env, SUTRA_CONFIG: join(root, env.SUTRA_CONFIG) }, cwd: root });
}

const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some(({ address }) => address === '::1');

for (const target of anyDatabase()) {
  /** The test's own database stands in for the one that the file names. */
  async function start(t, file) {
    const log = collectingLog();
    const engine = await startEngine({
      ...settingsOf(t, file),
      log,
      database: await target.open(),
    });
    t.after(() => engine.stop());
    return new TestEngine({ ...engine, url: `http://127.0.0.1:${engine.port}` }, log);
  }

  describe(`an engine with the variables of the hosting files, on ${target.name}`, () => {
    for (const file of Object.keys(variables)) {
      it(`of ${file} answers the probes on every address, and nothing else without a key`, async (t) => {
        const engine = await start(t, file);
        for (const host of hasIpv6 ? ['127.0.0.1', '[::1]'] : ['127.0.0.1'])
          for (const { httpGet } of [container.livenessProbe, container.readinessProbe])
            assert.equal((await fetch(`http://${host}:${engine.engine.port}${httpGet.path}`)).status, 200);
        const refused = [
          await engine.get('/sutra/instances'),
          await engine.get('/metrics'),
          await engine.post('/sutra/external-tasks/fetch-and-lock', { workerId: 'w', channels: ['mail'] }),
        ];
        assert.deepEqual(
          refused.map(({ status }) => status),
          [401, 401, 401],
        );
        assert.equal(
          (await engine.call('GET', '/sutra/instances', undefined, { authorization: `Bearer ${KEY}` }))
            .status,
          200,
        );
      });
    }

    it('gives KEDA no work for a paused service, and does not call its queue unserved', async (t) => {
      const engine = await start(t, 'kubernetes.yaml');
      const call = async (method, path, body) =>
        (await engine.call(method, path, body, { authorization: `Bearer ${KEY}` })).body;
      const { url, valueLocation } = ofKind('keda.yaml', 'ScaledObject').spec.triggers[0].metadata;
      const { hostname, pathname, search } = new URL(url);
      assert.match(
        hostname,
        new RegExp(`^${ofKind('kubernetes.yaml', 'Service').metadata.name}\\.\\w+\\.svc$`),
      );
      const becomes = (value) =>
        eventually(async () => (await call('GET', pathname + search))[valueLocation] === value);
      const { id } = await call('POST', '/sutra/runs', { name: 'mail' });
      await call('POST', `/sutra/runs/${id}/steps`, { channel: 'mail', input: {} });
      await becomes(1);
      await call('POST', '/admin/services/mail/pause', {});
      await becomes(0);
      assert.equal((await call('GET', pathname + search)).total, 1);
      assert.match(await call('GET', '/metrics'), /^sutra_task_queues_unserved\{reason="no_worker"\} 0$/m);
      await call('POST', '/admin/services/mail/resume', {});
      await becomes(1);
    });
  });
}

describe('sutra.service', () => {
  /** Returns the admin key that the engine would get if the unit's environment file had these variables. */
  function adminKeyWith(ofFile) {
    const [, name, value] = /^Environment=(\w+)=(.*)$/m.exec(read('sutra.service'));
    return loadSettings({ env: { [name]: value, ...ofFile }, cwd: import.meta.dirname }).settings.admin
      .apiKey;
  }

  it("takes the admin key under the guide's name", () => {
    assert.equal(adminKeyWith({ ADMIN_API_KEY: KEY }), KEY);
  });

  it('does not start without a key, and names the variable', () => {
    assert.throws(() => adminKeyWith({}), /\bADMIN_API_KEY/);
  });
});

describe('kubernetes.yaml', () => {
  it('sets what the restricted Pod Security Standard demands, for every container', () => {
    assert.deepEqual(pod.securityContext, { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } });
    assert.match(read('Dockerfile'), /^USER [1-9]\d*$/m);
    for (const { securityContext } of [...pod.initContainers, ...pod.containers])
      assert.deepEqual(
        [securityContext.allowPrivilegeEscalation, securityContext.capabilities],
        [false, { drop: ['ALL'] }],
      );
  });

  it('has a disruption budget for its pods', () => {
    assert.deepEqual(
      ofKind('kubernetes.yaml', 'PodDisruptionBudget').spec.selector.matchLabels,
      podMetadata.labels,
    );
  });
});

it('the Python package has the licence of the project', () => {
  assert.equal(read('../../python/LICENSE'), read('../../LICENSE'));
});
