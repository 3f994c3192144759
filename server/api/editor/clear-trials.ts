/**
 * Removes all that an earlier trial can leave in the way of the next.
 *
 * It cancels only the instances that the page names, so one that began after the author was asked keeps running. They are cancelled
 * as by an operator, which frees their correlation keys and ends their tasks. Their history stays.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { http, local, transportKindOf } from '../../../definitions/notations/channels/transports.ts';
import { forgetMessages } from '../../../engine/store/instances/inbox.ts';
import { listInstances } from '../../../engine/store/queries/instances.ts';
import { noteChannelOf } from '../../../engine/turns/request-note.ts';
import type { Services } from '../services.ts';

const REASON = 'A new trial began in the editor.';
const PAGE_SIZE = 100;

export async function clearTrials(
  services: Services,
  deploymentId: string,
  instanceIds: readonly string[],
): Promise<object> {
  const { database, deployments } = services;
  const model = await deployments.model(deploymentId);
  if (!model)
    throw new EngineError('SUTRA.DEPLOYMENT.NOT_FOUND', `There is no deployment ${quoteText(deploymentId)}.`);
  const { tenant, module } = model.identity;
  for (let from = 0; from < instanceIds.length; from += PAGE_SIZE) {
    const ids = instanceIds.slice(from, from + PAGE_SIZE);
    const page = { limit: PAGE_SIZE, cursor: null };
    const { rows } = await listInstances(database, { scope: null, tenant, module, ids }, page);
    await Promise.all(rows.map(({ id }) => cancel(services, id)));
  }
  // No trial sends the messages of a broker or the results of workers, so their keys stay.
  const channels = [...model.channels.values()].filter((channel) =>
    [http, local].some((kind) => kind === transportKindOf(channel)),
  );
  await forgetMessages(
    database,
    tenant,
    module,
    channels.flatMap(({ name }) => [name, noteChannelOf(name)]),
  );
  return {};
}

async function cancel({ instances }: Services, id: string): Promise<void> {
  try {
    await instances.run(id, { kind: 'cancel', reason: REASON }, REASON);
  } catch (error) {
    if (!(error instanceof EngineError) || error.code !== 'SUTRA.CORE.INSTANCE_ENDED') throw error;
  }
}
