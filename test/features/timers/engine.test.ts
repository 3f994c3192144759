/** Timers that move, and start timers with a calendar, through the whole engine on a simulated clock. 2027-12-20 is a Monday. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { createTestEngine } from '../../../server/testing/index.ts';

const CHANNELS = `channels:
  - { name: log, transport: pull }
  - { name: extensions, transport: http, bind: POST /extensions }
  - { name: returns, transport: http, bind: POST /returns }`;

const HIRE = `steps:
  - set: { nextFee: =date and time(until) }
  - try:
      - { wait: returns, alias: { id: =payload.id } }
    on-message:
      - channel: extensions
        variable: extension
        alias: { id: =extension.id }
        continue: true
        steps: [{ id: extend, set: { nextFee: =date and time(extension.until) } }, { reply: '={}' }]
    on-timeout:
      at: =nextFee
      continue: true
      steps:
        - { call: log, input: { at: =now() } }
        - { id: next-day, set: { nextFee: '=nextFee + @"P1D"' } }`;

describe('timers in the engine', () => {
  let engine;
  let logged: string[] = [];
  before(async () => {
    const log = ({ body }): void => void logged.push(body.at.slice(5, 16));
    engine = await createTestEngine({ at: '2027-12-06T00:00:00Z', handlers: { log } });
  });
  after(() => engine.stop());

  async function deploy(version: number, more: string, flows: Record<string, string>): Promise<void> {
    const texts = {
      'package.yaml': `labels: { tenant: acme, module: hire, version: '${version}' }\n${more}`,
      'channels.yaml': CHANNELS,
      ...flows,
    };
    const files = Object.entries(texts).map(([path, text]) => ({ path, text }));
    await engine.request('POST', '/admin/deployments', { files });
  }

  async function loggedWithin(duration: string): Promise<readonly string[]> {
    logged = [];
    await engine.advance(duration);
    return logged;
  }

  it('charges no fee at the old time of an extended hire, and then one for each day', async () => {
    await deploy(1, '', { 'flows/hire.yaml': HIRE });
    const variables = { until: '2027-12-07T10:00:00Z', payload: { id: 1 }, extension: { id: 1 } };
    const { instanceId } = await engine.request('POST', '/sutra/processes/hire/start', { variables });
    const path = `/sutra/instances/${instanceId}`;
    await engine.client.send('/extensions', { id: 1, until: '2027-12-09T10:00:00Z' });
    assert.deepEqual(await loggedWithin('P5D'), ['12-09T10:00', '12-10T10:00']);

    const timer = (await engine.request('GET', path)).waits.find(({ kind }) => kind === 'timer');
    await engine.request('POST', `${path}/timers/${timer.id}/set`, {
      at: '2027-12-11T18:00:00Z',
      reason: 'grace',
    });
    assert.deepEqual(await loggedWithin('P2D'), ['12-11T18:00', '12-12T10:00']);
    const history = JSON.stringify(await engine.request('GET', `${path}/history`));
    assert.match(history, /"command":"setTimer".*"timerMoved"/);

    await engine.request('POST', `${path}/variables`, { variables: { nextFee: null } });
    assert.deepEqual(await loggedWithin('P2D'), []);
    const { incidents } = await engine.request('GET', `/sutra/incidents?instanceId=${instanceId}`);
    assert.deepEqual(
      incidents.map(({ code }) => code),
      ['SUTRA.CORE.TIMER_VALUE_INVALID'],
    );
    const repair = { variables: { nextFee: '2027-12-16T10:00:00Z' }, types: { nextFee: 'date-time' } };
    await engine.request('POST', `${path}/variables`, repair);
    await engine.request('POST', `/admin/instances/${instanceId}/retry`, {});
    assert.deepEqual(await loggedWithin('P2D'), ['12-16T10:00']);

    await engine.request('POST', `/admin/instances/${instanceId}/pause`, { reason: 'dispute' });
    await engine.request('POST', `${path}/variables`, { variables: { nextFee: '2027-12-17T12:00:00Z' } });
    assert.equal((await loggedWithin('P1D')).length, 0);
    await engine.request('POST', `/admin/instances/${instanceId}/resume`, {});
    await engine.advance('PT1H');
    assert.deepEqual(logged, ['12-18T00:00']);
    await engine.client.send('/returns', { id: 1 });
    assert.deepEqual(await loggedWithin('PT47H'), []);
  });

  it('starts on open days, takes new holidays at a deployment, and has incidents after until', async () => {
    const starting = (every: string): string =>
      `steps: [{ start: { timer: { every: ${every}, calendar: office } } }, { call: log, input: { at: =now() } }]`;
    const flows = {
      'flows/hire.yaml': HIRE,
      'flows/daily.yaml': starting('0 9 * * *'),
      'flows/thrice.yaml': starting('R3/P1D'),
    };
    const office = (closed: string): string =>
      `calendars: { office: { zone: Europe/Berlin, closed: [${closed}], until: 2027-12-28 } }`;
    await deploy(2, office('2027-12-24'), flows);
    assert.deepEqual(await loggedWithin('PT36H'), ['12-20T08:00', '12-21T00:00', '12-21T08:00']);
    await deploy(3, office('2027-12-22, 2027-12-24'), flows);
    const later = ['12-23T00:00', '12-23T08:00', '12-27T00:00', '12-27T08:00', '12-28T08:00'];
    assert.deepEqual(await loggedWithin('P8D'), later);
    const { incidents } = await engine.request('GET', '/sutra/incidents?processId=daily');
    assert.deepEqual(
      incidents.map(({ code }) => code),
      ['SUTRA.CORE.CALENDAR_ENDED'],
    );
  });
});
