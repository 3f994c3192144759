/** Reads how an HTTP channel connects to its URL: `timeout` and `tls`. */
import type { ChannelDefinition } from '../../model/package-model.ts';
import type { YamlEntry } from '../yaml/reader.ts';
import { readTls } from './read-broker.ts';
import { readDuration } from './read-duration.ts';

const NOT_APPLICABLE = 'SUTRA.CHANNELS.KEY_NOT_APPLICABLE';
/** The timeout is limited, because a delivery waits this long after a crash, and a slow one occupies one of few request slots. */
export const MAX_HTTP_TIMEOUT_MS = 600_000;

export function readHttpClient(
  entry: YamlEntry,
  { bind, direction, auth, connector }: Pick<ChannelDefinition, 'bind' | 'direction' | 'auth' | 'connector'>,
): Pick<ChannelDefinition, 'timeoutMs' | 'tls'> {
  const isOauth = auth?.kind === 'oauth2';
  for (const key of ['timeout', 'tls', ...(isOauth ? ['auth'] : [])].filter((each) => entry.has(each))) {
    const what = key === 'auth' ? 'auth of the kind oauth2' : key;
    if (direction === 'inbound')
      entry.error(NOT_APPLICABLE, `${what} is for channels that send to a URL; this one is inbound`, key);
  }
  const timeoutMs = readDuration(entry, 'timeout', '', 1, undefined);
  if (timeoutMs !== null && timeoutMs > MAX_HTTP_TIMEOUT_MS)
    entry.error(
      'SUTRA.CHANNELS.VALUE_INVALID',
      'timeout must be at most PT10M; let a slower service respond later',
      'timeout',
    );
  const tls = readTls(entry, { schemes: ['http', 'https'] }, bind);
  if (tls.cert !== undefined && connector?.isAnyHost === true)
    entry.error(
      NOT_APPLICABLE,
      'any-host would sign in with this certificate at whatever host the data names',
      'tls',
    );
  return { ...(timeoutMs !== null && { timeoutMs }), ...(entry.has('tls') && { tls }) };
}
