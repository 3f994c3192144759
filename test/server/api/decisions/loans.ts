/** A process whose decision `Offer` needs the table `Risk` and the expression `Adult`. */
import assert from 'node:assert/strict';
import { flows, packageFiles } from '../../../support/packages.ts';

const text = (element, content) => `<${element}><text>${content}</text></${element}>`;
const rule = (inputs, output) =>
  `<rule>${inputs.map((test) => text('inputEntry', test)).join('')}${text('outputEntry', output)}</rule>`;
const needs = (kind, id) =>
  `<informationRequirement><required${kind} href="#${id}"/></informationRequirement>`;

export const rules = ({ lowFrom = 600, adult = 'applicant.age >= 18' } = {}) => `
<definitions xmlns="https://www.omg.org/spec/DMN/20230324/MODEL/" id="loans" name="Loans" namespace="urn:test:loans">
  <inputData id="score" name="score"/><inputData id="applicant" name="applicant"/>
  <decision id="risk" name="Risk">${needs('Input', 'score')}
    <decisionTable><input label="Credit score">${text('inputExpression', 'score')}</input><output/>
      ${rule(['&lt; 600'], '"risky"')}${rule([`>= ${lowFrom}`], '"sound"')}</decisionTable></decision>
  <decision id="adult" name="Adult">${needs('Input', 'applicant')}${text('literalExpression', adult)}</decision>
  <decision id="offer" name="Offer">${needs('Decision', 'risk')}${needs('Decision', 'adult')}
    <decisionTable hitPolicy="FIRST">
      <input>${text('inputExpression', 'Risk')}</input><input>${text('inputExpression', 'Adult')}</input><output name="rate"/>
      ${rule(['"sound"', 'true'], '4.750000000000000000001')}${rule(['-', '-'], '19.5')}</decisionTable></decision>
</definitions>`;

/** `inside`: extension elements of the task. `sensitive`: the name of a sensitive variable. */
export function loans({ module = 'loans', version, sensitive, inside = '', before = '', ...options } = {}) {
  const declared = sensitive
    ? `<q:variables><q:variable name="${sensitive}" sensitive="true"/></q:variables>`
    : '';
  return packageFiles({
    module,
    version,
    channels: '  []',
    files: options.hasRules === false ? {} : { 'rules/loans.dmn': rules(options) },
    processes: {
      [module]: `<extensionElements>${declared}</extensionElements><startEvent id="start"/>
        <businessRuleTask id="decide" name="Make an offer" implementation="decision:offer">
          <extensionElements>${inside}<q:output variable="offer"/></extensionElements>${before}</businessRuleTask>
        <userTask id="sign"/>${flows('start -> decide', 'decide -> sign')}`,
    },
  });
}

export async function apply(engine, variables, processId = 'loans') {
  const { body } = await engine.post(`/sutra/processes/${processId}/start`, { variables });
  return body.instanceId ?? assert.fail(JSON.stringify(body));
}
