/**
 * Removes all that an earlier trial can leave in the way of the next.
 *
 * It covers the whole package, because a trial's instance may have started others, and nothing stored tells a trial from another
 * start. The instances are cancelled as by an operator, which frees their correlation keys and ends their tasks. Their history stays.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { http, local, transportKindOf } from '../../../definitions/notations/channels/transports.ts';
import { forgetMessages } from '../../../engine/store/instances/inbox.ts';
import { listInstances } from '../../../engine/store/queries/instances.ts';
import type { Services } from '../services.ts';

const REASON = 'A new trial began in the editor.';
const PAGE_SIZE = 100;

export async function clearTrials(services: Services, deploymentId: string): Promise<object> {
  const { database, deployments } = services;
  const model = await deployments.model(deploymentId);
  if (!model)
    throw new EngineError('SUTRA.DEPLOYMENT.NOT_FOUND', `There is no deployment ${quoteText(deploymentId)}.`);
  const { tenant, module } = model.identity;
  // An instance that fails meanwhile is found by the second list.
  for (const status of ['running', 'failed'] as const) {
    const page: { limit: number; cursor: string | null } = { limit: PAGE_SIZE, cursor: null };
    do {
      const { rows, nextCursor } = await listInstances(
        database,
        { scope: null, tenant, module, status },
        page,
      );
      await Promise.all(rows.map(({ id }) => cancel(services, id)));
      page.cursor = nextCursor;
    } while (page.cursor !== null);
  }
  // No trial sends the messages of a broker or the results of workers, so their keys stay.
  const channels = [...model.channels.values()].filter((channel) =>
    [http, local].some((kind) => kind === transportKindOf(channel)),
  );
  await forgetMessages(
    database,
    tenant,
    module,
    channels.map(({ name }) => name),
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
