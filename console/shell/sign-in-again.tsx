/** A dialog that covers the page when its session has ended. The page stays mounted, so no form loses its entries or its files. */
import { useEffect, useState } from 'preact/hooks';
import { apiEvents, resumeSession, sessionEnd } from '../api/client.ts';
import { renew, RETRY_MS, setCredential, storedBearer, type Credential } from '../api/credential.ts';
import { signInByPopUp } from '../api/oidc.ts';
import { holderOf, type Session } from '../api/session.ts';
import { Dialog } from '../components/action.tsx';
import { SignInChoices, signOut } from './login.tsx';

interface Props {
  session: Session;
  /** Loads the session again, and discards the page. */
  startOver: () => void;
}

export function SignInAgain({ session: { me, oidc }, startOver }: Props) {
  const [end, setEnd] = useState(sessionEnd);
  // If the browser closes the dialog, as a phone's back button does, a new key opens it again.
  const [closeCount, setCloseCount] = useState(0);
  useEffect(() => {
    const listening = new AbortController();
    const update = (): void => setEnd(sessionEnd());
    for (const name of ['unauthenticated', 'resumed']) apiEvents.addEventListener(name, update, listening);
    // Escape would also close a half-filled dialog below this one.
    addEventListener(
      'keydown',
      (event) => event.key === 'Escape' && sessionEnd() && event.preventDefault(),
      listening,
    );
    update();
    return () => listening.abort();
  }, []);
  // If the provider was only unreachable, the session goes on when it is back.
  useEffect(() => {
    if (end === null) return undefined;
    const refused = storedBearer();
    const timer = setInterval(
      () => void renew().then(() => storedBearer() !== refused && resumeSession()),
      RETRY_MS,
    );
    return () => clearInterval(timer);
  }, [end]);
  if (end === null) return null;

  const accept = async (credential: Credential): Promise<void> => {
    const { id } = await holderOf(credential);
    setCredential(credential);
    // Nobody may see or send what another person has typed.
    if (id !== me?.id) startOver();
    resumeSession();
  };
  return (
    <Dialog key={closeCount} title="Sign in again" onClose={() => setCloseCount(closeCount + 1)}>
      <div class="stack session-ended">
        <p>Sign in as {me?.name} to go on where you were. What you have entered is kept.</p>
        <SignInChoices
          refusal={end}
          signOn={oidc && (() => signInByPopUp(oidc).then(accept))}
          acceptKey={accept}
        />
        <button type="button" class="quiet" onClick={signOut}>
          Discard my entries and sign out
        </button>
      </div>
    </Dialog>
  );
}
