import { inboundPathOf } from '../../../channels/http/bindings.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';

/** Returns the paths of a tenant's inbound channels. A removal keeps them, so that their senders are told why they are refused. */
export function inboundPathsOf(models: readonly PackageModel[], tenant: string): readonly string[] {
  const paths = models
    .filter(({ identity }) => identity.tenant === tenant)
    .flatMap(({ channels }) => [...channels.values()])
    .flatMap(({ direction, bind }) => (direction === 'outbound' ? [] : (inboundPathOf(bind) ?? [])));
  return [...new Set(paths)];
}
