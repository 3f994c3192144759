/** This dialog gives further attempts to a task that has ended without a result. It first shows the risk of repeating it. */
import { path, post } from '../api/client.ts';
import type { ReplayPreview } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { useApi } from '../api/use-api.ts';
import { CommandForm, DialogButton } from '../components/action.tsx';
import { Field, Select, type FormValues } from '../components/fields.tsx';
import { Notice } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Attempts } from './attempts.tsx';

const DUPLICATE_RISK =
  'An earlier attempt may have had its effect. Check the system that the worker calls, or it may happen twice.';

export function Replay({ id, channel }: { id: string; channel: string }) {
  if (!useCan('operate')) return null;
  return (
    <DialogButton label="Retry task" title={`Retry the task on ${channel}`}>
      {(close) => <ReplayForm url={path`/admin/external-tasks/${id}/replay`} onClose={close} />}
    </DialogButton>
  );
}

function ReplayForm({ url, onClose }: { url: string; onClose: () => void }) {
  const resource = useApi<ReplayPreview>(url, 'never');
  const preview = resource.data;
  const canReplay = preview?.isReplayable === true;
  const upgrades = preview?.upgrades.filter(({ isSelectable }) => isSelectable) ?? [];
  const replay = async ({ maxAttempts, version }: FormValues): Promise<string> => {
    const upgrade = version
      ? {
          targetContractVersion: version,
          expectedHandlerVersion: preview?.handlerVersion,
          acknowledgeVersionChange: true,
        }
      : {};
    await post(url, { acknowledgeDuplicateRisk: true, maxAttempts: Number(maxAttempts), ...upgrade });
    return 'Workers can fetch the task again.';
  };
  return (
    <CommandForm submit="Retry task" isDisabled={!canReplay} run={replay} onClose={onClose}>
      <Loaded of={resource}>
        {({ isReplayable, reason, effect, lastError, executions, handlerVersion }) => (
          <>
            {executions.length > 0 ? (
              <Attempts attempts={executions} />
            ) : (
              lastError !== null && <p>Last error: {lastError}</p>
            )}
            {!isReplayable && <Notice tone="bad">{reason}</Notice>}
            {isReplayable && effect !== 'idempotent' && <Notice tone="warn">{DUPLICATE_RISK}</Notice>}
            {isReplayable && (
              <Field
                label="Further attempts"
                name="maxAttempts"
                type="number"
                initial="1"
                isRequired
                hint="With the same input and idempotency key."
              />
            )}
            {upgrades.length > 0 && (
              <Select
                label="Version"
                name="version"
                options={[
                  ['', `${handlerVersion ?? ''}, as before`],
                  ...upgrades.map(
                    ({ contractVersion, changes }) =>
                      [contractVersion, [contractVersion, ...changes].join('; ')] as const,
                  ),
                ]}
              />
            )}
          </>
        )}
      </Loaded>
    </CommandForm>
  );
}
