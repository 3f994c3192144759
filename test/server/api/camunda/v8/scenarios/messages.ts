/** Messages: correlation, start events, ids and the time to live. */
import { bpmn, main } from './support/bpmn.ts';
import { begins, ends, fork, job, line, message, node, on, opens, throws, waits } from './support/nodes.ts';

const waiting = main(line(waits('W', message('m')), 'A'));
const later = main(line('A', waits('W', message('m')), 'B'));
const started = main([begins(opens('m')), 'A', 'end']);

export const scenarios = [
  {
    id: 'msg-01',
    source: 'MessageCorrelationTest.shouldCorrelateMessageByCorrelationKey',
    files: waiting,
    steps: [
      ['start', { key: 'a' }],
      ['start', { key: 'b' }],
      ['publish', { name: 'm', key: 'b', variables: { x: 1 } }],
      'open A',
      ['sees A', { key: 'b', x: 1 }],
    ],
  },
  {
    id: 'msg-02',
    source: 'MessageCorrelationTest.shouldCorrelateFirstPublishedMessage',
    files: waiting,
    steps: [
      ['publish', { name: 'm', ttl: 60000, variables: { n: 1 } }],
      ['publish', { name: 'm', ttl: 60000, variables: { n: 2 } }],
      ['start', { key: 'k' }],
      ['sees A', { n: 1 }],
    ],
  },
  {
    id: 'msg-04',
    source: 'MessageCorrelationTest.shouldNotCorrelateMessageAfterTTL',
    files: later,
    steps: [['start', { key: 'k' }], ['publish', { name: 'm', ttl: 300 }], 'wait 700', 'do A', 'open -'],
  },
  {
    id: 'msg-05',
    source: 'MessageCorrelationTest.shouldCorrelateMessageOnlyOncePerProcess',
    files: waiting,
    steps: [
      ['start', { key: 'k' }],
      ['start', { key: 'k' }],
      ['publish', { name: 'm', ttl: 60000 }],
      'open A',
      ['start', { key: 'k' }],
      'open A',
    ],
  },
  {
    id: 'msg-06',
    source: 'MessageCorrelationTest.shouldCorrelateMessageToDifferentProcesses',
    files: waiting,
    steps: [
      'deploy 1',
      ['start', { key: 'k' }],
      ['start q', { key: 'k' }],
      ['publish', { name: 'm' }],
      'open A, B',
    ],
    later: [[bpmn('q', [line(waits('W', message('m')), 'B')])]],
  },
  {
    id: 'msg-07',
    source: 'MessageCorrelationTest.shouldCorrelateMessageIfCorrelationKeyIsANumber',
    files: waiting,
    steps: [['start', { key: 123 }], ['publish', { name: 'm', key: '123' }], 'open A'],
  },
  {
    id: 'msg-09',
    source: 'MessageStartEventTest.shouldCreateMultipleInstancesIfCorrelationKeyIsEmpty',
    files: started,
    steps: [['publish', { name: 'm', key: '' }], ['publish', { name: 'm', key: '' }], 'open A x2'],
  },
  {
    id: 'msg-10',
    source: 'MessageStartEventTest.shouldCreateNewInstanceForBufferedMessageAfterCompletion',
    files: started,
    steps: [
      ['publish', { name: 'm', ttl: 60000, variables: { n: 1 } }],
      ['publish', { name: 'm', ttl: 60000, variables: { n: 2 } }],
      ['publish', { name: 'm', ttl: 60000, variables: { n: 3 } }],
      'open A',
      'do A',
      'open A',
      ['sees A', { n: 2 }],
      'do A',
      ['sees A', { n: 3 }],
    ],
  },
  {
    id: 'msg-11',
    source: 'MessageStartEventTest.shouldCreateNewInstanceForBufferedMessageAfterTermination',
    files: started,
    steps: [
      ['publish', { name: 'm', ttl: 60000, variables: { n: 1 } }],
      ['publish', { name: 'm', ttl: 60000, variables: { n: 2 } }],
      'use 1',
      'cancel',
      ['sees A', { n: 2 }],
    ],
  },
  {
    id: 'msg-12',
    source: 'PublishMessageTest.shouldRejectToPublishSameMessageWithId',
    files: waiting,
    steps: [
      ['publish', { name: 'm', ttl: 60000, id: '1' }],
      ['publish', { name: 'm', ttl: 60000, id: '1' }],
      'status 409',
    ],
  },
  {
    id: 'msg-14',
    source: 'MessagePublishProcessor; manual messages, Message uniqueness',
    files: started,
    steps: [['publish', { name: 'm', id: '1' }], 'do A', ['publish', { name: 'm', id: '1' }], 'open A'],
  },
  {
    id: 'msg-15',
    source: 'MessageStartEventTest.shouldNotCorrelateSameMessageToCreatedInstance',
    files: main([begins(opens('m')), waits('W', message('m')), 'A', 'end']),
    steps: [
      ['publish', { name: 'm', ttl: 60000, variables: { key: 'k', n: 1 } }],
      'open -',
      ['publish', { name: 'm', ttl: 60000, variables: { n: 2 } }],
      ['sees A', { n: 2 }],
      'instances 1',
    ],
  },
  {
    id: 'msg-16',
    source: 'MessageCorrelationTest.shouldCorrelateMessageOnlyOnceToInstance',
    files: main(...fork([waits('W', message('m')), 'A', 'end1'], [waits('X', message('m')), 'A'])),
    steps: [
      ['start', { key: 'k' }],
      ['publish', { name: 'm', ttl: 60000 }],
      'open A',
      ['publish', { name: 'm', ttl: 60000 }],
      'open A x2',
    ],
  },
  {
    id: 'msg-17',
    source: 'manual messages, Message aggregator',
    files: main(
      [
        begins(opens('m'), { out: { all: '=[n]', key: '=key' } }),
        'A',
        'xor1',
        waits('W', message('m'), { out: { all: '=append(all, n)' } }),
        'xor2',
        '=count(all) < 3',
        'xor1',
      ],
      ['xor2', 'else', 'B', 'end'],
    ),
    steps: [
      ['publish', { name: 'm', ttl: 60000, variables: { key: 'k', n: 1 } }],
      ['publish', { name: 'm', ttl: 60000, variables: { n: 2 } }],
      ['publish', { name: 'm', ttl: 60000, variables: { n: 3 } }],
      'do A',
      ['sees B', { all: [1, 2, 3] }],
      'do B',
      'open -',
      'instances 1',
    ],
  },
  {
    id: 'msg-19',
    source:
      'BoundaryEventTest.shouldUseScopeToExtractCorrelationKeys (until 8.9; 8.10 reads the key in the activity)',
    files: main(line(job('A', { in: { foo: '=bar' } })), [on('A', message('m', '=foo')), 'B', 'end2']),
    steps: [['start', { foo: 1, bar: 2 }], ['publish', { name: 'm', key: '1' }], 'open B'],
  },
  {
    id: 'msg-20',
    source: 'MessageCorrelationTest.shouldCorrelateMessageToMessageWithFeelExpressionNameIfPublishedBefore',
    files: main(line(waits('W', message('="paid-" + kind')), 'A')),
    steps: [['publish', { name: 'paid-card', ttl: 60000 }], ['start', { key: 'k', kind: 'card' }], 'open A'],
  },
  {
    id: 'msg-21',
    source: 'MessageIncidentTest.shouldResolveIncidentIfCorrelationKeyNotFound',
    files: waiting,
    steps: [
      'start',
      ['incident', { errorType: 'EXTRACT_VALUE_ERROR' }],
      ['set', { key: 'k' }],
      'resolve',
      ['publish', { name: 'm' }],
      'open A',
    ],
  },
  {
    id: 'msg-22',
    source: 'manual messages, Message subscriptions: a subscription is not updated',
    files: main(...fork([waits('W', message('m')), 'A', 'end1'], ['B', 'end2'])),
    steps: [
      ['start', { key: 'old' }],
      ['do B', { key: 'new' }],
      ['publish', { name: 'm', key: 'new' }],
      'open -',
      ['publish', { name: 'm', key: 'old' }],
      'open A',
    ],
  },
  {
    id: 'msg-24',
    source: 'manual messages, Correlate message',
    files: waiting,
    steps: [
      ['correlate', { name: 'm' }],
      'status 404',
      ['start', { key: 'k' }],
      ['correlate', { name: 'm' }],
      'open A',
    ],
  },
  {
    id: 'msg-25',
    source: 'EventbasedGatewayTest.shouldOnlyExecuteOneBranchWithSimultaneousMessages',
    files: main(
      ['start', 'race', waits('W', message('a')), 'A', 'end1'],
      ['race', waits('X', message('b')), 'A'],
    ),
    steps: [
      ['publish', { name: 'a', ttl: 60000 }],
      ['publish', { name: 'b', ttl: 60000 }],
      ['start', { key: 'k' }],
      'open A',
    ],
  },
  {
    id: 'msg-26',
    source: 'JobWorkerElementTest',
    files: main([
      'start',
      throws('T', { kind: 'message' }, { type: 'T' }),
      node('sendTask')('N', { type: 'N' }),
      ends('end', { kind: 'message' }, { type: 'E' }),
    ]),
    steps: ['start', ['do T', { a: 1 }], 'do N', ['sees E', { a: 1 }], 'do E', 'ended'],
  },
  {
    id: 'msg-27',
    source: 'MessageCorrelationTest.shouldCorrelateMessageIfPublishedBefore: no model need know the name',
    files: main(line('Z')),
    steps: [
      ['publish', { name: 'm', ttl: 60000, variables: { n: 1 } }],
      'deploy 1',
      ['start q', { key: 'k' }],
      ['sees B', { n: 1 }],
    ],
    later: [[bpmn('q', [line(waits('W', message('m')), 'B')])]],
  },
  {
    id: 'msg-29',
    source: 'MessagePublishProcessor: variables do not route',
    files: waiting,
    steps: [
      ['start', { key: 'a' }],
      ['start', { key: 'b' }],
      ['publish', { name: 'm', key: 'a', variables: { correlationKey: 'b', businessKey: 'b' } }],
      'open A',
      ['sees A', { key: 'a', correlationKey: 'b' }],
    ],
  },
  {
    id: 'msg-30',
    source: 'MessageStartEventTest.shouldApplyOutputMappings',
    files: main([begins(opens('m'), { out: { y: '=x' } }), 'A', 'end']),
    steps: [
      ['publish', { name: 'm', variables: { x: 1 } }],
      ['seesOnly A', { y: 1 }],
    ],
  },
  {
    id: 'msg-31',
    source:
      'MessageStartEventTest.shouldCreateInstanceOfLatestVersion, shouldNotCreateInstanceForDifferentVersion',
    files: started,
    steps: [
      ['publish', { name: 'm' }],
      'deploy 1',
      ['publish', { name: 'm' }],
      ['publish', { name: 'm', key: 'other' }],
      'open A, B',
    ],
    later: [[main([begins(opens('m')), 'B', 'end'])]],
  },
  {
    id: 'msg-32',
    source: 'MessagePublishProcessor',
    files: main(line(waits('W', message('Zahlung erhalten: Rückfrage (1/2)')), 'A')),
    steps: [['start', { key: 'k' }], ['publish', { name: 'Zahlung erhalten: Rückfrage (1/2)' }], 'open A'],
  },
  {
    id: 'msg-34',
    source: 'MessageStartEventTest.shouldCreateNewInstanceWithNameFeelExpression',
    files: main([begins(opens('="m" + "1"')), 'A', 'end']),
    steps: [['publish', { name: 'm1' }], 'open A'],
  },
  {
    id: 'msg-35',
    source: 'PublishMessageTest; the time to live has no ceiling',
    files: later,
    steps: [['start', { key: 'k' }], ['publish', { name: 'm', ttl: 7776000000 }], 'do A', 'open B'],
    instead: { refusal: /sutra.buffer.max-duration allows P30D/ },
  },
];
