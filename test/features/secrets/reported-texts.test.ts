/** All that comes back about a request is hidden whole if the request held a secret, and is shown otherwise. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { describe, it } from 'node:test';
import { readLastErrors } from '../../../engine/store/tasks/last-errors.ts';
import { listen } from '../../support/lines.ts';
import { HIDDEN, look, Payments, QUOTE, variables } from './payments.ts';

const withCard = { number: '=card' };
const withItem = { item: '=item' };

describe('the texts that come back about a request', () => {
  const payments = new Payments();
  const shownTask = ({ id }) => payments.get(`/sutra/external-tasks/${id}`);
  const attemptsOf = async (id) => JSON.stringify(await payments.get(`/sutra/instances/${id}/attempts`));

  async function begin(name, step, channels = []) {
    await payments.deploy(name, { [name]: { variables, steps: [step, look] } }, channels);
    return payments.start(name);
  }

  async function complain(task) {
    await payments.report(task, 'progress', { progress: { at: QUOTE } });
    await payments.report(task, 'publish', { values: [QUOTE, { note: QUOTE }] });
    const failure = {
      code: 'E-4111-1111',
      errorMessage: QUOTE,
      errorDetails: `at ${QUOTE}`,
      retryable: false,
    };
    await payments.report(task, 'failure', failure);
    return task;
  }

  const fail = async (name) => complain(await payments.engine.fetchTask(name));

  const withoutMarks = (table, id) =>
    payments.database
      .knex(table)
      .where({ instance_id: id })
      .update({ policy: payments.database.knex.raw("policy - 'secrets'") });

  it('are hidden if a task held a secret, and its row keeps the error', async () => {
    const id = await begin('held', { call: 'held', input: withCard });
    const task = await fail('held');
    const { lastError, lastErrorDetails } = await shownTask(task);
    assert.deepEqual([lastError, lastErrorDetails], [HIDDEN, HIDDEN]);
    assert.equal((await payments.incidentOf(id)).message, HIDDEN);
    await payments.assertHidden(id);
    const [{ kind, message, details }] = await readLastErrors(payments.database, id);
    assert.deepEqual([kind, message, details], ['task', QUOTE, `at ${QUOTE}`]);
    await payments.post(`/admin/external-tasks/${task.id}/retries`, { retries: 1 });
    await payments.engine.complete(await payments.engine.fetchTask('held'), {});
    await payments.assertHidden(id);
  });

  it('are shown if it held none, whatever they resemble', async () => {
    const id = await begin('clean', { call: 'clean', input: withItem });
    assert.equal((await shownTask(await fail('clean'))).lastError, QUOTE);
    assert.equal((await payments.incidentOf(id)).message, QUOTE);
    assert.match(await attemptsOf(id), /E-4111-1111/);
    assert.match(JSON.stringify(await payments.get(`/sutra/events/${id}?wait=false`)), /no funds/);
  });

  it('keep a code that the model names', async () => {
    const step = {
      try: [{ call: 'named', input: withCard }],
      'on-error': [{ code: 'NO_FUNDS', steps: [{ set: { isRefused: true } }] }],
    };
    const id = await begin('named', step);
    await payments.report(await payments.engine.fetchTask('named'), 'bpmn-error', {
      errorCode: 'NO_FUNDS',
      errorMessage: QUOTE,
    });
    await payments.assertHidden(id);
    assert.match(JSON.stringify(await payments.get(`/sutra/instances/${id}/history`)), /NO_FUNDS/);
  });

  it('are hidden in the resolution of an operator', async () => {
    const id = await begin('resolved', { call: 'resolved', input: withCard });
    const task = await fail('resolved');
    const outcome = { errorCode: 'E-4111-1111', errorMessage: QUOTE, reason: QUOTE };
    await payments.post(`/admin/external-tasks/${task.id}/resolve`, outcome);
    await payments.assertHidden(id);
  });

  for (const [name, input, expected] of [
    ['late-held', withCard, HIDDEN],
    ['late-clean', withItem, QUOTE],
  ] as const)
    it(`follow the request after its task was withdrawn: ${name}`, async () => {
      const id = await begin(name, { call: name, input });
      const task = await payments.engine.fetchTask(name);
      await payments.post(`/sutra/instances/${id}/cancel`, {});
      const report = { workerId: 'worker-1', lockToken: task.lockToken, errorMessage: QUOTE };
      await payments.engine.post(`/sutra/external-tasks/${task.id}/failure`, report);
      assert.ok((await attemptsOf(id)).includes(expected));
    });

  it('are hidden once a migration has declared a secret', async () => {
    const steps = [{ call: 'later', input: withCard }, look];
    await payments.deploy('later', { later: { steps } });
    const id = await payments.start('later');
    const deploymentId = await payments.deploy('later', { later: { variables, steps } }, [], 2);
    await payments.post(`/admin/instances/${id}/migrate`, { deploymentId });
    assert.equal((await shownTask(await fail('later'))).lastError, HIDDEN);
    assert.doesNotMatch(await payments.read(id), /no funds/);
  });

  it('are hidden if an earlier release has stored the task without marks', async () => {
    const id = await begin('old', { call: 'old', input: withItem });
    await withoutMarks('external_task', id);
    assert.match((await shownTask(await fail('old'))).lastError, /^\[withheld\] \(it may tell a secret/);
    await payments.assertHidden(id);
  });

  for (const [name, step, text] of [
    ['call-held', { call: 'peer', input: withCard }, HIDDEN],
    ['send-held', { send: 'peer', body: '={number: card}' }, HIDDEN],
    ['call-clean', { call: 'peer', input: withItem }, QUOTE],
  ] as const)
    it(`keep the status of a remote service: ${name}`, async (t) => {
      const port = await listen(
        t,
        createServer((_, response) => response.writeHead(402).end(QUOTE)),
      );
      const id = await begin(name, step, [
        { name: 'peer', transport: 'http', bind: `http://127.0.0.1:${port}/` },
      ]);
      const { message, subjectId } = await payments.incidentOf(id);
      const [{ lastError }] = (await payments.get(`/sutra/deliveries?instanceId=${id}`)).deliveries;
      for (const shown of [message, lastError]) assert.equal(shown, `the peer answered 402: ${text}`);
      assert.equal(
        (await readLastErrors(payments.database, id))[0].message,
        `the peer answered 402: ${QUOTE}`,
      );
      if (text === QUOTE) return;
      await payments.assertHidden(id);
      await payments.post(`/admin/deliveries/${subjectId}/resolve`, {
        reason: QUOTE,
        ...('call' in step && { result: { note: QUOTE } }),
      });
      await payments.assertHidden(id);
    });

  it('leave the marks of a request that comes back without a result', async () => {
    const id = await begin('echo', { call: 'echo', input: { ...withCard, ...withItem }, output: 'answer' });
    await payments.report(await payments.engine.fetchTask('echo'), 'complete', {});
    const { answer } = (await payments.engine.instance(id)).variables;
    assert.deepEqual(answer, { number: { withheld: 'card' }, item: 'teapot' });
  });
});
