/** Decisions. */
import { main } from './support/bpmn.ts';
import { dmn } from './support/dmn.ts';
import { line, rule } from './support/nodes.ts';

const decided = (decision) => [main(line(rule('R', 'd', 'r'), 'A')), dmn(decision)];
const grades = [
  ['< 10', '"low"'],
  ['[5..20]', '"mid"'],
];

export const scenarios = [
  {
    id: 'dmn-01',
    source: 'BusinessRuleTaskTest.shouldWriteResultAsProcessInstanceVariable',
    files: decided({ id: 'd', rules: grades }),
    steps: [
      ['start', { x: 1 }],
      ['sees A', { r: 'low' }],
    ],
  },
  {
    id: 'dmn-02',
    source: 'dmn DecisionTableEvaluator.singleOutputValue',
    files: decided({
      id: 'd',
      policy: 'FIRST',
      outputs: ['a', 'b'],
      rules: [
        ['< 10', '1', '"x"'],
        ['-', '2', '"y"'],
      ],
    }),
    steps: [
      ['start', { x: 1 }],
      ['sees A', { r: { a: 1, b: 'x' } }],
    ],
  },
  {
    id: 'dmn-04',
    source: 'BusinessRuleTaskIncidentTest.shouldCreateIncidentIfDecisionEvaluationFailed',
    files: decided({ id: 'd', rules: grades }),
    steps: [
      ['start', { x: 7 }],
      ['incident', { errorType: 'DECISION_EVALUATION_ERROR' }],
      ['set', { x: 1 }],
      'resolve',
      ['sees A', { r: 'low' }],
    ],
  },
  {
    id: 'dmn-05',
    source: 'dmn DecisionTableEvaluator.multipleOutputValues',
    files: decided({ id: 'd', policy: 'COLLECT', rules: grades }),
    steps: [
      ['start', { x: 7 }],
      ['sees A', { r: ['low', 'mid'] }],
      'do A',
      ['start', { x: 99 }],
      ['sees A', { r: null }],
    ],
  },
  {
    id: 'dmn-06',
    source: 'dmn DecisionTableEvaluator.applyHitPolicy: COUNT counts the rules',
    files: decided({
      id: 'd',
      policy: 'COLLECT',
      aggregation: 'COUNT',
      rules: [
        ['< 10', '1'],
        ['< 20', '1'],
      ],
    }),
    steps: [
      ['start', { x: 1 }],
      ['sees A', { r: 2 }],
    ],
  },
  {
    id: 'dmn-07',
    source: 'dmn DecisionTableEvaluator.applyHitPolicy',
    files: decided({
      id: 'd',
      policy: 'COLLECT',
      aggregation: 'SUM',
      rules: [
        ['< 10', '5'],
        ['< 20', '5'],
      ],
    }),
    steps: [
      ['start', { x: 1 }],
      ['sees A', { r: 10 }],
      'do A',
      ['start', { x: 99 }],
      ['sees A', { r: null }],
    ],
  },
  {
    id: 'dmn-09',
    source: 'dmn DecisionTableEvaluator.evalInputEntries: null does not match',
    files: decided({
      id: 'd',
      policy: 'FIRST',
      rules: [
        ['< 10', '"low"'],
        ['null', '"none"'],
        ['-', '"other"'],
      ],
    }),
    steps: ['start', ['sees A', { r: 'none' }]],
  },
  {
    id: 'dmn-10',
    source: 'dmn DecisionTableEvaluator.sortByPriority',
    files: decided({ id: 'd', policy: 'PRIORITY', allowed: '"mid","low"', rules: grades }),
    steps: [
      ['start', { x: 7 }],
      ['sees A', { r: 'mid' }],
    ],
  },
  {
    id: 'dmn-11',
    source: 'BusinessRuleTaskIncidentTest.shouldResolveIncidentAfterDecisionNotDeployed',
    files: main(line(rule('R', 'd', 'r'), 'A')),
    steps: [
      ['start', { x: 1 }],
      ['incident', { errorType: 'CALLED_DECISION_ERROR' }],
      'deploy 1',
      'resolve',
      ['sees A', { r: 'low' }],
    ],
    later: [[dmn({ id: 'd', rules: grades })]],
  },
  {
    id: 'dmn-12',
    source: 'StandaloneDecisionEvaluationTest',
    files: dmn({ id: 'd', rules: grades }),
    steps: [
      ['decide', { x: 1 }],
      ['answer', { output: '"low"' }],
    ],
  },
  {
    id: 'dmn-14',
    source: 'issue 30144: a text is not converted to the type of the column',
    files: decided({
      id: 'd',
      policy: 'FIRST',
      inputType: 'date',
      rules: [
        ['< date("2030-01-01")', '"early"'],
        ['-', '"other"'],
      ],
    }),
    steps: [
      ['start', { x: '2020-01-01' }],
      ['sees A', { r: 'other' }],
    ],
  },
  {
    id: 'dmn-15',
    source:
      'BusinessRuleTaskTest.shouldUseResultInOutputMappings, shouldCallDecisionWithDecisionIdExpression',
    files: [
      main(line(rule('R', '=which', 'r', { in: { x: '=n' }, out: { g: '=r' } }), 'A')),
      dmn({ id: 'd', rules: grades }),
    ],
    steps: [
      ['start', { which: 'd', n: 15 }],
      ['sees A', { g: 'mid', r: undefined }],
    ],
  },
];
