/** The keys that limit and retry calls over HTTP, and where they are taken. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bpmnToFlows, flowToBpmn } from '../../../definitions/package/compile/convert.ts';
import { compilePackage } from '../../../definitions/package/package.ts';

const file = (path, text) => ({ path, content: Buffer.from(text) });
const flow = (call) => file('flows/p.yaml', `steps: [{ call: pay${call} }]`);
const PAY = `name: pay, transport: http, bind: 'https://bank.invalid/'`;

function compile(channel, model = flow(''), services = '{}') {
  const labels = file('package.yaml', `labels: { tenant: a, module: b, version: '1' }`);
  const channels = file('channels.yaml', `channels: [{ ${channel} }]\nservices: ${services}`);
  return compilePackage([labels, channels, model]);
}
const errorsOf = ({ findings }) =>
  findings.flatMap(({ severity, message }) => (severity === 'error' ? message : [])).join('\n');

test('a service, its rate and a retry are accepted, in a flow and in BPMN', () => {
  assert.equal(errorsOf(compile(`${PAY}, service: bank`, flow(''), '{ bank: { per-second: 10 } }')), '');
  const bpmn = file('bpmn/p.bpmn', flowToBpmn(flow(', retry: 5')).text);
  for (const model of [flow(', retry: 5'), bpmn, flow(', retry: { max-attempts: 5 }')])
    assert.equal(errorsOf(compile(PAY, model)), '');
  assert.match(bpmnToFlows(bpmn).flows[0].text, /retry: 5/);
});

test('a misplaced service or a wrong rate is refused with its cause', () => {
  assert.match(errorsOf(compile('name: pay, transport: pull, service: bank')), /write it under task/);
  assert.match(
    errorsOf(compile('name: pay, transport: http, bind: POST /pay, service: bank')),
    /this one is inbound/,
  );
  assert.match(
    errorsOf(compile(PAY, flow(''), '{ pay: { per-second: 1 } }')),
    /HTTP channel of this file belongs/,
  );
  assert.match(errorsOf(compile(`${PAY}, task: { service: bank }`)), /so write service beside bind/);
  assert.match(errorsOf(compile(`${PAY}, retry: 5`)), /it belongs beside the call, or under the entry/);
  for (const rate of ['0', '0.5', '10001'])
    assert.match(
      errorsOf(compile(`${PAY}, service: bank`, flow(''), `{ bank: { per-second: ${rate} } }`)),
      /per-second/,
    );
});
