/** These components pause and resume an instance, and show that it is paused. */
import { path, post } from '../../api/client.ts';
import type { NameOf } from '../../api/models.ts';
import type { InstanceDetail } from '../../api/responses.ts';
import { Action, DialogButton } from '../../components/action.tsx';
import { Field, type FormValues } from '../../components/fields.tsx';
import { formatInstant } from '../../components/format.ts';
import { Notice } from '../../components/layout.tsx';
import { PreviewedCommand } from './preview.tsx';

export const PAUSE_EFFECT =
  'No task is handed out, nothing is sent and no timer fires. Running work may finish, and its result is kept.';

export function PauseOrResume({ instance, nameOf }: { instance: InstanceDetail; nameOf: NameOf }) {
  const { id, pausedAt } = instance;
  if (pausedAt !== undefined)
    return (
      <DialogButton key="resume" label="Resume" title="Resume this instance" look="primary">
        {(close) => (
          <PreviewedCommand
            url={path`/admin/instances/${id}/resume`}
            body={{}}
            submit="Resume"
            nameOf={nameOf}
            onClose={close}
          />
        )}
      </DialogButton>
    );
  const pause = async ({ reason = '' }: FormValues): Promise<string> => {
    await post(path`/admin/instances/${id}/pause`, { reason: reason.trim() || undefined });
    return 'The instance is paused.';
  };
  return (
    <Action label="Pause" title="Pause this instance" run={pause}>
      <p>{PAUSE_EFFECT}</p>
      <Field label="Reason" name="reason" hint="Optional. Readers see it, and the history records it." />
    </Action>
  );
}

export function PauseNotice({ pause, pausedAt }: InstanceDetail) {
  if (pause === undefined || pausedAt === undefined) return null;
  return (
    <Notice tone="warn">
      <strong>
        Paused by {pause.actor ?? 'an operator'} since {formatInstant(pausedAt)}
      </strong>
      {pause.reason && <p>{pause.reason}</p>}
    </Notice>
  );
}
