/** Sends whatever starts an instance: a start by id, a message or a person's request. */
import { useRef } from 'preact/hooks';
import { ApiError, path, randomText, request } from '../../api/client.ts';
import type { Draft } from '../../api/drafts.ts';
import { navigate } from '../../shell/location.ts';

export interface Sending {
  /** By default, the console goes to the instance's page. */
  onStarted?: (instanceId: string) => void;
  /** If this rejects, the form shows the error and sends nothing. */
  beforeSend?: () => Promise<void>;
  onFailed?: () => void;
}

const EARLIER_TRY =
  'This was not sent, because your earlier try may have arrived. Look under My requests before you send another request.';

function showInstance(id: string): void {
  navigate(path`/console/instances/${id}`);
}

/**
 * Sends with an idempotency key, which stays the same until the engine has answered. A second click then starts nothing twice.
 * It resolves to a note for the person if an earlier request stands in place of this one.
 * @param unanswered keeps the key meanwhile. A form whose entries survive a reload needs it.
 */
export function useSend(
  { onStarted = showInstance, beforeSend, onFailed }: Sending,
  unanswered?: Draft,
): (url: string, body: unknown, headers?: Record<string, string>) => Promise<string | null> {
  const keyInDoubt = useRef(unanswered?.read() ?? null);
  const nextKey = useRef(randomText());
  const settle = (): void => {
    keyInDoubt.current = null;
    nextKey.current = randomText();
    unanswered?.write(null);
  };
  return async (url, body, headers) => {
    await beforeSend?.();
    const key = keyInDoubt.current ?? nextKey.current;
    unanswered?.write(key);
    try {
      const { instanceId } = await request<{ instanceId?: string }>('POST', url, {
        body,
        headers: { 'idempotency-key': key, ...headers },
      });
      settle();
      if (typeof instanceId === 'string') onStarted(instanceId);
      return null;
    } catch (error) {
      onFailed?.();
      const { status = 0, code = null } = error instanceof ApiError ? error : {};
      // The earlier request has surely arrived. A form that stayed open would invite a second one.
      const earlierId = error instanceof ApiError ? error.attributes['requestId'] : undefined;
      if (code === 'SUTRA.PROCESS.REQUEST_CONFLICT' && typeof earlierId === 'string') {
        settle();
        onStarted(earlierId);
        return (error as ApiError).message;
      }
      const wasInDoubt = keyInDoubt.current !== null;
      // Any other refusal does not tell whether an earlier, unanswered try has started an instance.
      if (wasInDoubt && code === 'SUTRA.PROCESS.REQUEST_CONFLICT') {
        settle();
        throw new Error(EARLIER_TRY, { cause: error });
      }
      if (status < 400 || status >= 500) keyInDoubt.current = key;
      else if (!wasInDoubt) settle();
      throw error;
    }
  };
}
