/** `GET /v2/topology`, which clients use as a connection check. Replicas do not know of each other. */
import { jsonAnswer } from '../../http/answer.ts';
import { route } from './protocol.ts';

/** The version of Camunda whose REST API is served. Clients decide by it which calls they may make. */
const API_VERSION = '8.8.0';

const BODY = {
  brokers: [
    {
      nodeId: 0,
      host: 'localhost',
      port: 26501,
      partitions: [{ partitionId: 1, role: 'leader', health: 'healthy' }],
      version: API_VERSION,
    },
  ],
  clusterSize: 1,
  partitionsCount: 1,
  replicationFactor: 1,
  gatewayVersion: API_VERSION,
  lastCompletedChangeId: '0',
} as const;

export const topologyRoute = route('GET', 'topology', { grant: 'authenticated' }, () =>
  Promise.resolve(jsonAnswer(200, BODY)),
);
