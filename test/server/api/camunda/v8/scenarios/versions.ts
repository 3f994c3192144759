/** Versions of a process, and starts. */
import { main } from './support/bpmn.ts';
import { line, sub } from './support/nodes.ts';

export const scenarios = [
  {
    id: 'ver-01',
    source: 'ProcessInstanceCreationCreateProcessor; REST API, Create process instance',
    files: main(line('A')),
    steps: ['deploy 1', ['create', { processDefinitionId: 'p', processDefinitionVersion: 1 }], 'open A'],
    later: [[main(line('B'))]],
  },
  {
    id: 'ver-02',
    source: 'ProcessDeploymentTest.shouldFilterDuplicateProcess',
    files: main(line('A')),
    steps: ['deploy 1', 'start', ['has A', { processDefinitionVersion: 1 }]],
    later: [[main(line('A'))]],
  },
  {
    id: 'ver-04',
    source: 'ProcessDeploymentTest.shouldNotFilterWithRollbackToPreviousVersion',
    files: main(line('A')),
    steps: ['deploy 1', 'deploy 2', 'start', ['has A', { processDefinitionVersion: 3 }]],
    later: [[main(line('B'))], [main(line('A'))]],
  },
  {
    id: 'ver-05',
    source: 'CreateProcessInstanceAnywhereTest',
    files: main(line('A', sub('S', [line('B', 'C')]))),
    steps: [['create', { processDefinitionId: 'p', startInstructions: [{ elementId: 'C' }] }], 'open C'],
  },
  {
    id: 'ver-06',
    source: 'ProcessDeploymentTest: a running instance keeps its version',
    files: main(line('A', 'B')),
    steps: ['start', 'deploy 1', 'do A', 'open B'],
    later: [[main(line('A', 'C'))]],
  },
];
