/** Signing in with an API key or by single sign-on, and entering the admin key while authentication is off. */
import { useState } from 'preact/hooks';
import { withBase } from '../api/base.ts';
import { setCredential, type Credential } from '../api/credential.ts';
import { discardDrafts } from '../api/drafts.ts';
import { startOidcLogin } from '../api/oidc.ts';
import { holderOf, type Session } from '../api/session.ts';
import { asError } from '../api/use-api.ts';
import { Action, CommandForm } from '../components/action.tsx';
import { Field, type FormValues } from '../components/fields.tsx';
import { Problem } from '../components/loaded.tsx';

type AcceptKey = (credential: Credential) => Promise<void>;

async function signIn({ key = '' }: FormValues, accept: AcceptKey = startWithKey): Promise<string> {
  if (!/^[ -~]+$/.test(key)) throw new Error('A key has only ASCII characters. Copy it again.');
  await accept({ bearer: key.trim() });
  return 'Signed in.';
}

async function startWithKey(credential: Credential): Promise<void> {
  const me = await holderOf(credential);
  if (me.name === null && !me.permissions.includes('operate')) {
    throw new Error('This is not the admin key, or the engine has none (sutra.admin.api-key).');
  }
  setCredential(credential);
  location.reload();
}

export function signOut(): void {
  setCredential(null);
  discardDrafts();
  location.assign(withBase('/console'));
}

export function Login({ oidc, refusal }: Session) {
  return (
    <main class="login">
      <div class="card stack boxed">
        <h1 class="brand">Sign in to Sutra</h1>
        <SignInChoices
          refusal={refusal}
          signOn={oidc && (() => startOidcLogin(oidc))}
          acceptKey={startWithKey}
        />
      </div>
    </main>
  );
}

interface ChoicesProps {
  refusal: Error | undefined;
  /** This is null without single sign-on. */
  signOn: (() => Promise<void>) | null;
  acceptKey: AcceptKey;
}

export function SignInChoices({ refusal, signOn, acceptKey }: ChoicesProps) {
  const [error, setError] = useState(refusal);
  return (
    <>
      {error && <Problem error={error} />}
      {signOn && (
        <button
          type="button"
          onClick={() => void signOn().catch((thrown: unknown) => setError(asError(thrown)))}
        >
          Sign in with single sign-on
        </button>
      )}
      <CommandForm submit="Sign in" run={(values) => signIn(values, acceptKey)}>
        <Field
          label="API key"
          name="key"
          type="password"
          isRequired
          hint="It is kept in this tab until you close it."
        />
      </CommandForm>
    </>
  );
}

export function RepairsOff() {
  return (
    <div class="banner">
      <span>
        Repairs are off. To enable them on this machine, start the engine with{' '}
        <code>SUTRA_ADMIN_OPEN=true</code>.
      </span>
      <Action
        label="Enter the admin key"
        title="Enter the admin key"
        submit="Use key"
        look="quiet"
        run={signIn}
      >
        <Field
          label="Admin key"
          name="key"
          type="password"
          isRequired
          hint="The value that sutra.admin.api-key refers to."
        />
      </Action>
    </div>
  );
}
