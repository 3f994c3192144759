/** These lead from a task to its table. They open another tab, so the model stays open, and it follows the table's saves. */
import { path } from '../../api/client.ts';
import type { Field } from '../fields/section.ts';
import type { PanelHost } from './panel-host.ts';

export function DecisionLinks({ field, host }: { field: Field; host: PanelHost }) {
  const decision = host.check?.decisions.find(({ id }) => field.value === `decision:${id}`);
  if (decision === undefined)
    return (
      <small class="muted">
        Make a new table in{' '}
        <a href="/console/editor" target="_blank">
          the list of files
        </a>
        .
      </small>
    );
  return (
    <div class="panel-schema">
      <small>
        <a href={path`/console/editor/${host.address.package}/${decision.path}`} target="_blank">
          {decision.path}
        </a>
      </small>
      <button
        type="button"
        onClick={() => void host.checkNow().then((check) => check && field.afterChoice?.(check))}
      >
        Fill in its inputs
      </button>
    </div>
  );
}
