/** Settings as editors, env files and Kubernetes give them. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { loadSettings } from '../../config/load.ts';

const root = mkdtempSync(join(tmpdir(), 'sutra-saved-'));
after(() => rmSync(root, { recursive: true, force: true }));

function load(files: Record<string, string | Buffer>, env = {}) {
  const cwd = mkdtempSync(join(root, 'cwd-'));
  for (const [name, content] of Object.entries(files)) writeFileSync(join(cwd, name), content);
  return loadSettings({ cwd, env, secretsDir: cwd });
}

const yaml = 'sutra:\r\n  http.port: 9090\r\n  outbox.retry.jitter: False\r\n';

for (const [what, files] of Object.entries({
  'sutra.yml': { 'sutra.yml': yaml },
  'CR alone': { 'sutra.yaml': yaml.replaceAll('\n', '') },
  'Sutra.YAML': { 'Sutra.YAML': yaml },
  'UTF-8 with a byte order mark': { 'sutra.yaml': `\ufeff${yaml}` },
  'UTF-16': { 'sutra.yaml': Buffer.from(`\ufeff${yaml}`, 'utf16le') },
})) {
  test(`a file with CRLF and False is read: ${what}`, () => {
    const { settings } = load(files);
    assert.deepEqual([settings.http.port, settings.outbox.retry.jitter], [9090, false]);
  });
}

test('sutra.yaml wins over sutra.yml, which is named', () => {
  const { settings, warnings } = load({ 'sutra.yaml': yaml, 'sutra.yml': 'sutra.http.port: 1' });
  assert.equal(settings.http.port, 9090);
  assert.deepEqual(warnings, ['sutra.yml is not read, because sutra.yaml is; remove one of them']);
});

for (const [what, text] of Object.entries({
  'a Compose file': 'services:\n  sutra:\n    image: sutra\n    ports: [8080]\n',
  'Helm values': 'sutra:\n  image: { tag: 1 }\n  replicas: 2\n',
  'Kubernetes manifests': 'kind: Service\n---\nkind: Deployment\n',
  'a playbook': '- hosts: sutra\n',
  'a template': '{{ if .Values.on }}\n\tname: [\n',
  'the settings of another server': 'cluster.name: sutra\nhttp.port: 9200\n',
})) {
  test(`a sutra.yml of another program is passed over with a warning: ${what}`, () => {
    const { file, warnings } = load({ 'sutra.yml': text });
    assert.equal(file, null);
    assert.match(warnings.join(), /^sutra.yml is not read, because it has no setting of the engine/);
    assert.equal(load({ 'SUTRA.yml': text, 'sutra.yml': yaml }).settings.http.port, 9090);
    assert.throws(() => load({ 'sutra.yaml': text }), { code: 'SUTRA.CONFIG.INVALID' });
    assert.throws(() => load({ 'sutra.yml': text }, { SUTRA_CONFIG: 'sutra.yml' }), {
      code: 'SUTRA.CONFIG.INVALID',
    });
  });
}

test('a mistake in a sutra.yml that is meant for the engine stops the start', () => {
  for (const text of [
    'sutra:\n  htp:\n    port: 1\n',
    'sutra.http.port: many\n',
    'sutra.http.port: 1\nservices: 2\n',
    'datasource:\n  url: postgres://db/sutra\n',
    '# Settings\nsutra:\n\thttp: [\n',
    Buffer.from('\ufeffsutra: [\n', 'utf16le'),
  ])
    assert.throws(() => load({ 'sutra.yml': text }), { code: 'SUTRA.CONFIG.INVALID' }, String(text));
});

test('an env file with CRLF gives values and secrets without the carriage return', () => {
  const env = {
    SUTRA_CONFIG: 'my.yaml\r',
    SUTRA_INBOX_RETENTION: 'PT2S\r',
    SUTRA_ADMIN_API_KEY: 'env:KEY\r',
    KEY: 'abc\r',
  };
  const { settings } = load({ 'my.yaml': yaml }, env);
  assert.deepEqual(
    [settings.http.port, settings.inbox.retentionMs, settings.admin.apiKey],
    [9090, 2_000, 'abc'],
  );
});

test('a secret that PowerShell wrote is read without its byte order mark', () => {
  const files = { key: Buffer.from('\ufeffabc\r\n', 'utf16le') };
  assert.equal(load(files, { SUTRA_ADMIN_API_KEY: 'secret:key' }).settings.admin.apiKey, 'abc');
});

for (const service of ['SUTRA', 'SUTRA_DB', 'SUTRA_HTTP']) {
  test(`the variables of a Kubernetes Service ${service} are no settings`, () => {
    const links = {
      SERVICE_HOST: '192.0.2.1',
      SERVICE_PORT: '80',
      SERVICE_PORT_HTTP_API: '80',
      PORT: 'tcp://192.0.2.1:80',
      PORT_80_TCP: 'tcp://192.0.2.1:80',
      PORT_80_TCP_PROTO: 'tcp',
      PORT_80_TCP_PORT: '80',
      PORT_53_UDP_ADDR: '192.0.2.1',
    };
    const env = Object.fromEntries(
      Object.entries(links).map(([name, value]) => [`${service}_${name}`, value]),
    );
    assert.equal(load({ 'sutra.yaml': yaml }, env).settings.http.port, 9090);
  });
}

test('SUTRA_PORT with a number is a misspelt setting', () => {
  assert.throws(() => load({}, { SUTRA_PORT: '9090' }), /"SUTRA_PORT" is not known; the nearest is/);
});

test('a no-break space and a code fence are named', () => {
  assert.throws(
    () => load({ 'sutra.yaml': 'sutra:\n  http:\n    port:\u00a09090\n' }),
    /:3:1: a no-break space/,
  );
  assert.throws(() => load({ 'sutra.yaml': `\`\`\`yaml\n${yaml}\`\`\`\n` }), /Markdown code fence/);
});
