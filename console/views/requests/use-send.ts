/** Sends whatever starts an instance: a start by id, a message or a person's request. */
import { useRef } from 'preact/hooks';
import { ApiError, path, randomText, request } from '../../api/client.ts';
import { navigate } from '../../shell/location.ts';

export interface Sending {
  /** By default, the console goes to the instance's page. */
  onStarted?: (instanceId: string) => void;
  /** If this rejects, the form shows the error and sends nothing. */
  beforeSend?: () => Promise<void>;
  onFailed?: () => void;
}

function showInstance(id: string): void {
  navigate(path`/console/instances/${id}`);
}

/** Sends with an idempotency key, which stays the same until the engine has answered. A second click then starts nothing twice. */
export function useSend({
  onStarted = showInstance,
  beforeSend,
  onFailed,
}: Sending): (url: string, body: unknown, headers?: Record<string, string>) => Promise<void> {
  const key = useRef(randomText());
  const isInDoubt = useRef(false);
  return async (url, body, headers) => {
    await beforeSend?.();
    try {
      const { instanceId } = await request<{ instanceId?: string }>('POST', url, {
        body,
        headers: { 'idempotency-key': key.current, ...headers },
      });
      key.current = randomText();
      isInDoubt.current = false;
      if (typeof instanceId === 'string') onStarted(instanceId);
    } catch (error) {
      // A refusal does not tell whether an earlier, unanswered try has started an instance.
      const status = error instanceof ApiError ? error.status : 0;
      isInDoubt.current ||= status < 400 || status >= 500;
      if (!isInDoubt.current && status !== 401) key.current = randomText();
      onFailed?.();
      throw error;
    }
  };
}
