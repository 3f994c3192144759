/** `GET /v2/topology`, which clients use as a connection check. Replicas do not know of each other. */
import { answerOf, versionFor } from './answers.ts';
import { route } from './protocol.ts';

export const topologyRoute = route('GET', 'topology', { grant: 'authenticated' }, (services, call) => {
  // Clients decide by the version which calls they may make.
  const version = `${versionFor(services, call)}.0`;
  const partitions = [{ partitionId: 1, role: 'leader', health: 'healthy', state: 'active' }];
  return answerOf(services, call, null, {
    brokers: [{ nodeId: 0, brokerId: '0', host: 'localhost', port: 26501, partitions, version }],
    clusterId: undefined,
    clusterSize: 1,
    partitionsCount: 1,
    replicationFactor: 1,
    gatewayVersion: version,
    lastCompletedChangeId: '0',
  });
});
