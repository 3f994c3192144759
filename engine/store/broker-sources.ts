/** Records each broker source that a channel consumes, until the engine has removed the resources that it created for it. */
import type { Statement } from './driver/database.ts';
import { returningNothing, returningRows } from './driver/returning.ts';

export interface BrokerSource {
  readonly key: string;
  readonly deploymentId: string;
  /** The source's endpoint as JSON. */
  readonly endpoint: string;
}

/** Uses the primary key. A key may occur once in a call. A replica that hears late of a removal leaves no row of that tenant. */
export const RECORD_BROKER_SOURCES: Statement = {
  name: 'record_broker_sources',
  text: `
INSERT INTO broker_source AS s (transport, key, deployment_id, endpoint)
SELECT $1::text, n.key, n.deployment_id, n.endpoint
FROM unnest($2::text[], $3::text[], $4::text[]) AS n (key, deployment_id, endpoint)
WHERE NOT EXISTS (SELECT FROM removed_tenant WHERE tenant = n.endpoint::jsonb ->> 'tenant')
ORDER BY n.key
ON CONFLICT (transport, key) DO UPDATE
SET deployment_id = excluded.deployment_id, endpoint = excluded.endpoint
WHERE s.endpoint <> excluded.endpoint`,
};

export const recordBrokerSources = returningNothing<[transport: string, sources: readonly BrokerSource[]]>(
  RECORD_BROKER_SOURCES,
  {
    bind: (transport, sources) => [
      transport,
      sources.map(({ key }) => key),
      sources.map(({ deploymentId }) => deploymentId),
      sources.map(({ endpoint }) => endpoint),
    ],
  },
);

/** Uses the primary key. */
export const READ_BROKER_SOURCES: Statement = {
  name: 'read_broker_sources',
  text: `
SELECT s.key, s.deployment_id AS "deploymentId", s.endpoint, a.id AS "activeId"
FROM broker_source AS s
JOIN deployment AS d ON d.id = s.deployment_id
LEFT JOIN deployment AS a ON a.tenant = d.tenant AND a.module = d.module AND a.state = 'active'
WHERE s.transport = $1::text`,
};

/** Reads a transport's sources, each with the id of its module's active deployment, if there is one. */
export const readBrokerSources = returningRows<
  BrokerSource & { readonly activeId: string | null },
  [transport: string]
>(READ_BROKER_SOURCES);

/** Uses the primary key. */
export const FORGET_BROKER_SOURCE: Statement = {
  name: 'forget_broker_source',
  text: `
DELETE FROM broker_source
WHERE transport = $1::text AND key = $2::text`,
};

export const forgetBrokerSource = returningNothing<[transport: string, key: string]>(FORGET_BROKER_SOURCE);
