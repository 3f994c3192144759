/**
 * Calls every route that an operator, a viewer or a user may call, on things that carry a marker in a sensitive variable,
 * and looks for the marker in the answers, the log and the spans. The routes come from the route table. One that never
 * succeeds fails the test, until `SUBJECTS` and `REQUESTS` say how to call it.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { innerKeyOf } from '../../../../server/api/camunda/v8/keys.ts';
import { grantRows } from '../../../../server/api/http/grants.ts';
import { routeTable } from '../../../../server/api/route-table.ts';
import { Worker } from '../../../../worker/index.ts';
import { flowPackage } from '../../../features/perimeter/packages.ts';
import { anyDatabase } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { testDeps, testSettings } from '../../fixture.ts';
import { makers, MARKER, shop } from './marked.ts';

const ROLES = ['operator', 'viewer', 'user'];
const rolesOf = ({ grant }) =>
  ROLES.filter((role) => grantRows[grant].roles === 'all' || grantRows[grant].roles.includes(role));
const nameOf = ({ method, path }) => `${method} ${path}`;
const isReading = ({ method, grant }) => method === 'GET' || grant.endsWith('read');
const pick = (table, route) => table.find(([pattern]) => pattern.test(nameOf(route)))?.[1];

/** Routes that an operator may call, and that reach no instance and no message. */
const UNRELATED = [
  [
    /\/(runs|schedules)\/\{|\/runs$|\/sutra\/jobs|\/contracts\/\{/,
    'a job has no variables, so nothing in it can be declared sensitive',
  ],
  [/\/(releases|workers|uploads)\/\{|\/console\/assets\/|PUT \S+\/policy$/, 'it is about workers or files'],
];

const routes = routeTable(
  testDeps({ settings: { ...testSettings, compat: { camunda7: true, camunda8: true } } }),
).filter((route) => rolesOf(route).length > 0 && pick(UNRELATED, route) === undefined);

/** What the first parameter of a path stands for: makers of `marked.ts`. The first pattern that fits counts. */
const SUBJECTS = [
  [/\/instances\/\{id\}\/resume$/, ['paused']],
  [/\/instance-by-key$/, ['keyed']],
  [/\/requests\/\{/, ['ownRequest']],
  [/\/ad-hoc\//, ['adHoc']],
  [/\/element-instances\/\{/, ['userTask']],
  [/\/process-definitions\/\{/, ['definitionKey']],
  [/\/timers\//, ['sleeping']],
  [/\/interrupted-calls\//, ['interrupted']],
  [/\/resolution$/, ['failure']],
  [/\/incidents?\/\{/, ['failure', 'taskIncident']],
  [/\/job\/\{/, ['job']],
  [/\/activity-instance\/\{/, ['activity']],
  [/\/variable-instance\/\{|\/v2\/variables\/\{/, ['variable']],
  [/\}\/incidents\/search$/, ['stuck', 'failed']],
  [/\/rerun$/, ['ended']],
  [/\/move$/, ['running', 'named']],
  [/\/user-tasks\/\{tokenId/, ['asking']],
  [
    /^GET \S+\/(instances|process-instances?|execution|events)\/\{/,
    ['running', 'stuck', 'failed', 'ended', 'asking', 'named', 'notified'],
  ],
  [/\/(instances|process-instances?|execution)\/\{/, ['running', 'failed']],
  [/^GET \S+\/external-tasks?\/\{/, ['terminalTask', 'limitedTask']],
  [/\/external-tasks?\/\{|\/external-task\/retries/, ['terminalTask']],
  [/\/(user-tasks|task)\/\{/, ['userTask']],
  [/\/deliveries\/\{id\}\/renew/, ['delivery', 'request']],
  [/\/deliveries\/\{/, ['delivery']],
  [/\/dead-letters\/\{/, ['letter']],
  [/\/buffered-messages\/\{/, ['buffered']],
  [/\/data-stores\/\{/, ['record']],
  [/^GET \S+\/operations\/\{/, ['operation']],
  [/\/operations\/\{/, ['pausedOperation']],
  [/\/deployments?\/\{/, ['deployment']],
  [/\/process-definition\/\{/, ['definition']],
  [/\/decision-definition\/\{/, ['decision']],
  [/\/services\/\{/, ['service']],
  // The engine is not held, so its loop may fire one overdue time before the request comes.
  [/\/timer-starts\/.*skip$/, ['overdueStart', 'overdueStart']],
  [/\/timer-starts\/\{/, ['timerStart']],
  [/\/message$|\/messages\//, ['listening']],
];

/** The other parameters, by name. */
const PARAMETERS = { processId: 'pay', tenantId: 'test', elementId: 'look', decision: 'risk' };
const KEYS = [
  [/\/process-definition\//, 'free'],
  [/\/decision-definition\//, 'risk'],
];
const NAMES = [
  [/\/queries\//, ['echo']],
  [/\/data$/, ['file', 'copy']],
  [/./, ['card', 'copy', 'order', 'plain', 'step']],
];

const card = { card: MARKER };
const ASKED = { processId: 'apply', variables: { ...card, again: 'yes' } };
const typed = { card: { value: MARKER } };
const dryAndReal = (body) => [{ ...body, dryRun: true }, body];
const FILE = '--b\r\ncontent-disposition: form-data; name="data"\r\n\r\nx\r\n--b--\r\n';

/** The bodies to send, or the queries if they begin with `?`. A function gets the subject's id and the deployments. */
const REQUESTS = [
  [/^POST \/sutra\/requests$/, [ASKED]],
  [/^GET \/sutra\/instance-by-key/, ['?tenant=test&key=A-1', `?tenant=test&key=key ${MARKER}`]],
  [/^GET \/sutra\/timings/, ['?processId=pay']],
  [/^GET \/sutra\/(team|people)$/, ['?tenant=test']],
  [/\/team\/reassign$/, [{ tenant: 'test', from: 'ann', to: 'bob' }]],
  [/^GET \/sutra\/(instances|user-tasks)$/, ['', '?value=A-1', '?variable=order.id&value=A-1']],
  [/^(GET|DELETE) \S+\/data-stores\//, ['?tenant=test']],
  [/^GET \/sutra\/events/, ['?wait=false']],
  [/^(GET|DELETE) /, ['']],
  [/\/data-stores\//, [{ value: 1 }]],
  [/\/timers\/\S+\/set$/, dryAndReal({ at: '2099-01-01T00:00:00Z', reason: 'asked' })],
  [/\/instances\/\{id\}\/(cancel|retry|rerun|pause|resume)$/, dryAndReal({ reason: 'asked' })],
  [/instance\/suspended$/, [{ suspended: false, processDefinitionKey: 'pay' }]],
  [/\/suspended$/, [{ suspended: true }, { suspended: false }]],
  [/\/fire$/, dryAndReal({ reason: 'asked' })],
  [/\/move$/, dryAndReal({ moves: [{ from: 'work', to: 'lost' }] })],
  [
    /\/migrate$/,
    (_, { older }) => [
      ...dryAndReal({ deploymentId: older, elements: { work: 'none' } }),
      ...dryAndReal({ deploymentId: older }),
    ],
  ],
  [/^POST \/sutra\S+\/variables$/, dryAndReal({ variables: card })],
  [/^POST \/sutra\/operations$/, dryAndReal({ action: 'retry', filter: { value: MARKER } })],
  [/\/interrupted-calls\//, dryAndReal({ action: 'undo', result: card, reason: 'asked' })],
  [/\/resolve$/, [{ result: card }]],
  [/\/external-tasks\/\{id\}\/replay$/, [{ acknowledgeDuplicateRisk: true }]],
  [/\/dead-letters\/\{id\}\/replay$/, [{}, { body: { card: 'none' } }]],
  [/\/external-task\/retries$/, (id) => [{ retries: 1, externalTaskIds: [id] }]],
  [/\/retries$/, [{ retries: 1 }]],
  [/\/identity-links/, [{ type: 'candidate', userId: 'bob' }]],
  [/^PUT \/v2\S+\/variables$/, [{ variables: card, local: true }]],
  [/\/v2\S+\/modification$/, [{ activateInstructions: [{ elementId: 'lost' }] }]],
  [/\/migration$/, (_, { olderKey }) => [{ targetProcessDefinitionKey: olderKey }]],
  [/^PATCH /, [{ changeset: { priority: 1 } }]],
  [
    /\/modification$/,
    [{ instructions: [{ type: 'startBeforeActivity', activityId: 'lost' }], annotation: 'asked' }],
  ],
  [/\/priority$/, [{ priority: 1 }]],
  [/\/(assign|assignment)$/, [{ assignee: 'ann' }]],
  [/\/task\/\{id\}\/(claim|assignee)$/, [{ userId: 'ann' }]],
  [/^POST \/sutra\S*\/(start|conditions)$/, [{ variables: card }]],
  [/^POST \/admin\S*\/start$/, dryAndReal({ elements: ['work'], variables: card, importId: 'old-1' })],
  [/\/start$/, [{ variables: typed }]],
  [/\/decisions\/\{decision\}\/evaluate$/, [{ variables: { number: '1' } }]],
  [/\/evaluation$/, [{ decisionDefinitionId: 'risk', tenantId: 'test' }]],
  [/\/signal$/, [{ name: 'alarm', variables: typed }]],
  [/\/broadcast$/, [{ signalName: 'alarm', tenantId: 'test', variables: card }]],
  [/\/v2\/process-instances$/, [{ processDefinitionId: 'pay', tenantId: 'test', variables: card }]],
  [
    /\/message$/,
    (id) => [
      { messageName: 'paid', processInstanceId: id, resultEnabled: true, variablesInResultEnabled: true },
    ],
  ],
  [
    /\/messages\/publication$/,
    [{ name: 'unheard', correlationKey: MARKER, timeToLive: 600_000, variables: card, tenantId: 'test' }],
  ],
  [
    /\/messages\/batch$/,
    [{ path: '/orders', messages: [{ idempotencyKey: 'a', body: JSON.stringify(card) }] }],
  ],
  [/\/messages\/correlation$/, [{ name: 'orders', variables: { card: 'none' }, tenantId: 'test' }]],
  [/^PUT \S+ariables\/\{name\}$/, [{ value: 'typed' }]],
  [/^POST \/engine-rest\S+ariables$/, [{ modifications: typed }]],
  [/\/data$/, [FILE]],
  [/./, [{}]],
];

/** Requests whose answer must have the value, each with the reason. */
const DELIVERING = [
  [
    'a worker needs it',
    'worker',
    '/sutra/external-tasks/fetch-and-lock',
    { workerId: 'w', channels: ['work'], maxTasks: 1 },
  ],
  [
    'a worker needs it',
    'worker',
    '/engine-rest/external-task/fetchAndLock',
    { workerId: 'w', maxTasks: 1, topics: [{ topicName: 'work', lockDuration: 60_000 }] },
  ],
  [
    'a worker needs it',
    'worker',
    '/v2/jobs/activation',
    { type: 'work', timeout: 60_000, maxJobsToActivate: 1 },
  ],
];

const hasMarker = (value) => JSON.stringify(value).toLowerCase().includes(MARKER);
const around = (value) => JSON.stringify(value).match(new RegExp(`.{0,80}${MARKER}`, 'i'))?.[0];

describe('a sensitive value', { timeout: 180_000 }, () => {
  let admin, make, peer, worker;
  const [callers, deployments, spans] = [{}, {}, []];

  before(async () => {
    // The collector of spans, and a receiver that refuses each delivery and quotes it.
    peer = createServer((request, response) => {
      void text(request).then((body) => {
        if (request.url === '/hook') return response.writeHead(400).end(body);
        spans.push(body);
        return response.end();
      });
    });
    await once(peer.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${peer.address().port}`;
    const otel = {
      OTEL_EXPORTER_OTLP_ENDPOINT: url,
      OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
      OTEL_BSP_SCHEDULE_DELAY: '50',
    };
    const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true', SUTRA_OUTBOUND_ALLOW: url };
    const database = await anyDatabase()[0].open();
    Object.assign(process.env, otel);
    admin = await startSecured({ database, env }).finally(() => {
      for (const name of Object.keys(otel)) Reflect.deleteProperty(process.env, name);
    });
    const made = makers(admin);
    deployments.older = await admin.deploy(shop(url));
    await made.asking();
    const search = { filter: { processDefinitionId: 'pay' } };
    deployments.olderKey = (
      await admin.post('/v2/process-definitions/search', search)
    ).body.items[0].processDefinitionKey;
    deployments.active = await admin.deploy({
      ...shop(url, '2.0.0'),
      'forms/ask.json': '{ "properties": { "card": { "type": "string" }, "again": { "type": "string" } } }',
      'flows/apply.yaml': 'variables: { card: { sensitive: true } }\nsteps: [{ start: { form: ask } }, end]',
    });
    make = {
      ...made,
      paused: async () => {
        const id = await made.running();
        await admin.post(`/admin/instances/${id}/pause`, {});
        return id;
      },
      deployment: () => deployments.active,
      definition: async () => (await admin.get('/engine-rest/process-definition/key/free')).body.id,
      decision: async () => (await admin.get('/engine-rest/decision-definition/key/risk')).body.id,
      definitionKey: () => deployments.olderKey,
      ownRequest: async () => (await callers.operator.post('/sutra/requests', ASKED)).body.instanceId,
      service: () => 'limited',
      timerStart: () => 'yearly',
      overdueStart: () => database.knex.raw('UPDATE start_timer SET due_at = now()').then(() => 'yearly'),
      failure: () => firstOf('incident?processInstanceId', made.failed),
      taskIncident: () => firstOf('incident?processInstanceId', made.stuck),
      sleeping: async () =>
        (await admin.post('/sutra/processes/tell/start', { variables: card })).body.instanceId,
      job: () => firstOf('job?processInstanceId', made.failed),
      activity: () => firstOf('history/activity-instance?processInstanceId', made.running),
      variable: () => firstOf('variable-instance?processInstanceIdIn', made.running),
    };
    for (const role of [...ROLES, 'worker'])
      callers[role] = await principalWith(admin, [{ role }], role === 'user' ? { name: 'ann' } : {});
    worker = new Worker({
      baseUrl: admin.url,
      headers: callers.worker.headers,
      transport: 'stream',
      channels: {},
      queries: { echo: (query) => query },
    });
    await worker.start();
    await worker.ready();
  });
  after(async () => {
    await worker?.stop();
    await admin?.stop();
    peer.close().closeAllConnections();
  });

  async function firstOf(query, makeInstance) {
    return (await admin.get(`/engine-rest/${query}=${await makeInstance()}`)).body[0].id;
  }

  async function allOf(path, field, query = '') {
    const { body } = await admin.get(path + query);
    return [
      ...body[field],
      ...(body.nextCursor ? await allOf(path, field, `?cursor=${body.nextCursor}`) : []),
    ];
  }

  /** One path for each variable name. */
  async function pathsOf(route, id) {
    const tokenId = route.path.includes('{tokenId}') && (await admin.instance(id)).tokens[0].id;
    const waitId = route.path.includes('{waitId}') && (await admin.instance(id)).waits[0].id;
    const number = route.path.includes('{number}') && (await admin.instance(id)).interruptedCalls[0].number;
    const given = { ...PARAMETERS, tokenId, waitId, number, key: pick(KEYS, route) ?? 1 };
    const path =
      id === null
        ? route.path
        : route.path.replace(
            /\{\w+\}/,
            route.path.startsWith('/v2') && id.includes('-') ? innerKeyOf(id) : id,
          );
    const names = path.includes('{name}') ? pick(NAMES, route) : [null];
    const query = /^PUT \S+data-stores/.test(nameOf(route)) ? '?tenant=test' : '';
    return names.map(
      (name) => path.replaceAll(/\{(\w+)\}/g, (_, key) => ({ ...given, name })[key] ?? 'x') + query,
    );
  }

  async function* answersOf(route, roles, subjectOf) {
    for (const kind of pick(SUBJECTS, route) ?? [null]) {
      const id = kind && (await subjectOf(kind));
      const listed = pick(REQUESTS, route);
      const requests = typeof listed === 'function' ? listed(id, deployments) : listed;
      for (const path of await pathsOf(route, id)) {
        for (const request of requests) {
          const [query, body] = /^(GET|DELETE)$/.test(route.method)
            ? [request]
            : ['', route.body ? request : undefined];
          const headers = body === FILE ? { 'content-type': 'multipart/form-data; boundary=b' } : {};
          for (const role of roles) yield await callers[role].call(route.method, path + query, body, headers);
        }
      }
    }
  }

  async function walk(some, rolesFor, subjectOf) {
    const faults = new Set();
    for (const route of some) {
      const answers = [];
      for await (const answer of answersOf(route, rolesFor(route), subjectOf)) answers.push(answer);
      for (const { headers, body } of answers)
        if (hasMarker([...headers, body])) faults.add(`${nameOf(route)} shows ${around([...headers, body])}`);
      if (!answers.some(({ status }) => status < 300))
        faults.add(`${nameOf(route)} never succeeds: ${JSON.stringify(answers[0].body)}`);
    }
    assert.deepEqual([...faults], []);
  }

  it('is in no answer of a route that reads', async () => {
    const subjects = {};
    for (const [kind, one] of Object.entries(make))
      if (kind !== 'pausedOperation') subjects[kind] = await one();
    const modifications = { plain: { value: 1 }, file: { type: 'Bytes', value: 'eA==' } };
    await admin.post(`/engine-rest/process-instance/${subjects.running}/variables`, { modifications });
    // An operator has every right of a viewer.
    const strongest = (route) => rolesOf(route).filter((role) => role !== 'viewer');
    // Whoever may complete a user task sees what its form and title name.
    const rolesFor = (route) =>
      pick(SUBJECTS, route)?.includes('userTask') && rolesOf(route).includes('viewer')
        ? ['viewer']
        : strongest(route);
    await walk(routes.filter(isReading), rolesFor, (kind) => subjects[kind]);
  });

  it('is found by no search, and neither is a copy of it', async () => {
    const countOf = async (path) => {
      const { status, body } = await callers.viewer.get(path);
      assert.equal(status, 200, JSON.stringify(body));
      return body.count ?? (body.instances ?? body.userTasks ?? body).length;
    };
    const id = await make.asking();
    await admin.post(`/sutra/instances/${id}/variables`, { variables: { plain: 'shown' } });
    const searches = (name, value) => [
      ...['instances', 'user-tasks'].flatMap((list) => [
        `/sutra/${list}?value=${value}`,
        `/sutra/${list}?variable=${name}&value=${value}`,
      ]),
      ...[`eq_${value}`, `like_${value.slice(0, 4)}%25`, 'gt_a'].flatMap((test) =>
        ['', '/count'].flatMap((end) => [
          `/engine-rest/process-instance${end}?processInstanceIds=${id}&variables=${name}_${test}`,
          `/engine-rest/history/process-instance${end}?processInstanceIds=${id}&variables=${name}_${test}`,
          `/engine-rest/variable-instance${end}?processInstanceIdIn=${id}&variableValues=${name}_${test}`,
        ]),
      ),
    ];
    for (const path of searches('plain', 'shown')) assert.equal(await countOf(path), 1, path);
    for (const path of [...searches('card', MARKER), ...searches('copy', MARKER)])
      assert.equal(await countOf(path), 0, path);
    for (const [name, $like, count] of [
      ['plain', '*show*', 1],
      ['card', '*', 0],
      ['copy', '*', 0],
      ['order', '*card*', 0],
    ]) {
      const own = { processInstanceKey: innerKeyOf(id) };
      for (const [path, filter] of Object.entries({
        variables: { name, value: { $like } },
        'process-instances': { variables: [{ name, value: { $like } }] },
      })) {
        const { body } = await callers.viewer.post(`/v2/${path}/search`, { filter: { ...own, ...filter } });
        assert.equal(body.page.totalItems, count, `${path} ${name}`);
      }
    }
  });

  it("correlates a message by Camunda's correlationKeys like any other value", async () => {
    for (const name of ['card', 'copy']) {
      const processInstanceId = await make.listening();
      const send = async (value) => {
        const message = { messageName: 'paid', processInstanceId, correlationKeys: { [name]: { value } } };
        return (await callers.operator.post('/engine-rest/message', message)).status;
      };
      assert.deepEqual([await send('card-0000-0000'), await send(MARKER)], [400, 204], name);
    }
  });

  it('is not confirmed by the dry run of a guess', async () => {
    const id = await make.listening();
    const changesBy = async (variables) => {
      const path = `/sutra/instances/${id}/variables`;
      return (await callers.operator.post(path, { variables, dryRun: true })).body.preview.changes;
    };
    for (const [name, right, wrong] of [
      ['card', MARKER, 'other'],
      ['copy', MARKER, 'other'],
      ['order', { id: 'A-1', note: `for ${MARKER}` }, { id: 'A-1', note: 'other' }],
    ])
      for (const value of [right, wrong])
        assert.deepEqual(await changesBy({ [name]: value }), [
          { kind: 'variableChanged', elementId: 'listen', name },
        ]);
    assert.deepEqual(await changesBy({ step: 1 }), []);
  });

  it('is named as the cause of each hidden variable', async () => {
    const { body } = await callers.viewer.get(`/sutra/instances/${await make.listening()}`);
    assert.deepEqual(body.variables, {
      step: 1,
      wallet: { card: { withheld: 'card' } },
      order: { id: 'A-1', note: { withheld: 'card' } },
    });
    assert.deepEqual(body.hiddenBy, { card: 'card', copy: 'card', businessKey: 'businessKey' });
  });

  it('is in no answer of a route that changes something, dry runs and refusals included', async () => {
    // The first call uses its subject up, so the one with the most rights makes it.
    await walk(
      routes.filter((route) => !isReading(route)),
      () => ['operator'],
      (kind) => make[kind](),
    );
  });

  it('is in no history, after all those changes', async () => {
    for (const { id } of await allOf('/sutra/instances', 'instances')) {
      const { body } = await callers.viewer.get(`/sutra/instances/${id}/history`);
      assert.equal(around(body), undefined);
    }
  });

  it('is in no refusal of a sender, and in no failure that a sender waits for', async () => {
    for (const [path, body] of [
      ['/orders', card],
      ['/orders', `{"card": ${MARKER}}`],
      ['/paid', card],
      ['/doomed', card],
    ]) {
      const answer = await callers.operator.post(path, body);
      assert.ok(answer.status === 400 || answer.status === 422, path);
      assert.equal(around(answer.body), undefined);
    }
  });

  it('leaves the keys of messages in sight if no key of their module mentions it', async () => {
    const channels = ['name: in, transport: http, bind: POST /in, ack-mode: on-persist, buffer: PT1H'];
    const wait =
      'variables: { card: { sensitive: true } }\nsteps: [{ wait: in, alias: { id: =payload.id } }]';
    await admin.deploy(flowPackage(channels, { wait }, 'plain'));
    await admin.post('/in', { id: 'A-1', ...card });
    const { messages } = (await callers.operator.get('/admin/buffered-messages?module=plain')).body;
    assert.deepEqual(messages[0].correlationKeys, ['A-1']);
  });

  it('reaches those who need it', async () => {
    for (const [reason, role, path, request] of DELIVERING) {
      await make.running();
      const { body } = await callers[role].post(path, request);
      assert.ok(hasMarker(body), JSON.stringify({ path, reason, body }));
    }
    // Somebody must be able to correct these.
    for (const path of [`/admin/dead-letters/${await make.letter()}`, '/admin/buffered-messages'])
      assert.ok(hasMarker((await admin.get(path)).body), path);
  });

  it('is in the answer to whoever starts an instance and asks for its variables', async () => {
    for (const [path, request] of [
      ['/engine-rest/process-definition/key/short/start', { variables: typed, withVariablesInReturn: true }],
      [
        '/v2/process-instances',
        { processDefinitionId: 'short', tenantId: 'test', variables: card, awaitCompletion: true },
      ],
    ]) {
      const { status, body } = await callers.operator.post(path, request);
      assert.deepEqual([status, 'step' in body.variables, hasMarker(body)], [200, true, true], path);
    }
  });

  it('is in no log line, span or audit entry', async () => {
    const last = await make.failed();
    await eventually(() => spans.some((batch) => batch.includes(last)));
    const audit = await allOf('/admin/audit', 'entries');
    for (const written of [admin.log.lines, spans, audit]) assert.equal(around(written), undefined);
  });
});
