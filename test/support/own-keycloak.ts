/** A Keycloak of a test's own: on loopback, in memory, and without a cluster. `test/system/counterparts/install.sh keycloak` installs it. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePort } from './engine-process.ts';
import { eventually } from './eventually.ts';
import { recordEvidence } from './evidence.ts';
import { isCompiled } from './program.ts';

/** Compiled tests run in `.cache/compiled`. */
const HOME = fileURLToPath(
  new URL(`${isCompiled ? '../../..' : '../../.cache'}/counterparts/keycloak`, import.meta.url),
);
const START_LIMIT_MS = 480_000;

export const hasKeycloak = existsSync(join(HOME, 'installed'));

export async function startKeycloak() {
  const [port, secret] = [await freePort(), randomUUID()];
  const url = `http://127.0.0.1:${port}`;
  const env = {
    PATH: process.env['PATH'],
    JAVA_OPTS: '-Xmx512m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Djdk.net.hosts.file=/etc/hosts',
    DBUS_SYSTEM_BUS_ADDRESS: `unix:path=${HOME}/no-bus`,
    LIQUIBASE_ANALYTICS_ENABLED: 'false',
    KC_CACHE: 'local',
    KC_HOSTNAME: url,
    KC_HTTP_ENABLED: 'true',
    KC_HTTP_HOST: '127.0.0.1',
    KC_HTTP_PORT: String(port),
    KC_BOOTSTRAP_ADMIN_CLIENT_ID: 'test',
    KC_BOOTSTRAP_ADMIN_CLIENT_SECRET: secret,
  };
  const child = spawn(join(HOME, 'bin/kc.sh'), ['start', '--optimized'], {
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const closed = once(child, 'close');
  // The script passes SIGTERM on to Java. SIGKILL would end only the script.
  const stop = () => child.kill('SIGTERM') && closed;
  let log = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (log += chunk));
  const isReady = async () => {
    assert.equal(child.exitCode, null, log);
    return log.includes('Listening on') && (await fetch(`${url}/realms/master`)).ok;
  };
  await eventually(isReady, () => log, START_LIMIT_MS).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  recordEvidence('keycloak');

  /** Posts to the admin API, below `/admin/realms`. */
  async function administer(path: string, body: object = {}) {
    const login = new URLSearchParams({
      grant_type: 'client_credentials',
      client_id: 'test',
      client_secret: secret,
    });
    const issued = await fetch(`${url}/realms/master/protocol/openid-connect/token`, {
      method: 'POST',
      body: login,
    });
    const headers = {
      authorization: `Bearer ${(await issued.json()).access_token}`,
      'content-type': 'application/json',
    };
    const response = await fetch(`${url}/admin/realms${path}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
    });
    assert.ok(response.ok, await response.text());
  }
  return { url, administer, stop };
}
