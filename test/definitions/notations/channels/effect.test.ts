import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { channelOfTask } from '../../../../definitions/model/package-model.ts';
import { effectOf } from '../../../../definitions/notations/channels/channel-effect.ts';
import { contractDocumentOf, contractTermsOf } from '../../../../definitions/package/contract-document.ts';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { filesOf } from '../../package/scenarios/scenario-package.ts';

const PULL = 'transport: pull';
const HTTP = 'transport: http, bind: "https://bank.example/pay"';
const GET = `${HTTP}, request: { method: GET }`;
const BROKER = 'transport: nats, bind: "nats://broker.example", subject: pay, direction: outbound';
const LOCAL = 'transport: local';

function compile(keys: string, { effect = '', name = 'pay', called = name }: Record<string, string> = {}) {
  const defaults = effect === '' ? '' : `defaults: { task: { effect: ${effect} } }`;
  return compilePackage(
    filesOf({
      'package.yaml': 'labels: { tenant: t, module: m, version: "1" }',
      'channels.yaml': `${defaults}\nchannels: [{ name: "${name}", ${keys} }]`,
      'flows/p.yaml': called === name ? 'steps: [{ set: { a: 1 } }]' : `steps: [{ call: "${called}" }]`,
    }),
    {},
  );
}

function effectIn(keys: string, options: Record<string, string> = {}) {
  const { model, findings } = compile(keys, options);
  assert.ok(model, JSON.stringify(findings));
  return effectOf(channelOfTask(model, options.called ?? options.name ?? 'pay'));
}

const errorsOf = (keys: string) =>
  compile(keys).findings.flatMap(({ severity, message }) => (severity === 'error' ? message : []));

describe('the effect of a channel', () => {
  for (const [keys, effect] of [
    [PULL, 'undeclared'],
    [`${PULL}, task: { effect: unknown }`, 'undeclared'],
    [`${PULL}, task: { effect: harmless }`, 'harmless'],
    [`${PULL}, task: { effect: harmless, lost-lock: spends }`, 'harmless'],
    [`${PULL}, task: { effect: idempotent }`, 'guarded'],
    [`${PULL}, task: { effect: once }`, 'guarded'],
    [HTTP, 'guarded'],
    [`${HTTP}, effect: harmless`, 'harmless'],
    [`${HTTP}, effect: idempotent, key-lifetime: PT1H`, 'guarded'],
    [GET, 'harmless'],
    [`${GET}, effect: idempotent`, 'guarded'],
    [`${GET}, effect: once`, 'guarded'],
    [BROKER, 'undeclared'],
    [`${BROKER}, effect: harmless`, 'harmless'],
    [`${BROKER}, effect: idempotent`, 'guarded'],
    [LOCAL, 'undeclared'],
    [`${LOCAL}, effect: harmless`, 'harmless'],
    [`${LOCAL}, effect: idempotent`, 'guarded'],
  ] as const) {
    it(`is ${effect} with ${keys}`, () => assert.equal(effectIn(keys), effect));
  }

  it('comes from the defaults for workers and functions, unless the channel has its own', () => {
    assert.equal(effectIn(PULL, { effect: 'harmless', name: 'pay@2' }), 'harmless');
    assert.equal(effectIn(`${PULL}, task: { lost-lock: spends }`, { effect: 'harmless' }), 'harmless');
    assert.equal(effectIn(PULL, { effect: 'harmless', called: 'registered:score' }), 'harmless');
    assert.equal(effectIn(`${PULL}, task: { effect: once }`, { effect: 'harmless' }), 'guarded');
    assert.equal(effectIn(`${PULL}, task: { effect: harmless }`, { effect: 'once' }), 'harmless');
    assert.equal(effectIn(HTTP, { effect: 'harmless' }), 'guarded');
  });

  it('is no part of the contract if it is harmless, so workers and versions notice nothing', () => {
    const contractOf = (keys: string) => {
      const { model } = compile(keys, { name: 'pay@1' });
      const channel = model?.channels.get('pay@1');
      assert.ok(model && channel);
      return [contractDocumentOf(model, channel), contractTermsOf(channel), channel.task?.contract];
    };
    assert.deepEqual(contractOf(`${PULL}, task: { effect: harmless }`), contractOf(PULL));
    assert.deepEqual(
      contractOf(`${PULL}, task: { effect: harmless, timeout: PT1M }`),
      contractOf(`${PULL}, task: { timeout: PT1M }`),
    );
    assert.notDeepEqual(contractOf(`${PULL}, task: { effect: idempotent }`), contractOf(PULL));
  });

  it('is not missed by a job if the defaults say harmless', () => {
    assert.deepEqual(compile(PULL, { effect: 'harmless' }).model?.defaultsThatJobsLack, []);
    assert.deepEqual(compile(PULL, { effect: 'idempotent' }).model?.defaultsThatJobsLack, ['effect']);
  });

  for (const [keys, message] of [
    [`${PULL}, effect: harmless`, /as in task: \{ effect: harmless \}\.$/],
    [`${HTTP}, task: { effect: harmless }`, /so write effect: harmless beside transport\.$/],
    [`${BROKER}, task: { effect: idempotent }`, /so write effect: idempotent beside transport\.$/],
    [`${BROKER}, effect: once`, /may deliver a message twice; .* write effect: idempotent\.$/],
    [`${LOCAL}, effect: once`, /write effect: idempotent\.$/],
    ['transport: http, effect: harmless', /is for channels that send; this one is inbound\.$/],
  ] as const) {
    it(`is refused with ${keys}`, () => {
      const [first = '', ...others] = errorsOf(keys);
      assert.match(first, message);
      assert.deepEqual(others, []);
    });
  }
});
