/** An option of a step has to be known in many places. These tests go over all options, so that none of the places can be forgotten. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getOrAdd } from '../../../../../base/get-or-add.ts';
import { allAccessesOf } from '../../../../../definitions/model/variables/accesses.ts';
import { namesReadIn } from '../../../../../definitions/model/variables/reads-and-writes.ts';
import { bpmnToFlows, flowToBpmn } from '../../../../../definitions/package/compile/convert.ts';
import { compilePackage } from '../../../../../definitions/package/package.ts';
import { lintFiles } from '../../../../../definitions/package/report/lint.ts';
import { saidBy } from '../../../../support/same-process.ts';
import { file } from '../program-steps.ts';
import { allOptions, packageWith } from './samples.ts';

/** The schema offers these options, but the steps refuse them. */
const REFUSED = /^(choose|parallel)\.audit$/;
/** These options name the default. */
const DEFAULTS = /on-conflict: reject$|overlap: allow$/;
/** These expressions read a message or a called flow, or any turn evaluates them. So their step reads no variable at a fixed time. */
const UNTIMED = /\.alias\.|\.condition$|^flow\.output\./;
/** The scopes of a loop's variables ignore these reads. Counting them would refuse packages that releases have deployed. */
const UNSCOPED = /^render\.send\./;
/** These expressions may give any value. */
const OF_ANY_TYPE = /(\.input|\.output|^set)\.own$|\.body$|(^|\.)reply$/;
/** Such a start has no message, and so no field of a known type. */
const WITHOUT_DATA = /^start(\[\])?\.(timer|condition)/;

const options = allOptions.filter(({ name }) => !REFUSED.test(name));
const [compiled, converted] = [new Map(), new Map()];
const compile = (option, text) => getOrAdd(compiled, text, () => compilePackage(packageWith(option, text)));

function modelOf(option, text) {
  const { model, findings } = compile(option, text);
  assert.ok(model, `${findings.find(({ severity }) => severity === 'error')?.message} in ${text}`);
  return model;
}

const processOf = (option, text) => modelOf(option, text).processes.get('p');
const asBpmn = (flow) => getOrAdd(converted, flow, () => flowToBpmn(file(flow)).text);

/** Names all options that fail, and not only the first. */
function checkEach(chosen, check) {
  assert.ok(chosen.length > 0);
  const failures = chosen.flatMap((option) => {
    try {
      check(option, option.flow(option.value));
      return [];
    } catch (error) {
      return [`${option.title}: ${error.message}`];
    }
  });
  assert.ok(failures.length === 0, failures.join('\n'));
}

/** Some texts are FEEL only after `=`, so each option is asked. */
const expressions = options.filter((option) => {
  if (option.kind !== undefined) return ['expression', 'constant'].includes(option.kind);
  return compile(option, option.flow('=1 +')).findings.some(
    ({ code }) => code === 'SUTRA.FEEL.SYNTAX_INVALID',
  );
});

test('the samples reach the options inside other options, and those that are FEEL only after =', () => {
  const names = expressions.map(({ name }) => name);
  for (const name of [
    'call.throws.when',
    'user-task.excluded-users',
    'try.on-timeout.after',
    'wait[].alias.own.message',
  ])
    assert.ok(names.includes(name), name);
});

test('an option that its step refuses is told where it belongs', () => {
  checkEach(
    allOptions.filter(({ name }) => REFUSED.test(name)),
    (option, flow) =>
      assert.match(
        compile(option, flow).findings.find(({ severity }) => severity === 'error').message,
        /put it on the steps inside/,
      ),
  );
});

test('each option changes the process', () => {
  const optional = options.filter(({ isRequired, title }) => !isRequired && !DEFAULTS.test(title));
  checkEach(optional, (option, flow) =>
    assert.notDeepEqual(
      saidBy(processOf(option, flow)),
      saidBy(processOf(option, option.flow(undefined))),
      'it has no effect',
    ),
  );
});

test('each option survives a conversion to BPMN, and back', () => {
  checkEach(options, (option, flow) => {
    const expected = saidBy(processOf(option, flow));
    const bpmn = asBpmn(flow);
    assert.deepEqual(saidBy(processOf(option, bpmn)), expected);
    const { flows, findings } = bpmnToFlows(file(bpmn, 'p.bpmn'));
    assert.equal(flows.length, 1, JSON.stringify(findings));
    assert.deepEqual(saidBy(processOf(option, flows[0].text)), expected);
  });
});

test('the variable of each expression counts as read by its step', () => {
  checkEach(
    expressions.filter(({ name }) => !name.startsWith('start')),
    (option) => {
      const process = processOf(option, option.flow('=probe.any'));
      assert.ok(namesReadIn(process).has('probe'), 'namesReadIn lacks it');
      const accesses = [...process.nodes.values()].flatMap((node) => allAccessesOf(process, node));
      const isRead = accesses.some(({ kind, path }) => kind === 'read' && path[0] === 'probe');
      assert.equal(
        isRead,
        !UNTIMED.test(option.name) && !UNSCOPED.test(option.name),
        'see timedExpressionsOf',
      );
    },
  );
});

test('lint finds a transient variable that is gone when the expression reads it', () => {
  const timed = expressions.filter(({ name }) => !name.startsWith('start') && !UNTIMED.test(name));
  checkEach(timed, (option) => {
    const { steps } = JSON.parse(option.flow('=probe.any'));
    const flow = {
      variables: { probe: { transient: true } },
      steps: steps.toSpliced(2, 0, { id: 'pause', wait: { timer: 'PT1S' } }),
    };
    const codes = lintFiles(packageWith(option, JSON.stringify(flow))).map(({ code }) => code);
    assert.ok(codes.includes('SUTRA.LINT.TRANSIENT_LOST'), codes.join());
  });
});

test('lint checks the fields and the type of each expression', () => {
  checkEach(
    expressions.filter(({ name }) => !WITHOUT_DATA.test(name)),
    (option) => {
      const codesFor = (text) =>
        compile(option, option.flow(text))
          .findings.map(({ code }) => code)
          .filter((code) => code.startsWith('SUTRA.FEEL.'));
      assert.deepEqual(codesFor('=probe.any'), []);
      assert.deepEqual(codesFor('=probe.nestd'), ['SUTRA.FEEL.PATH_UNKNOWN']);
      assert.equal(
        codesFor('=probe.nested').length,
        OF_ANY_TYPE.test(option.name) ? 0 : 1,
        'see the role in its row',
      );
    },
  );
});
