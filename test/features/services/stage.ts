/** A package with one process for each pull channel: `POST /in/<module>/<index>` parks one task there. */
import assert from 'node:assert/strict';
import { call, flows, packageFiles, start } from '../../support/packages.ts';

export const TASKS = '/sutra/external-tasks';

/** @param channels the `task:` block of each channel, by its name */
export function servicePackage(module, channels, services = {}, version = '1.0.0') {
  const names = Object.keys(channels);
  const files = packageFiles({
    module,
    version,
    channels: '',
    processes: Object.fromEntries(
      names.map((name, index) => [
        `p${index}`,
        `${start(`in${index}`, '', 'name="order"')}${call('work', name)}${flows('start -> work')}`,
      ]),
    ),
  });
  const declared = names.flatMap((name, index) => [
    { name: `in${index}`, transport: 'http', bind: `POST /in/${module}/${index}`, 'ack-mode': 'on-persist' },
    { name, transport: 'pull', ...(channels[name] === null ? {} : { task: channels[name] }) },
  ]);
  return { ...files, 'channels.yaml': JSON.stringify({ channels: declared, services }) };
}

/** Deploys such a package, and returns what tests do with it. Channel names must be unique in the engine. */
export async function stage(engine, module, channels, services = {}) {
  await engine.deploy(servicePackage(module, channels, services));
  const names = Object.keys(channels);
  const ok = async (answering) => {
    const { status, body } = await answering;
    assert.ok(status < 300, JSON.stringify(body));
    return body;
  };
  const admin = (name, below) => `/admin/services/${name}/${below}?module=${module}`;
  return {
    park: async (count, channel = names[0], order = {}) => {
      for (let sent = 0; sent < count; sent += 1)
        await ok(engine.post(`/in/${module}/${names.indexOf(channel)}`, order));
    },
    /** Does not wait. */
    poll: (options = {}, at = engine) =>
      at.fetchTasks(names[0], { channels: names, asyncResponseTimeout: 'PT0S', ...options }),
    wait: (options = {}, at = engine) => at.fetchTasks(names[0], { channels: names, ...options }),
    fail: ({ id, lockToken }, more = {}) =>
      ok(
        engine.post(`${TASKS}/${id}/failure`, {
          workerId: 'worker-1',
          lockToken,
          errorMessage: 'down',
          ...more,
        }),
      ),
    task: ({ id }) => ok(engine.get(`${TASKS}/${id}`)),
    service: async (name, at = engine) =>
      (await ok(at.get(`/sutra/services?module=${module}`))).services.find(
        (service) => service.name === name,
      ),
    put: (name, policy) => ok(engine.call('PUT', admin(name, 'policy'), policy)),
    pause: (name, body = {}) => ok(engine.post(admin(name, 'pause'), body)),
    resume: (name) => ok(engine.post(admin(name, 'resume'))),
  };
}

export async function metric(engine, name) {
  const { body } = await engine.get('/metrics');
  return Number(new RegExp(`^${name} (.+)$`, 'm').exec(body)?.[1] ?? 0);
}
