import assert from 'node:assert/strict';

export const TASKS = '/sutra/user-tasks';

/** One user task whose settings are variables. A task for nobody would be an incident. */
export const ASK = `variables: { assignee: {}, users: {}, groups: {}, due: {}, priority: {} }
steps:
  - id: task
    user-task: Ask
    assignee: =assignee
    candidate-users: =users
    candidate-groups: =if assignee = null and users = null and groups = null then "others" else groups
    due: =due
    priority: =priority
    output: answer
`;

export function packageOf(module, files, { tenant = 'acme', version = '1.0.0' } = {}) {
  return {
    'package.yaml': `labels: { tenant: ${tenant}, module: ${module}, version: '${version}' }`,
    ...files,
  };
}

export async function list(engine, query = '') {
  const { status, body } = await engine.get(`${TASKS}?${query}`);
  assert.equal(status, 200, JSON.stringify(body));
  return body.userTasks;
}

/** Starts the process, and returns its first user task. */
export async function open(engine, processId, variables = {}, tenant = 'acme') {
  const { body } = await engine.post(`/sutra/processes/${processId}/start?tenant=${tenant}`, { variables });
  assert.ok(body.instanceId, JSON.stringify(body));
  const [task] = await list(engine, `instanceId=${body.instanceId}`);
  return task;
}

/** Makes the module's tasks as release 0.1.0 left them: their waits have no settings, and they are in no list. */
export async function storeAsReleased({ knex }, module) {
  await knex.raw(
    `UPDATE instance SET snapshot = regexp_replace(snapshot, ',"task":\\{[^}]*\\}', '') WHERE module = ?`,
    [module],
  );
  await knex('user_task').where({ module }).delete();
  await knex('backfill').insert({ name: 'instance-search', format: 2 });
}

export const act = (engine, { id }, action, body = {}) => engine.post(`${TASKS}/${id}/${action}`, body);

/** The status of a success, or the code of a refusal. */
export async function outcomeOf(pending) {
  const { status, body } = await pending;
  return status < 300 ? status : body.code;
}

export const idsOf = (tasks) => tasks.map(({ id }) => id);
