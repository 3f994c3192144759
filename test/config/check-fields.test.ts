/** The check of the settings that a program gives to `startEngine`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { checkFields } from '../../config/check-fields.ts';
import { loadSettings } from '../../config/load.ts';

const load = (env = {}) => loadSettings({ env, cwd: import.meta.dirname }).settings;
const settings = load();

function faultsOf(given) {
  try {
    checkFields(given);
    return [];
  } catch (error) {
    assert.equal(error.code, 'SUTRA.CONFIG.INVALID');
    return error.faults.map(({ code, message }) => `${code.split('.').at(-1)} ${message.split(':')[0]}`);
  }
}

it('accepts loaded settings, and a copy with other values', () => {
  const secured = load({
    SUTRA_AUTH_MODE: 'required',
    SUTRA_AUTH_OIDC_ISSUER: 'https://id.example.com',
    SUTRA_AUTH_OIDC_AUDIENCE: 'sutra',
    SUTRA_HTTP_TLS_CERT_FILE: 'cert.pem',
    SUTRA_HTTP_TLS_KEY_FILE: 'key.pem',
    SUTRA_TENANTS_MAX_LIVE_INSTANCES: '10',
  });
  // The processes of `sutra serve --processes` get their settings as a message.
  for (const given of [settings, secured, JSON.parse(JSON.stringify(secured))])
    assert.deepEqual(faultsOf(given), []);
  assert.deepEqual(faultsOf({ ...settings, http: { ...settings.http, port: 9 } }), []);
});

it('names each unknown field, without its value', () => {
  const own = { ...settings, port: 9, 'auth.mode': 'required', admin: { ...settings.admin, key: 'k3y' } };
  assert.deepEqual(faultsOf(own), [
    'FIELD_UNKNOWN the settings have no field "port"',
    'FIELD_UNKNOWN the settings have no field "auth.mode"',
    'FIELD_UNKNOWN the settings have no field "admin.key"',
  ]);
  assert.throws(
    () => checkFields(own),
    ({ message }) => !message.includes('k3y'),
  );
});

it('names each missing field or group', () => {
  const own = { ...settings, admin: { isOpen: true }, auth: { mode: 'off' }, buffer: undefined, log: null };
  assert.deepEqual(faultsOf(own).sort(), [
    'FIELD_MISSING admin.apiKey is missing',
    'FIELD_MISSING auth.oidc is missing',
    'FIELD_MISSING buffer is missing',
    'FIELD_MISSING log is missing',
  ]);
  assert.equal(faultsOf(undefined).length, Object.keys(settings).length);
});
