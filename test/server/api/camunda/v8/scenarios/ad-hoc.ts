/** Ad hoc sub-processes. */
import { main } from './support/bpmn.ts';
import { adHoc, line } from './support/nodes.ts';

const free = (options, chains = [['A'], ['B'], ['C']]) =>
  main(line(adHoc('H', chains, { active: { activeElementsCollection: '=ids' }, ...options }), 'Z'));

export const scenarios = [
  {
    id: 'adh-01',
    source: 'manual ad-hoc-subprocesses, Completion',
    files: free({}),
    steps: [['start', { ids: ['A', 'C'] }], 'open A, C', 'do A', 'do C', 'open Z'],
  },
  {
    id: 'adh-02',
    source: 'manual ad-hoc-subprocesses, Completion',
    files: free({ done: '=enough = true' }),
    steps: [['start', { ids: ['A', 'B'], enough: false }], ['do A', { enough: true }], 'open Z'],
  },
  {
    id: 'adh-04',
    source: 'manual ad-hoc-subprocesses: an empty list leaves it active',
    files: free({}),
    steps: [['start', { ids: [] }], 'open -', 'running', 'noIncident'],
  },
  {
    id: 'adh-05',
    source: 'manual ad-hoc-subprocesses: an unknown id is an incident',
    files: free({}),
    steps: [['start', { ids: ['X'] }], 'incident'],
  },
  {
    id: 'adh-06',
    source: 'manual ad-hoc-subprocesses, Collect output',
    files: free({
      active: { activeElementsCollection: '=ids', outputCollection: 'results', outputElement: '=r' },
    }),
    steps: [
      ['start', { ids: ['A'] }],
      ['do A', { r: 1 }],
      ['sees Z', { results: [1] }],
    ],
    instead: { refusal: /outputCollection is not executed/ },
  },
  {
    id: 'adh-07',
    source: 'manual ad-hoc-subprocesses, Job worker implementation',
    files: free({ active: undefined, type: 'agent' }),
    steps: [
      'start',
      ['correct agent', { type: 'adHocSubProcess', activateElements: [{ elementId: 'B' }] }],
      'open B',
    ],
    instead: { refusal: /a worker cannot launch the activities/ },
  },
  {
    id: 'adh-09',
    source: 'manual ad-hoc-subprocesses: flows inside',
    files: free({}, [['A', 'B'], ['C']]),
    steps: [['start', { ids: ['A'] }], 'do A', 'do B', 'open Z'],
  },
];
