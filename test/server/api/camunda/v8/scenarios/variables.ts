/** The scopes of variables, and how values move between them. */
import { bpmn, main } from './support/bpmn.ts';
import { begins, fork, job, line, message, noting, opens, script, sub, waits } from './support/nodes.ts';

export const scenarios = [
  {
    id: 'var-01',
    source: 'manual variables, Variable propagation',
    files: main(line('A', 'B')),
    steps: [
      ['start', { a: 1, b: 1 }],
      ['do A', { b: 2, c: 3 }],
      ['sees B', { a: 1, b: 2, c: 3 }],
    ],
  },
  {
    id: 'var-02',
    source: 'manual variables, Variable propagation',
    files: main(line(sub('S', [line('A', 'B')], { in: { c: '=1' } }), 'C')),
    steps: [
      ['start', { b: 1 }],
      ['do A', { b: 2, c: 2, d: 2 }],
      ['sees B', { c: 2 }],
      'do B',
      ['sees C', { b: 2, c: undefined, d: 2 }],
    ],
  },
  {
    id: 'var-04',
    source: 'manual variables, Variable scopes',
    files: main(
      line(sub('S', [line(sub('T', [line('A')], { in: { x: '=3' } }), 'B')], { in: { x: '=2' } }), 'C'),
    ),
    steps: [
      ['start', { x: 1 }],
      ['sees A', { x: 3 }],
      ['do A', { x: 4 }],
      ['sees B', { x: 2 }],
      'do B',
      ['sees C', { x: 1 }],
    ],
  },
  {
    id: 'var-05',
    source: 'ScriptTaskProcessor, BpmnVariableMappingBehavior',
    files: main(line(script('F', '=x + 1', 'x', { in: { x: '=10' } }), 'A')),
    steps: [
      ['start', { x: 1 }],
      ['sees A', { x: 1 }],
    ],
  },
  {
    id: 'var-06',
    source: 'ProcessInstanceVariableTypeTest',
    files: main(line('A', 'B')),
    steps: [
      ['start', { x: 1, y: { a: 1 } }],
      ['do A', { x: null, y: { b: 2 } }],
      ['sees B', { x: null, y: { b: 2 } }],
    ],
  },
  {
    id: 'var-07',
    source: 'JobVariablesCollector, which JobBatchCollector calls at each activation',
    files: main(...fork(['A', 'end1'], ['B', 'end2'])),
    steps: [
      ['start', { price: 1 }],
      ['do A', { price: 2 }],
      ['sees B', { price: 2 }],
    ],
  },
  {
    id: 'var-09',
    source: 'JobVariablesCollector; manual incidents, Resolving',
    files: main(line('A')),
    steps: [
      ['start', { iban: 'bad' }],
      ['fail A', { retries: 0 }],
      'incident',
      ['set', { iban: 'good' }],
      'retry',
      ['sees A', { iban: 'good' }],
    ],
  },
  {
    id: 'var-10',
    source: 'JobVariablesCollector',
    files: main(line('A')),
    steps: [
      ['start', { a: 1, b: 2 }],
      ['fetch', ['a', 'c']],
      ['sees A', { a: 1, b: undefined, c: undefined }],
    ],
  },
  {
    id: 'var-11',
    source: 'MessageOutputMappingTest',
    files: main(line(waits('W', message('m'), { out: { kind: '=event.type', h: '=header.id' } }), 'A')),
    steps: [
      ['start', { key: 'k' }],
      ['publish', { name: 'm', variables: { event: { type: 'paid' }, header: { id: 7 } } }],
      ['sees A', { kind: 'paid', h: 7 }],
    ],
  },
  {
    id: 'var-12',
    source: 'BpmnVariableMappingBehavior; feel InterpreterNonExistingVariableExpressionTest',
    files: main(line(waits('W', message('m'), { out: { p: '=payload' } }), 'A')),
    steps: [
      ['start', { key: 'k' }],
      ['publish', { name: 'm', variables: { x: 1 } }],
      ['sees A', { p: null }],
    ],
  },
  {
    id: 'var-14',
    source: 'FeelToMessagePackTransformer; pull request 8842',
    files: main(
      line(
        script('F', '=date("2031-03-01") + duration("P14D")', 'due'),
        job('A', { in: { note: '="Pay by " + due' } }),
      ),
    ),
    steps: ['start', ['sees A', { due: '2031-03-15', note: 'Pay by 2031-03-15' }]],
  },
  {
    id: 'var-15',
    source: 'FeelToMessagePackTransformer; pull request 8842',
    files: main(
      [
        'start',
        script('F', '=date("2031-03-01")', 'day'),
        'xor',
        '=list contains(holidays, day)',
        'Closed',
        'end1',
      ],
      ['xor', 'else', 'Ship', 'end2'],
    ),
    steps: [['start', { holidays: ['2031-03-01'] }], 'open Closed'],
  },
  {
    id: 'var-16',
    source: 'FeelToMessagePackTransformer; issue 7054',
    files: main(
      line(
        script('F', '=date and time("2031-03-01T10:00:00Z")', 't'),
        script('G', '=string(date and time(t) + duration("PT1H"))', 'r'),
        'A',
      ),
    ),
    steps: ['start', ['sees A', { r: '2031-03-01T11:00:00Z' }]],
  },
  {
    id: 'var-19',
    source: 'DataObjectTest',
    files: bpmn(
      'p',
      [
        line(
          job('A', {
            raw: '<property id="Property_1" name="__targetRef_placeholder"/><dataInputAssociation id="DIA"><sourceRef>Ref</sourceRef><targetRef>Property_1</targetRef></dataInputAssociation><dataOutputAssociation id="DOA"><targetRef>Ref</targetRef></dataOutputAssociation>',
          }),
          'B',
        ),
      ],
      { inside: '<dataObjectReference id="Ref" name="order" dataObjectRef="Obj"/><dataObject id="Obj"/>' },
    ),
    steps: [
      ['start', { order: 1 }],
      ['seesOnly A', { order: 1 }],
      ['do A', { x: 2 }],
      ['seesOnly B', { order: 1, x: 2 }],
    ],
  },
  {
    id: 'var-20',
    source: 'FlowElementValidator: data objects are not executed',
    files: main(
      line(
        sub('S', [line('A')], {
          inside: '<dataObjectReference id="Ref" name="order" dataObjectRef="Obj"/><dataObject id="Obj"/>',
        }),
        'B',
      ),
    ),
    steps: [
      ['start', { order: 1 }],
      ['sees A', { order: 1 }],
      ['do A', { order: 2 }],
      ['sees B', { order: 2 }],
    ],
  },
  {
    id: 'var-21',
    source: 'MessageStartEventTest.shouldCreateNewInstanceWithMessageVariables',
    files: main([begins(opens('m')), 'A', 'end']),
    steps: [
      ['publish', { name: 'm', variables: { x: 1 } }],
      ['seesOnly A', { x: 1 }],
    ],
  },
  {
    id: 'var-22',
    source: 'ProcessInstanceVariableTypeTest',
    files: main(line(script('F', '=string(id)', 'r'), 'A')),
    steps: [
      ['startWithJson', '{"id":9007199254740993}'],
      ['sees A', { r: '9007199254740993' }],
    ],
  },
  {
    id: 'var-24',
    source: 'FeelToMessagePackTransformer; pull request 8842: a stored duration is read with duration()',
    files: main(
      line(script('F', '=duration("PT2H")', 'wait'), job('A', { in: { hours: '=duration(wait).hours' } })),
    ),
    steps: ['start', ['sees A', { hours: 2 }]],
  },
  {
    id: 'var-25',
    source: 'JobVariablesCollector',
    files: main(line('A'), noting()),
    steps: [
      ['start', { key: 'k', address: 'old' }],
      ['publish', { name: 'm', variables: { address: 'new' } }],
      ['sees A', { address: 'new' }],
    ],
  },
];
