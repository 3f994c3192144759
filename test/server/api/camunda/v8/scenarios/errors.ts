/** Errors and escalations. */
import { child, main } from './support/bpmn.ts';
import {
  callOf,
  ends,
  error,
  escalation,
  eventSub,
  keeps,
  line,
  message,
  on,
  sub,
  throws,
} from './support/nodes.ts';

const erring = (...more) => main(line('A', 'Z'), ...more);
const raising = (def, ...more) =>
  main(line(sub('S', [line(throws('T', escalation(def)), 'A')]), 'Z'), ...more);

export const scenarios = [
  {
    id: 'err-01',
    source: 'ErrorEventTest.shouldCatchErrorEventsByErrorCode',
    files: erring([on('A', error('one')), 'B', 'end1'], [on('A', error('two'), { n: 2 }), 'C', 'end2']),
    steps: ['start', 'throw A two', 'open C'],
  },
  {
    id: 'err-02',
    source: 'ErrorEventTest.shouldCatchErrorEventsOnBoundaryEventWithSpecificErrorCode',
    files: erring([on('A', error()), 'B', 'end1'], [on('A', error('two'), { n: 2 }), 'C', 'end2']),
    steps: ['start', 'throw A two', 'open C', 'start', 'throw A other', 'open B, C'],
  },
  {
    id: 'err-04',
    source: 'ErrorEventTest.shouldCatchErrorFromChildInstance',
    files: [
      main(line(callOf('C', 'child')), [on('C', error('x')), 'B', 'end2']),
      child(['start', 'A', ends('end', error('x'))]),
    ],
    steps: ['start', ['do A', { inner: 1 }], ['sees B', { inner: undefined }]],
  },
  {
    id: 'err-05',
    source: 'ErrorEventTest.shouldThrowErrorOnEndEventWithExpression',
    files: main(line(sub('S', [['start', ends('end', error('=code'))]])), [
      on('S', error('404')),
      'B',
      'end2',
    ]),
    steps: [['start', { code: '404' }], 'open B'],
  },
  {
    id: 'err-06',
    source: 'ErrorCatchEventTest, favor error event subprocess over boundary event',
    files: main(line(sub('S', [line('A'), eventSub('E', error('x'), ['C', 'end'])]), 'Z'), [
      on('S', error('x')),
      'B',
      'end2',
    ]),
    steps: ['start', 'throw A x', 'do C', 'open Z'],
  },
  {
    id: 'err-09',
    source:
      'ErrorCatchEventTest.shouldThrowErrorWithVariables (later); manual error-events, Variable mappings',
    files: erring([on('A', error('x')), 'B', 'end2']),
    steps: [
      ['start', { status: 'open' }],
      ['throw A x', { status: 502 }],
      ['sees B', { status: 'open' }],
    ],
  },
  {
    id: 'err-10',
    source: 'ErrorCatchEventTest.shouldThrowErrorWithVariables',
    files: erring(eventSub('E', error('x'), ['B', 'end'])),
    steps: [
      'start',
      ['throw A x', { foo: 'bar' }],
      ['sees B', { foo: 'bar' }],
      'do B',
      'ended',
      ['holds', { foo: 'bar' }],
    ],
  },
  {
    id: 'err-11',
    source: 'ErrorEventIncidentTest.shouldCreateIncidentIfErrorIsThrownFromInterruptingEventSubprocess',
    files: erring(eventSub('E', error('x'), ['B', 'end'])),
    steps: ['start', 'throw A x', 'throw B x', 'incident'],
  },
  {
    id: 'err-12',
    source: 'CatchEventAnalyzer.findErrorCatchEventInProcess',
    files: erring(eventSub('E', keeps(message('m')), ['B', 'end']), eventSub('F', error('x'), ['C', 'end'])),
    steps: [['start', { key: 'k' }], ['publish', { name: 'm' }], 'throw B x', 'open C'],
  },
  {
    id: 'err-14',
    source: 'ErrorEventIncidentTest.shouldCreateIncidentOnErrorEndEvent',
    files: main(['start', ends('end', error('x'))]),
    steps: ['start', ['incident', { errorType: 'UNHANDLED_ERROR_EVENT' }], 'running'],
  },
  {
    id: 'esc-01',
    source: 'EscalationEventTest.shouldCatchEscalationOnNonInterruptingBoundaryEventWithEscalationCode',
    files: raising('e', [on('S', keeps(escalation('e'))), 'B', 'end2']),
    steps: ['start', 'open A, B'],
  },
  {
    id: 'esc-02',
    source: 'EscalationEventTest.shouldThrowEscalationFromEscalationIntermediateThrowEvent',
    files: raising('e', [on('S', escalation('e')), 'B', 'end2']),
    steps: ['start', 'open B'],
  },
  {
    id: 'esc-04',
    source:
      'EscalationEventTest.shouldCatchEscalationOnEscalationStartEventWhenThrowEscalationEventHierarchical',
    files: [
      main(line(callOf('C', 'child')), eventSub('E', keeps(escalation('e')), ['B', 'end'])),
      child(line(throws('T', escalation('e')), 'A')),
    ],
    steps: ['start', 'open A, B'],
  },
  {
    id: 'esc-05',
    source:
      'EscalationEventTest.shouldCatchEscalationByEscalationCodeWithExpression, …WithSpecificEscalationCode',
    files: raising(
      '=code',
      [on('S', escalation()), 'B', 'end1'],
      [on('S', escalation('e'), { n: 2 }), 'C', 'end2'],
    ),
    steps: [['start', { code: 'e' }], 'open C'],
  },
  {
    id: 'esc-06',
    source: 'EscalationCatchEventTest',
    files: main(['start', ends('end', escalation('e'))], eventSub('E', keeps(escalation('e')), ['B', 'end'])),
    steps: ['start', 'open B', 'do B', 'ended'],
  },
  {
    id: 'esc-07',
    source: 'CatchEventAnalyzer.findEscalationCatchEventInProcess',
    files: main(
      line('A'),
      eventSub('E', keeps(message('m')), [ends('end', escalation('e'))]),
      eventSub('F', keeps(escalation('e')), ['B', 'end']),
    ),
    steps: [['start', { key: 'k' }], ['publish', { name: 'm' }], 'open A, B'],
  },
];
