/** These components send a command to the engine: its form, its confirmation dialog, and the message afterwards. */
import type { ComponentChildren } from 'preact';
import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { ApiError, apiEvents, refresh } from '../api/client.ts';
import { asError } from '../api/use-api.ts';
import { valuesOf, type FormValues } from './fields.tsx';
import { Problem } from './loaded.tsx';

const TOAST_MS = 5_000;

export function Toasts() {
  const [toast, setToast] = useState<{ text: string }>();
  useEffect(() => {
    const listening = new AbortController();
    addEventListener(
      'toast',
      (event) => setToast({ text: (event as CustomEvent<string>).detail }),
      listening,
    );
    // Effects run after the paint, so this timer can still fire when the next message has come.
    const timer = setTimeout(() => setToast((shown) => (shown === toast ? undefined : shown)), TOAST_MS);
    return () => {
      listening.abort();
      clearTimeout(timer);
    };
  }, [toast]);
  return (
    <div class="toasts" role="status">
      {toast && <p>{toast.text}</p>}
    </div>
  );
}

/** Sends a command, and resolves with a message for the user. */
type Run = (values: FormValues) => Promise<string>;

interface CommandProps {
  submit: string;
  run: Run;
  isDanger?: boolean | undefined;
  isDisabled?: boolean;
  children?: ComponentChildren;
}

export function CommandForm({
  submit,
  run,
  isDanger,
  isDisabled,
  children,
  onClose,
  staysOpen = false,
  look = 'primary',
}: CommandProps & { onClose?: () => void; staysOpen?: boolean; look?: 'primary' | 'plain' }) {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<Error>();
  // After the person has signed in again, the refusal of their session is out of date.
  useEffect(() => {
    if (!(error instanceof ApiError) || error.status !== 401) return undefined;
    const update = (): void => setError(new Error('Your session had ended. Send this again.'));
    apiEvents.addEventListener('resumed', update);
    return () => apiEvents.removeEventListener('resumed', update);
  }, [error]);
  const send = async (form: HTMLFormElement): Promise<void> => {
    setBusy(true);
    setError(undefined);
    try {
      dispatchEvent(new CustomEvent('toast', { detail: await run(valuesOf(form)) }));
      if (!staysOpen) onClose?.();
    } catch (thrown) {
      setError(asError(thrown));
    }
    setBusy(false);
    refresh();
  };
  return (
    <form
      class="stack"
      onSubmit={(event) => {
        event.preventDefault();
        if (!isBusy) void send(event.currentTarget);
      }}
    >
      {children}
      {error && <Problem error={error} />}
      <div class="row end">
        {onClose && (
          <button type="button" onClick={onClose}>
            Close
          </button>
        )}
        <button type="submit" class={isDanger ? 'danger' : look} disabled={isBusy || isDisabled === true}>
          {submit}
        </button>
      </div>
    </form>
  );
}

export function Dialog({
  title,
  onClose,
  staysOpen = false,
  children,
}: {
  title: string;
  onClose: () => void;
  /** Escape only calls `onClose`, which may decide to keep the dialog. */
  staysOpen?: boolean;
  children: ComponentChildren;
}) {
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const opener = document.activeElement;
    dialog.current?.showModal();
    return () => void setTimeout(() => opener instanceof HTMLElement && opener.focus());
  }, []);
  const closed = (): void => {
    if (staysOpen) dialog.current?.showModal();
    onClose();
  };
  return (
    <dialog ref={dialog} aria-labelledby={id} onClose={closed}>
      <h2 id={id}>{title}</h2>
      {children}
    </dialog>
  );
}

interface OpenerProps {
  label: string;
  title: string;
  look?: 'primary' | 'quiet' | undefined;
}

/** A button that opens a dialog. The content exists only while it is open. */
export function DialogButton({
  label,
  title,
  look,
  onOpen,
  children,
}: OpenerProps & { onOpen?: () => void; children: (close: () => void) => ComponentChildren }) {
  const [isOpen, setOpen] = useState(false);
  const open = (): void => {
    onOpen?.();
    setOpen(true);
  };
  const close = (): void => setOpen(false);
  return (
    <>
      <button type="button" class={look} title={title} onClick={open}>
        {label}
      </button>
      {isOpen && (
        <Dialog title={title} onClose={close}>
          {children(close)}
        </Dialog>
      )}
    </>
  );
}

/** A button that opens a dialog with nothing to submit. */
export function InfoButton({
  children,
  ...button
}: Omit<Parameters<typeof DialogButton>[0], 'children'> & { children: ComponentChildren }) {
  return (
    <DialogButton {...button}>
      {(close) => (
        <div class="stack">
          {children}
          <div class="row end">
            <button type="button" onClick={close}>
              Close
            </button>
          </div>
        </div>
      )}
    </DialogButton>
  );
}

export function DetailsButton(props: { title: string; children: ComponentChildren }) {
  return <InfoButton label="Details" look="quiet" {...props} />;
}

/** A button that asks before it sends a command. */
export function Action({
  label,
  title,
  look,
  submit = label,
  ...command
}: OpenerProps & Omit<CommandProps, 'submit'> & { submit?: string }) {
  return (
    <DialogButton label={label} title={title} look={look}>
      {(close) => <CommandForm {...command} submit={submit} onClose={close} />}
    </DialogButton>
  );
}
