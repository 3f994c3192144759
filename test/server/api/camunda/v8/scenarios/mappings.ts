/** Input and output mappings. */
import { main } from './support/bpmn.ts';
import {
  ends,
  eventSub,
  guard,
  job,
  keeps,
  line,
  message,
  on,
  script,
  sub,
  throws,
  timer,
  user,
  waits,
} from './support/nodes.ts';

export const scenarios = [
  {
    id: 'map-01',
    source: 'VariableInputMappingTransformerTest',
    files: main(line(job('A', { in: { 'a.b': '=x', 'a.c.d': '=y' } }))),
    steps: [
      ['start', { x: 1, y: 2, a: { z: 0 } }],
      ['sees A', { a: { b: 1, c: { d: 2 } } }],
    ],
  },
  {
    id: 'map-02',
    source: 'VariableInputMappingTransformerTest',
    files: main(
      line(
        job('A', {
          in: [
            ['a', '=x'],
            ['b', '=a + 1'],
            ['c', '=x'],
            ['c', '=b'],
            ['d', '=x'],
            ['d.e', '=b'],
          ],
        }),
      ),
    ),
    steps: [
      ['start', { x: 1 }],
      ['sees A', { a: 1, b: 2, c: 2, d: { e: 2 } }],
    ],
  },
  {
    id: 'map-04',
    source: 'manual variables, Input/output variable mappings',
    files: main(line(job('A', { in: { i: '=no.such' }, out: { o: '=nothing' } }), 'B')),
    steps: [['start', { o: 1 }], ['sees A', { i: null }], 'do A', ['sees B', { o: null }]],
  },
  {
    id: 'map-05',
    source: 'ActivityTest.shouldApplyStaticInputMapping, shouldEscapeDoubleQuotesInStaticExpression',
    files: main(line(job('A', { in: { s: 'plain text', q: 'say "hi"', b: 'true' } }))),
    steps: ['start', ['sees A', { s: 'plain text', q: 'say "hi"', b: 'true' }]],
  },
  {
    id: 'map-06',
    source: 'ActivityOutputMappingTest',
    files: main(line(sub('S', [line('A')], { in: { y: '=x' }, out: { z: '=y' } }), 'B')),
    steps: [
      ['start', { x: 1 }],
      ['do A', { y: 5, w: 6 }],
      ['sees B', { y: undefined, z: 5, w: 6 }],
    ],
  },
  {
    id: 'map-07',
    source: 'NoneEndEventOutputMappingTest',
    files: main(['start', ends('end', null, { out: { y: '=decimal(x / 3, 2)' } })]),
    steps: [['start', { x: 1 }], 'ended', ['holds', { y: 0.33 }]],
  },
  {
    id: 'map-09',
    source: 'manual none-events, Variable mappings',
    files: main(line(throws('T', null, { out: { n: '=n + 1' } }), 'A')),
    steps: [
      ['start', { n: 1 }],
      ['sees A', { n: 2 }],
    ],
  },
  {
    id: 'map-10',
    source: 'BpmnVariableMappingBehavior.getVariableScopeKey',
    files: main(line(job('A', { in: { x: '=x + 1' }, out: { x: '=x * 10' } }), 'B')),
    steps: [['start', { x: 1 }], 'do A', ['sees B', { x: 20 }]],
  },
  {
    id: 'map-11',
    source: 'MappingIncidentTest.shouldResolveIncidentForInputMappingFailure',
    files: main(line(job('A', guard))),
    steps: ['start', ['incident', { elementId: 'A' }], ['set', { x: 1 }], 'resolve', ['sees A', { y: 1 }]],
  },
  {
    id: 'map-12',
    source: 'OutputMappingIncidentTest.shouldResolveIncidentForOutputMappingFailure',
    files: main(line(job('A', { out: { y: '=assert(x, x != null) + got' } }), 'B')),
    steps: [
      'start',
      ['do A', { got: 5 }],
      'incident',
      ['set', { x: 1 }],
      'resolve',
      'open B',
      ['sees B', { y: 6, got: undefined }],
    ],
  },
  {
    id: 'map-14',
    source: 'UserTaskOutputMappingTest',
    files: main(line(user('U', { out: { y: '=x' } }), 'A')),
    steps: ['start', ['do U', { x: 1, z: 2 }], ['sees A', { x: undefined, y: 1, z: undefined }]],
  },
  {
    id: 'map-15',
    source: 'manual variables, Output mappings',
    files: main(line(waits('W', timer('PT1H'), { out: { n: '=n + 1' } }), 'A')),
    steps: [['start', { n: 1 }], 'fire W', ['sees A', { n: 2 }]],
  },
  {
    id: 'map-16',
    source: 'EventSubProcessProcessor',
    files: main(
      line('A', 'B'),
      eventSub('E', keeps(message('m')), ['C', 'end'], { in: { l: '=1' }, out: { o: '=l' } }),
    ),
    steps: [
      ['start', { key: 'k' }],
      ['publish', { name: 'm' }],
      ['do C', { l: 2 }],
      'do A',
      ['sees B', { o: 2, l: undefined }],
    ],
  },
  {
    id: 'map-17',
    source: 'BoundaryEventTest.shouldApplyOutputMappingOnTriggering',
    files: main(line('A'), [on('A', message('m'), { out: { bar: '=foo' } }), 'B', 'end2']),
    steps: [
      ['start', { key: 'k' }],
      ['publish', { name: 'm', variables: { foo: 3 } }],
      ['sees B', { bar: 3, foo: undefined }],
    ],
  },
  {
    id: 'map-19',
    source: 'ScriptTaskExpressionTest.shouldUseResultInOutputMappings',
    files: main(line(script('F', '={a: 1, b: 2}', 'r', { out: { y: '=r.b' } }), 'A')),
    steps: ['start', ['sees A', { y: 2, r: undefined }]],
  },
  {
    id: 'map-20',
    source: 'BpmnVariableMappingBehavior (later): the result is local before the outputs are merged',
    files: main(line(job('A', { out: { 'order.paid': '=true' } }), 'B')),
    steps: [
      ['start', { order: { id: 1 } }],
      ['do A', { order: { id: 2 } }],
      ['sees B', { order: { id: 2, paid: true } }],
    ],
  },
  {
    id: 'map-21',
    source: 'FeelToMessagePackTransformer; ActivityOutputMappingTest',
    files: main(
      line(
        job('A', {
          in: { d: '=date("2021-02-24")', y: '=duration("P2Y3M")', t: '=time("04:20:00@Europe/Berlin")' },
        }),
      ),
    ),
    steps: ['start', ['sees A', { d: '2021-02-24', y: 'P2Y3M', t: '04:20:00@Europe/Berlin' }]],
  },
  {
    id: 'map-22',
    source: 'MappingIncidentTest.shouldCreateIncidentForInputMappingFailure',
    files: main(line(job('A', guard))),
    steps: ['start', ['incident', { errorType: 'IO_MAPPING_ERROR' }]],
  },
];
