/** Signals, timers and conditional events. */
import { main } from './support/bpmn.ts';
import {
  begins,
  fork,
  job,
  keeps,
  line,
  on,
  script,
  signal,
  throws,
  timer,
  waits,
  when,
} from './support/nodes.ts';

const listening = main(line(waits('W', signal('s')), 'A'));
const sleeping = (value, kind) => main(line(waits('W', timer(value, kind)), 'A'));

export const scenarios = [
  {
    id: 'sig-01',
    source: 'SignalCatchEventTest',
    files: listening,
    steps: ['start', 'start', ['signal s', { x: 1 }], 'open A x2', ['sees A', { x: 1 }]],
  },
  {
    id: 'sig-02',
    source: 'SignalStartEventTest',
    files: main([begins(signal('s')), 'A', 'end']),
    steps: [['signal s', { x: 1 }], ['signal s', { x: 1 }], 'open A x2', ['sees A', { x: 1 }]],
  },
  {
    id: 'sig-04',
    source: 'SignalBroadcastProcessor',
    files: listening,
    steps: ['signal s', 'instances 0', 'start', 'open -'],
  },
  {
    id: 'sig-05',
    source: 'SignalCatchEventTest',
    files: main(line('A'), [on('A', keeps(signal('s'))), 'B', 'end2']),
    steps: ['start', 'signal s', 'signal s', 'open A, B x2'],
  },
  {
    id: 'sig-06',
    source: 'SignalIntermediateThrowEventTest',
    files: main(...fork([waits('W', signal('s')), 'A', 'end1'], ['B', throws('T', signal('s')), 'end2'])),
    steps: ['start', 'do B', 'open A'],
  },
  {
    id: 'sig-07',
    source: 'SignalCatchEventTest',
    files: main(line(waits('W', signal('="s-" + id'), { out: { y: '=x' } }), 'A')),
    steps: [
      ['start', { id: '1' }],
      ['start', { id: '2' }],
      ['signal s-2', { x: 5 }],
      'open A',
      ['sees A', { id: '2', y: 5, x: undefined }],
    ],
  },
  {
    id: 'sig-09',
    source: 'SignalBroadcastProcessor: each subscription is triggered',
    files: main(...fork([waits('W', signal('s')), 'A', 'end1'], [waits('X', signal('s')), 'B', 'end2'])),
    steps: ['start', 'signal s', 'open A, B'],
  },
  {
    id: 'tim-01',
    source: 'TimerCatchEventTest',
    files: sleeping('2020-01-01T00:00:00Z', 'timeDate'),
    steps: ['start', 'open A'],
  },
  {
    id: 'tim-02',
    source: 'TimerCatchEventTest',
    files: sleeping('=duration("PT1S") * n'),
    steps: [['start', { n: 0.2 }], 'open A'],
  },
  {
    id: 'tim-04',
    source: 'TimerIncidentTest.shouldCreateIncidentIfDurationVariableNotADuration, shouldResolveIncident',
    files: sleeping('=d'),
    steps: [
      ['start', { d: 'soon' }],
      ['incident', { errorType: 'EXTRACT_VALUE_ERROR' }],
      ['set', { d: 'PT0.1S' }],
      'resolve',
      'open A',
    ],
  },
  {
    id: 'tim-05',
    source: 'ExpressionProcessor.evaluateDateTimeExpression; issue 10307',
    files: main(
      line(
        script('F', '=date and time("2020-01-01T17:00:00@Europe/Berlin")', 't'),
        waits('W', timer('=date and time(t) - now()')),
        'A',
      ),
    ),
    steps: ['start', 'open A'],
  },
  {
    id: 'tim-06',
    source: 'CatchEventBehavior.evaluateTimer: in the scope of the activity',
    files: main(line(job('A', { in: { d: '="PT0.2S"' } })), [on('A', timer('=d')), 'B', 'end2']),
    steps: [['start', { d: 'PT1H' }], 'open B'],
  },
  {
    id: 'tim-07',
    source: 'TimerStartEventTest',
    // An engine that is late by a whole period takes two occurrences for one, so the period is long.
    files: main([begins(timer('R2/PT4S', 'timeCycle')), 'A', 'end']),
    steps: ['wait 13000', 'open A x2'],
  },
  {
    id: 'tim-09',
    source: 'Interval.parse',
    files: sleeping('P1Y2M3DT4H'),
    steps: ['start', 'open -', 'noIncident', 'fire W', 'open A'],
  },
  {
    id: 'tim-10',
    source: 'CronTimerTest',
    files: main(line('A'), [on('A', keeps(timer('0 0 9-17 * * MON-FRI', 'timeCycle'))), 'B', 'end2']),
    steps: ['start', 'fire on_A_timer', 'open A, B'],
  },
  {
    id: 'tim-11',
    source: 'TimerIncidentTest.shouldCreateIncidentIfTimeDateVariableNotFound',
    files: sleeping('=missing', 'timeDate'),
    steps: ['start', 'incident'],
  },
  {
    id: 'tim-12',
    source: 'JobFailIncidentTest.shouldDeleteIncidentIfJobIsCanceled',
    files: main(line('A'), [on('A', timer('PT1H')), 'B', 'end2']),
    steps: ['start', ['fail A', { retries: 0 }], 'incident', 'fire on_A_timer', 'open B', 'noIncident'],
  },
  {
    id: 'cond-01',
    source: 'manual conditionals, Triggering on scope activation',
    files: main(line('A'), [on('A', when('=x > 10')), 'B', 'end2']),
    steps: [['start', { x: 11 }], 'open B'],
  },
  {
    id: 'cond-02',
    source: 'manual conditionals, No triggering from output mappings',
    files: main(line('A', 'Z'), [on('A', when('=x > 10')), 'B', 'end2']),
    steps: [['start', { x: 1 }], ['do A', { x: 11 }], 'open Z'],
  },
];
