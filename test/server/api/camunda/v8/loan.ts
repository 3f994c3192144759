/** A loan is scored. If that fails, a gateway that reads `isManual` leads to a user task, after which the loan is paid. */
import { camundaDmn, labelled } from '../../../../support/camunda-decisions.ts';
import { chain, eight, element, job } from '../small-models.ts';
import { userTask } from './requests.ts';

const APPROVAL = `<zeebe:formDefinition formId="approval"/>
<zeebe:taskListeners><zeebe:taskListener eventType="creating" type="created"/></zeebe:taskListeners>`;

export const LOAN = eight(
  'loan',
  'score',
  `${job('score')}
${element('boundaryEvent', 'unscored', 'attachedToRef="score"', '', '<bpmn:errorEventDefinition/>')}
<bpmn:exclusiveGateway id="how" default="automatic"/>${chain('unscored', 'how')}
<bpmn:sequenceFlow id="manual" sourceRef="how" targetRef="approve"><bpmn:conditionExpression>=isManual</bpmn:conditionExpression></bpmn:sequenceFlow>
<bpmn:sequenceFlow id="automatic" sourceRef="how" targetRef="pay"/>
${userTask('approve', APPROVAL)}${chain('approve', 'pay')}${job('pay')}`,
);

const table = (rules) =>
  `<decisionTable><input id="in"><inputExpression><text>amount</text></inputExpression></input><output id="out" name="rate"/>${rules}</decisionTable>`;
const rule = (id) =>
  `<rule id="${id}"><inputEntry><text>-</text></inputEntry><outputEntry><text>2</text></outputEntry></rule>`;

/** Two rules match in the decision `broken`, whose hit policy allows one. */
export const loanFiles = (name) => [
  {
    name: 'loan.bpmn',
    xml: name === undefined ? LOAN : LOAN.replace('id="loan"', `id="loan" name="${name}"`),
  },
  {
    name: 'rate.dmn',
    xml: camundaDmn(
      8,
      labelled('rate', table(rule('a'))) +
        labelled('broken', table(rule('b') + rule('c')).replace(/id="(in|out)"/g, 'id="$1-2"')),
    ),
  },
  {
    name: 'approval.form',
    xml: JSON.stringify({
      id: 'approval',
      type: 'default',
      components: [{ type: 'checkbox', key: 'isApproved' }],
    }),
  },
];
