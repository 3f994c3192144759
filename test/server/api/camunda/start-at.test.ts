/** Instances that begin at named elements: natively, in both Camunda APIs, and by `sutra import-instances`. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { linesOf } from '../../../../cli/import/import-lines.ts';
import { purgeInbox } from '../../../../engine/store/maintenance/purge.ts';
import { contentsOf } from '../../../engine/intake/stored-rows.ts';
import { testDatabases } from '../../../support/database.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { programArguments } from '../../../support/program.ts';
import {
  chain,
  clientOf,
  deployModels,
  eight,
  element,
  external,
  job,
  seven,
  typed,
} from './small-models.ts';
import { startCamunda8 } from './v8/fixture.ts';

const timer =
  '<bpmn:timerEventDefinition><bpmn:timeDuration>P9D</bpmn:timeDuration></bpmn:timerEventDefinition>';
const input =
  '<camunda:inputOutput><camunda:inputParameter name="twice">${amount * 2}</camunda:inputParameter></camunda:inputOutput>';
const inside = (start, first, more) => element('startEvent', start) + chain(start, first) + more;
const aborted = element('startEvent', 'abort', '', '', '<bpmn:messageEventDefinition messageRef="m"/>');

const sevens = [
  seven(
    'claim',
    'fork',
    [
      element('parallelGateway', 'fork'),
      element('parallelGateway', 'join'),
      external('score'),
      element(
        'subProcess',
        'sub',
        '',
        input,
        inside('in', 'ask', external('ask') + external('judge') + chain('ask', 'judge')),
      ),
      element('boundaryEvent', 'late', 'attachedToRef="sub"', '', timer),
      element('callActivity', 'c', 'calledElement="payout"', '<camunda:in source="amount" target="sum"/>'),
      element(
        'subProcess',
        'each',
        '',
        '',
        `<bpmn:multiInstanceLoopCharacteristics camunda:collection="items"/>${inside('one', 'item', external('item'))}`,
      ),
      element(
        'subProcess',
        'handler',
        'triggeredByEvent="true"',
        '',
        aborted + chain('abort', 'undo') + external('undo'),
      ),
      external('chase'),
      chain('fork', 'score', 'join', 'c', 'each') + chain('fork', 'sub', 'join') + chain('late', 'chase'),
    ].join(''),
    '<bpmn:message id="m" name="abort"/>',
  ),
  seven(
    'payout',
    'book',
    external('book') +
      element('intermediateCatchEvent', 'rest', '', '', timer) +
      external('pay') +
      chain('book', 'rest', 'pay'),
  ),
];

test('a file that is not JSON lines is refused as a whole', () => {
  for (const text of ['[{}]', '{\r\n"a": 1\r\n}', ' \n'])
    assert.throws(() => linesOf(Buffer.from(text)), { code: 'SUTRA.CLI.IMPORT_INVALID' });
  assert.deepEqual(linesOf(Buffer.from('\ufeff{}\r\n\r\n{}\r\n', 'utf16le')), [
    { line: 1, text: '{}' },
    { line: 3, text: '{}' },
  ]);
});

for (const target of testDatabases()) {
  test(`only an operator of the process may name elements, on ${target.name}`, async (t) => {
    const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };
    const admin = await startSecured({ database: await target.open(), env });
    t.after(() => admin.stop());
    await deployModels(admin, 'seven', sevens);
    const statuses = async (...grants) => {
      const caller = await principalWith(admin, grants);
      const answers = [
        await caller.post('/admin/processes/payout/start', { elements: ['pay'] }),
        await caller.post('/engine-rest/process-definition/key/payout/start', {
          startInstructions: [{ type: 'startBeforeActivity', activityId: 'pay' }],
        }),
        await caller.post('/v2/process-instances', {
          processDefinitionId: 'payout',
          startInstructions: [{ elementId: 'pay' }],
        }),
      ];
      return answers.map(({ status }) => status);
    };
    assert.deepEqual(await statuses({ role: 'producer' }), [403, 403, 403]);
    assert.deepEqual(
      await statuses({ role: 'producer' }, { role: 'operator', tenant: 'other' }),
      [404, 404, 404],
    );
    assert.deepEqual(await statuses({ role: 'operator', tenant: 'default' }), [201, 200, 200]);
  });

  describe(`a start at elements on ${target.name}`, () => {
    let engine, api, database;
    before(async () => {
      database = await target.open();
      engine = await startCamunda8(database, { SUTRA_COMPAT_CAMUNDA7: 'true' });
      api = clientOf(engine);
      await deployModels(engine, 'seven', sevens);
      await deployModels(engine, 'eight', [
        eight('order', 'pick', job('pick') + job('pack') + chain('pick', 'pack')),
      ]);
    });
    after(() => engine.stop());

    const startAt = (body) =>
      api.send('POST', '/admin/processes/claim/start', { variables: { amount: 4 }, ...body });
    const started = async (body) => {
      const answer = await startAt(body);
      assert.equal(answer.status, 201, JSON.stringify(answer.body));
      return answer.body.instanceId;
    };
    const at = async (id) => (await engine.instance(id)).tokens.map(({ elementId }) => elementId);
    const reaches = (id, elementId) =>
      engine.until(id, ({ tokens }) => tokens.some((token) => token.elementId === elementId));
    const cancel = (id) => api.rest('DELETE', `process-instance/${id}`);

    test('enters the sub-process with its inputs, and gives a join the token that the other branch cannot bring', async () => {
      const id = await started({ elements: ['join', 'judge'], businessKey: 'c-1' });
      assert.deepEqual(await api.ids('process-instance?businessKey=c-1'), [id]);
      assert.deepEqual([await api.take('ask'), await api.take('score')], [[], []]);
      const [task] = await api.take('judge');
      assert.equal(task.variables.twice.value, 8);
      await api.complete(task);
      assert.deepEqual(await at(id), ['c', 'book']);
      await api.rest('POST', 'message', { messageName: 'abort', businessKey: 'c-1' });
      assert.deepEqual(await at(id), ['handler', 'undo']);
      await cancel(id);
    });

    test('keeps the due dates of timers, also in a called process', async () => {
      const timers = { late: '2020-01-01T10:00:00.000+0100' };
      const overdue = await started({ elements: ['ask'], timers });
      await reaches(overdue, 'chase');
      const called = { elements: ['rest'], variables: { iban: 'X' }, timers: { rest: timers.late } };
      const id = await started({ elements: ['c'], calls: { c: called } });
      await reaches(id, 'pay');
      const [{ variables, processInstanceId }] = await api.take('pay');
      assert.deepEqual(
        [variables.sum.value, variables.iban.value, processInstanceId === id],
        [4, 'X', false],
      );
      assert.deepEqual(await api.take('book'), []);
      await Promise.all([overdue, id].map(cancel));
    });

    test('begins inside an event sub-process, which then ends the instance', async () => {
      const id = await started({ elements: ['undo'] });
      assert.deepEqual(
        (await engine.instance(id)).waits.map(({ kind }) => kind),
        ['call'],
      );
      await api.complete((await api.take('undo'))[0]);
      assert.equal((await engine.instance(id)).status, 'completed');
    });

    test('a refusal and a dry run leave nothing behind', async () => {
      const { instance, inbox, alias, external_task: tasks } = await contentsOf(database);
      const due = '2030-01-01T00:00:00Z';
      for (const [body, why] of [
        [{ elements: ['score', 'nowhere'] }, /has no element "nowhere"/],
        [{ elements: ['late'] }, /a boundary event/],
        [{ elements: ['abort'] }, /a start event/],
        [{ elements: ['item'] }, /inside the loop each/],
        [{ elements: ['judge'], variables: {} }, /would fail at sub/],
        [{ elements: ['score'], timers: { late: due } }, /"late" is not a timer event that waits/],
        [{ elements: ['ask'], timers: { late: '2030-01-01' } }, /timers.late must be an instant/],
        [{ elements: ['ask'], calls: { c: { elements: ['pay'] } } }, /not a call activity among/],
        [{ elements: ['c'], calls: { c: { elements: ['ask'] } } }, /payout has no element "ask"/],
        [{ elements: ['c'], calls: { c: { elements: ['pay'], timer: {} } } }, /calls.c.timer.* is unknown/],
        [{ elements: [] }, /from 1 to 200/],
      ]) {
        const answer = await startAt(Object.assign({ importId: 'x' }, body));
        assert.equal(answer.status, 400, JSON.stringify(body));
        assert.match(answer.body.detail, why);
      }
      const { body } = await startAt({ elements: ['score'], importId: 'x', dryRun: true });
      assert.deepEqual(
        [body.instanceId, body.preview.sends],
        [null, [{ elementId: 'score', channel: 'score' }]],
      );
      const now = await contentsOf(database);
      assert.deepEqual(
        [now.instance, now.inbox, now.alias, now.external_task],
        [instance, inbox, alias, tasks],
      );
    });

    test('an import id starts one instance: at once, after its end, and after the inbox has forgotten it', async () => {
      const answers = await Promise.all([1, 2, 3].map(() => startAt({ elements: ['score'], importId: 'a' })));
      assert.deepEqual(answers.map(({ status }) => status).sort(), [200, 200, 201]);
      const ended = await started({ elements: ['score'], importId: 'b' });
      await cancel(ended);
      assert.deepEqual((await startAt({ elements: ['score'], importId: 'b' })).body, {
        instanceId: ended,
        duplicate: true,
      });
      await purgeInbox(database, 0, 100);
      const { instanceId } = answers[0].body;
      for (const dryRun of [true, false])
        assert.deepEqual((await startAt({ elements: ['ask'], importId: 'a', dryRun })).body, {
          instanceId,
          duplicate: true,
        });
      await cancel(instanceId);
    });

    test('both Camunda APIs take startInstructions', async () => {
      const startInstructions = [
        {
          type: 'startBeforeActivity',
          activityId: 'judge',
          variables: typed({ amount: 1 }),
          transitionId: null,
        },
        { type: 'startAfterActivity', activityId: 'score' },
      ];
      const id = await api.start('claim', {}, { startInstructions });
      assert.deepEqual((await at(id)).sort(), ['join', 'judge', 'sub', 'sub']);
      const other = await api.start(
        'payout',
        {},
        { startInstructions: [{ type: 'startTransition', transitionId: 'book-rest' }] },
      );
      assert.deepEqual(await at(other), ['rest']);
      await Promise.all([id, other].map(cancel));
      const order = (elementId) =>
        api.send('POST', '/v2/process-instances', {
          processDefinitionId: 'order',
          startInstructions: [{ elementId }],
        });
      const { body } = await order('pack');
      assert.deepEqual(
        [(await api.jobs('pack'))[0].processInstanceKey, await api.jobs('pick')],
        [body.processInstanceKey, []],
      );
      assert.equal((await order('none')).body.title, 'INVALID_ARGUMENT');
    });

    test('the command reports each refused line, and imports the others once', async (t) => {
      const folder = await mkdtemp(join(tmpdir(), 'sutra-import-'));
      t.after(() => rm(folder, { recursive: true }));
      const good =
        '{"processId":"claim","businessKey":"i-1","elements":["score"],"calls":null,"typedVariables":{"n":{"type":"Long","value":9007199254740993}}}';
      const file = join(folder, 'lines.jsonl');
      await writeFile(
        file,
        [
          good,
          '',
          good,
          '{"processId":',
          '{"processId":"claim","elements":["score"]}',
          good.replace('"claim"', '"lost"'),
        ].join('\r\n'),
      );
      const program = programArguments(new URL('../../../../cli/sutra.ts', import.meta.url));
      const run = (...flags) =>
        new Promise((resolve) => {
          execFile(
            process.execPath,
            [...program, 'import-instances', file, '--url', engine.url, ...flags],
            (error, stdout) => resolve([error?.code, stdout]),
          );
        });
      const [code, text] = await run('--dry-run');
      assert.equal(code, 1);
      assert.match(
        text,
        /^line 3: .*line 1 has the same id.*\nline 4: .*JSON.*\nline 5: .*importId or businessKey.*\nline 6: SUTRA.PROCESS.NOT_FOUND.*\n1 would be imported, 0 imported before, 4 refused\n$/,
      );
      assert.match((await run())[1], /^1 imported, 0 imported before/m);
      const [{ outcome, instanceId }] = JSON.parse((await run('--json'))[1]).lines;
      assert.deepEqual(
        [outcome, await api.ids('process-instance?businessKey=i-1')],
        ['duplicate', [instanceId]],
      );
      const variable = await fetch(`${engine.url}/engine-rest/process-instance/${instanceId}/variables/n`);
      assert.match(await variable.text(), /"type":"Long","value":9007199254740993/);
    });
  });
}
