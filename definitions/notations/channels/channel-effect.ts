/** Tells what a request on a channel does outside the engine, as far as its package says. */
import { onlyReads } from '../../model/connector.ts';
import type { ChannelDefinition } from '../../model/package-model.ts';
import { http } from './transports.ts';

/**
 * - `harmless`: it does not matter whether the request was carried out, or how often.
 * - `guarded`: it matters, so a flow must not go on as if an unsettled call had failed.
 * - `undeclared`: the package does not say.
 */
export type ChannelEffect = 'harmless' | 'guarded' | 'undeclared';

export function effectOf(channel: ChannelDefinition | undefined): ChannelEffect {
  if (channel?.task?.isHarmless === true) return 'harmless';
  const declared = channel?.effect ?? channel?.task?.contract?.terms.effect ?? 'unknown';
  if (declared !== 'unknown') return declared === 'harmless' ? 'harmless' : 'guarded';
  if (channel?.transport !== http.name) return 'undeclared';
  return onlyReads(channel.connector) ? 'harmless' : 'guarded';
}
