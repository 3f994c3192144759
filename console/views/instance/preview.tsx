/** This form changes an instance. It first shows the result of a dry run, which the user then confirms. */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { ApiError, post } from '../../api/client.ts';
import type { NameOf } from '../../api/models.ts';
import type { CommandResult, Preview } from '../../api/responses.ts';
import { useLoad } from '../../api/use-api.ts';
import { useAcceptance } from '../../components/acceptance.tsx';
import { CommandForm } from '../../components/action.tsx';
import { Field, type FormValues } from '../../components/fields.tsx';
import { Facts, Notice } from '../../components/layout.tsx';
import { Loaded } from '../../components/loaded.tsx';
import { Status } from '../../components/values.tsx';
import { MigrationNote } from './migration-note.tsx';

interface PreviewedProps {
  url: string;
  /** This is the request's body, or a message that says which input is still missing. */
  body: object | string;
  submit: string;
  nameOf: NameOf;
  onClose: () => void;
  isDanger?: boolean;
  children?: ComponentChildren;
}

/** A dry run locks the instance, so it waits for a pause in the typing. */
const TYPING_PAUSE_MS = 250;

export function PreviewedCommand({ url, body, nameOf, children, ...form }: PreviewedProps) {
  const acceptance = useAcceptance(JSON.stringify(body));
  const fields = typeof body === 'string' ? {} : { ...body, ...acceptance.fields };
  const key = typeof body === 'string' ? null : JSON.stringify(fields);
  const [settledKey, settle] = useState(key);
  useEffect(() => {
    const timer = setTimeout(() => settle(key), TYPING_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [key]);
  const preview = useLoad(
    key === settledKey ? key : null,
    () => post<Preview>(url, { ...fields, dryRun: true }),
    'never',
  );
  const run = async ({ reason }: FormValues): Promise<string> => {
    const { status } = await post<CommandResult>(url, { ...fields, ...(reason?.trim() ? { reason } : {}) });
    return status === 'failed' ? 'Done. The instance is still failed.' : `Done. The instance is ${status}.`;
  };
  return (
    <CommandForm {...form} run={run} isDisabled={preview.data === undefined}>
      {children}
      <section class="preview" aria-label="Preview" aria-live="polite">
        <h3>Preview</h3>
        {typeof body === 'string' ? (
          <p class="muted">{body}</p>
        ) : (
          <Loaded of={preview}>{(data) => <Outcome {...data} nameOf={nameOf} />}</Loaded>
        )}
      </section>
      {acceptance.choices(
        preview.error instanceof ApiError && (preview.error.attributes['reasons'] ?? [preview.error]),
      )}
      <Field label="Reason" name="reason" hint="Optional. It is recorded in the history." />
    </CommandForm>
  );
}

function Outcome({ status, preview, nameOf }: Preview & { nameOf: NameOf }) {
  const list = (items: readonly string[]) => items.length > 0 && [...new Set(items)].join(', ');
  const { failure, deadJoins, warnings = [] } = preview;
  const dueText = ({ kind, elementId, name }: NonNullable<typeof preview.due>[number]): string =>
    elementId === null ? `the ${kind} on ${name ?? ''}` : `the ${kind} of ${nameOf(elementId)}`;
  return (
    <>
      <Facts
        facts={{
          'Takes at once': preview.due && (preview.due.map(dueText).join(', then ') || 'Nothing'),
          'State afterwards': <Status value={status} />,
          'Tokens at': list(preview.tokens.map(({ elementId }) => nameOf(elementId))),
          'Stops waiting at': list(preview.endedWaits.map(({ elementId }) => nameOf(elementId))),
          'Sends on': list(preview.sends.map(({ channel }) => channel)),
          'Throws signals': list(preview.signals.map(({ name }) => name)),
          'Writes to': list(preview.stores),
        }}
      />
      {failure && (
        <Notice tone="warn">
          It remains failed at {nameOf(failure.elementId)}: {failure.message}
        </Notice>
      )}
      {warnings.map((warning) => (
        <Notice key={warning} tone="warn">
          Note that {warning}.
        </Notice>
      ))}
      {preview.notes?.map((note) => (
        <Notice key={note.message} tone="info">
          <MigrationNote {...note} />
        </Notice>
      ))}
      {deadJoins.length > 0 && (
        <Notice tone="warn">
          These joins would wait for ever: {list(deadJoins.map((id) => nameOf(id)))}
        </Notice>
      )}
    </>
  );
}
