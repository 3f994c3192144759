/** Every API through which a worker can end an attempt. Each answers `ok`, or the end of our error code. */
import { randomUUID } from 'node:crypto';
import { keyOf } from '../../../server/api/camunda/v8/keys.ts';
import { eventually } from '../../support/eventually.ts';
import { created, digestOf } from '../../support/releases.ts';

export const ALL_APIS = {
  SUTRA_COMPAT_CAMUNDA7: 'true',
  SUTRA_COMPAT_CAMUNDA8: 'true',
  SUTRA_COMPAT_WEAVE: 'true',
};

/** The name of a stage's channel, which Weave wants with a version. */
export const JOB = 'job@1.0.0';

const tail = (code) => code?.split('.').at(-1) ?? 'ok';

/** With the reason, if the refusal has one. */
export const shown = ({ code, attributes }) => [tail(code), attributes?.reason ?? []].flat().join(' ');

/** @param send answers the body of the response */
function native(stage, send) {
  const call = async (...parts) => shown(await send(...parts));
  return {
    hasToken: true,
    hasReason: true,
    take: () => stage.take(JOB),
    complete: (task, text) => call(task, 'complete', { result: { text }, completionId: 'c' }),
    bpmnError: (task, errorMessage) => call(task, 'bpmn-error', { errorCode: 'NO', errorMessage }),
    fail: (task, text) =>
      call(task, 'failure', { errorMessage: text, errorDetails: text, retryTimeout: 'PT0S' }),
    failWithCode: (task, errorMessage) =>
      call(task, 'failure', { errorMessage, code: 'BUSY', retryTimeout: 'PT0S' }),
    unlock: (task) => call(task, 'unlock', {}),
  };
}

export const doors = {
  native: (stage) => native(stage, async (...parts) => (await stage.call(...parts)).body),

  batch(stage) {
    const door = native(stage, async ({ id, lockToken }, verb, fields) => {
      const tasks = [{ id: randomUUID() }, { id, lockToken, ...fields }];
      const { body } = await stage.engine.post(`/sutra/external-tasks/${verb}`, {
        workerId: 'worker-1',
        tasks,
      });
      return body.tasks?.[1].error ?? body;
    });
    return { ...door, bpmnError: null, unlock: null };
  },

  async stream(stage, openStream) {
    const stream = await openStream({ workerId: 'worker-1', channels: [stage.channel(JOB)] });
    return native(stage, async (task, verb, fields) => (await stream.call(verb, task, fields)).body);
  },

  camunda7(stage) {
    const call = async ({ id }, verb, fields) => {
      const body = fields && { workerId: 'worker-1', ...fields };
      const { headers } = await stage.engine.post(`/engine-rest/external-task/${id}/${verb}`, body);
      return tail(headers.get('sutra-code'));
    };
    return {
      take: () => stage.take(JOB),
      complete: (task, value) => call(task, 'complete', { variables: { text: { value, type: 'String' } } }),
      bpmnError: (task, errorMessage) => call(task, 'bpmnError', { errorCode: 'NO', errorMessage }),
      fail: (task, text) => call(task, 'failure', { errorMessage: text, errorDetails: text, retries: 1 }),
    };
  },

  camunda8(stage) {
    const call = async ({ id }, verb, fields) =>
      tail((await stage.engine.post(`/v2/jobs/${keyOf(id)}/${verb}`, fields)).body.code);
    return {
      take: () => stage.take(JOB),
      complete: (task, text) => call(task, 'completion', { variables: { text } }),
      bpmnError: (task, errorMessage) => call(task, 'error', { errorCode: 'NO', errorMessage }),
      fail: (task, errorMessage) => call(task, 'failure', { errorMessage, retries: 1 }),
    };
  },

  async weave(stage, _, terms) {
    const post = (path, body) =>
      stage.engine.post(`/api/v1/tenants/acme/projects/${stage.module}/environments/default/${path}`, body);
    const capability = {
      ...{ taskType: `${stage.module}-job`, taskVersion: '1.0.0', inputSchema: {}, outputSchema: {} },
      ...{ sideEffect: terms === 'once' ? 'non_idempotent' : 'idempotent', timeoutSeconds: 600 },
    };
    const release = await created(
      post('worker-releases', { image_digest: digestOf(stage.module), capabilities: [capability] }),
    );
    const worker = await created(
      post('workers', { release_id: release.id, task_types: [stage.channel(JOB)], capacity: 10 }),
    );
    const call = async (path, body) => tail(/\[([\w.]+)\]$/.exec((await post(path, body)).body.message)?.[1]);
    const fail = ({ proof, id }, outcome) =>
      call('tasks/fail', { lease: proof, error: { completion_id: id, code: 'BUSY', outcome } });
    return {
      hasToken: true,
      post,
      async take() {
        const claim = () => post('tasks/claim', { worker_id: worker.id, limit: 1 });
        const { proof } = await eventually(async () => (await claim()).body[0]);
        const lock = { workerId: worker.id, lockToken: proof.token.replace(/^\d+\./, '') };
        return { id: proof.task_id, proof, lock };
      },
      complete: ({ proof, id }, text) =>
        call('tasks/complete', { lease: proof, completion_id: id, output: { text } }),
      fail: (task) => fail(task, 'unknown'),
    };
  },
};
