/** Says on every page that a split is under way, because the pages about tasks and deliveries cannot load meanwhile. */
import type { SplitStatus } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { useApi } from '../api/use-api.ts';
import { Notice } from '../components/layout.tsx';

export function SplitNotice() {
  const split = useApi<SplitStatus>(useCan('read') ? '/sutra/split' : null).data?.split;
  if (split?.endedAt !== null) return null;
  return (
    <Notice tone="warn">
      <strong>The installation is being split</strong>
      <p>{split.description}</p>
      {split.moving.length > 0 && <p>These tenants move: {split.moving.join(', ')}.</p>}
    </Notice>
  );
}
