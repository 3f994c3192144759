/** User tasks and forms. */
import { bpmn, main } from './support/bpmn.ts';
import { line, user } from './support/nodes.ts';
import { tag } from './support/xml.ts';

const human = (options, ...more) => [main(line(user('U', options), 'A')), ...more];
const formOf = (attributes) => ({ ext: tag('zeebe:formDefinition', attributes) });
const amount = {
  name: 'f.form',
  text: JSON.stringify({
    id: 'f',
    type: 'default',
    schemaVersion: 18,
    components: [{ id: 'field', type: 'number', key: 'amount', validate: { required: true, max: 10 } }],
  }),
};

export const scenarios = [
  {
    id: 'usr-01',
    source: 'NativeUserTaskTest.shouldCreateUserTaskWithEvaluatedAssigneeExpression, …WithCandidateGroups',
    files: human({ assign: { assignee: '=who', candidateGroups: 'a, b', candidateUsers: '=users' } }),
    steps: [
      ['start', { who: 'ada', users: ['u'] }],
      [
        'has U',
        {
          assignee: 'ada',
          candidateGroups: ['a', 'b'],
          candidateUsers: ['u'],
          priority: 50,
          state: 'CREATED',
        },
      ],
    ],
  },
  {
    id: 'usr-02',
    source: 'NativeUserTaskTest.shouldCompleteUserTaskWithVariables',
    files: human({ in: { l: '=1' } }),
    steps: [
      ['start', { x: 1 }],
      ['sees U', { x: 1, l: 1 }],
      ['do U', { y: 2, l: 3 }],
      ['sees A', { y: 2, l: undefined }],
    ],
  },
  {
    id: 'usr-05',
    source: 'NativeUserTaskTest.shouldCreateUserTaskAndIgnoreNullEvaluatedDueDateExpression, …FollowUpDate',
    files: human({ ext: '<zeebe:taskSchedule dueDate="=missing" followUpDate="=f"/>' }),
    steps: [
      ['start', { f: '2031-02-28T10:39:23+02:00' }],
      'noIncident',
      ['has U', { followUpDate: '2031-02-28T08:39:23.000Z' }],
    ],
  },
  {
    id: 'usr-06',
    source: 'ClaimUserTaskTest',
    files: human({}),
    steps: [
      'start',
      ['assign U', { assignee: 'ada', allowOverride: false }],
      ['assign U', { assignee: 'bob', allowOverride: false }],
      'status 409',
      ['assign U', { assignee: 'bob' }],
      ['has U', { assignee: 'bob' }],
    ],
  },
  {
    id: 'usr-07',
    source: 'JobBasedUserTaskTest.shouldCreateJobWithAssigneeHeader',
    files: human({ asJob: true }),
    steps: ['start', 'do io.camunda.zeebe:userTask', 'open A'],
    types: ['io.camunda.zeebe:userTask'],
    instead: { warning: /also offers it to workers as a job/, steps: ['start', 'open U'] },
  },
  {
    id: 'usr-09',
    source: 'FormDeploymentTest; NativeUserTaskFormTest.shouldActivateUserTaskIfFormIsAlreadyDeployed',
    files: main(line('Z')),
    steps: ['deploy 1', 'deploy 2', 'start q', 'open U'],
    later: [[amount], [bpmn('q', [line(user('U', formOf({ formId: 'f' })))])]],
  },
  {
    id: 'usr-10',
    source: 'NativeUserTaskTest.shouldCreateUserTaskWithCustomHeaders',
    files: human({ headers: { screen: 'refund' } }),
    steps: ['start', ['has U', { customHeaders: { screen: 'refund' } }]],
  },
  {
    id: 'usr-11',
    source: 'CompleteUserTaskTest: the engine does not check forms',
    files: human(formOf({ formId: 'f' }), amount),
    steps: ['start', ['do U', { amount: 20, extra: 1 }], ['sees A', { amount: 20, extra: 1 }]],
  },
  {
    id: 'usr-12',
    source: 'CompleteUserTaskTest: the engine does not check forms',
    files: human(formOf({ formId: 'f' }), amount),
    steps: ['start', ['do U', { amount: 5, extra: 1 }], ['sees A', { amount: 5, extra: 1 }]],
  },
  {
    id: 'usr-14',
    source: 'NativeUserTaskTest.shouldPickUpCustomFormExpressionForUserTask',
    files: human(formOf({ externalReference: '="https://forms.example/" + id' })),
    steps: [
      ['start', { id: '7' }],
      ['has U', { externalFormReference: 'https://forms.example/7' }],
    ],
  },
  {
    id: 'usr-15',
    source: 'REST API, Search user tasks',
    files: human({}),
    steps: ['start', 'do U', ['finds user-tasks', { filter: { state: 'COMPLETED' }, count: 1 }]],
  },
  {
    id: 'usr-17',
    source: 'MultiInstanceActivityTest; NativeUserTaskTest',
    files: main(
      line(user('U', { each: '=["ada","bob"]', assign: { assignee: '=item' }, collect: '=vote' }), 'A'),
    ),
    steps: [
      'start',
      ['has U #bob', { assignee: 'bob' }],
      ['do U #bob', { vote: 2 }],
      ['do U #ada', { vote: 1 }],
      ['sees A', { results: [1, 2] }],
    ],
  },
  {
    id: 'usr-18',
    source: 'BpmnUserTaskBehavior.evaluateFormIdExpressionToFormKey',
    files: human(formOf({ formId: 'f' })),
    steps: ['start', ['incident', { errorType: 'FORM_NOT_FOUND' }]],
    instead: { warning: /is created without its form "f"/, steps: ['start', 'open U'] },
  },
  {
    id: 'usr-19',
    source: 'BpmnUserTaskBehavior: a linked form is no external one',
    files: human(formOf({ formId: 'f' }), amount),
    steps: ['start', ['has U', { externalFormReference: undefined }]],
  },
];
