/** Lets the author choose whether a trial first clears what is left of earlier ones, and says what that would cancel. */
import { get, withQuery } from '../api/client.ts';
import type { Process } from '../api/responses.ts';
import { useLoad } from '../api/use-api.ts';
import { plural, sum } from '../components/format.ts';

const MAX_COUNTED = 100;

export function FreshStart(props: { process: Process; isOn: boolean; onChange: (isOn: boolean) => void }) {
  const count = useLoad('unfinished', () => countUnfinished(props.process)).data;
  const instances =
    count === undefined || count >= MAX_COUNTED
      ? 'all unfinished instances'
      : plural(count, 'unfinished instance');
  return (
    <div class="card boxed">
      <label class="row strong">
        <input
          type="checkbox"
          checked={props.isOn}
          onChange={({ currentTarget }) => props.onChange(currentTarget.checked)}
        />
        Start afresh
      </label>
      <small class="muted">
        The package forgets its earlier messages, so you can send the same one again.{' '}
        {count !== 0 && <strong>This cancels {instances} of the package.</strong>}
      </small>
    </div>
  );
}

async function countUnfinished({ tenant, module }: Process): Promise<number> {
  const pages = ['running', 'failed'].map((status) =>
    get<{ instances: readonly unknown[] }>(
      withQuery('/sutra/instances', { tenant, module, status, limit: MAX_COUNTED }),
    ),
  );
  return sum((await Promise.all(pages)).map(({ instances }) => instances.length));
}
