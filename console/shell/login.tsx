/** Signing in with an API key or by single sign-on, and entering the admin key while authentication is off. */
import { useState } from 'preact/hooks';
import { withBase } from '../api/base.ts';
import { request, setCredential } from '../api/client.ts';
import { discardDrafts } from '../api/drafts.ts';
import { startOidcLogin } from '../api/oidc.ts';
import type { Me, Session } from '../api/session.ts';
import { asError } from '../api/use-api.ts';
import { Action, CommandForm } from '../components/action.tsx';
import { Field, type FormValues } from '../components/fields.tsx';
import { Problem } from '../components/loaded.tsx';

async function signIn({ key = '' }: FormValues): Promise<string> {
  if (!/^[ -~]+$/.test(key)) throw new Error('A key has only ASCII characters. Copy it again.');
  const me = await request<Me>('GET', '/sutra/me', { headers: { authorization: `Bearer ${key.trim()}` } });
  if (me.name === null && !me.permissions.includes('operate')) {
    throw new Error('This is not the admin key, or the engine has none (sutra.admin.api-key).');
  }
  setCredential(key.trim());
  location.reload();
  return 'Signed in.';
}

export function signOut(): void {
  setCredential(null);
  discardDrafts();
  location.assign(withBase('/console'));
}

export function Login({ oidc, refusal }: Session) {
  const [error, setError] = useState(refusal);
  return (
    <main class="login">
      <div class="card stack boxed">
        <h1 class="brand">Sign in to Sutra</h1>
        {error && <Problem error={error} />}
        {oidc && (
          <button
            type="button"
            onClick={() => void startOidcLogin(oidc).catch((thrown: unknown) => setError(asError(thrown)))}
          >
            Sign in with single sign-on
          </button>
        )}
        <CommandForm submit="Sign in" run={signIn}>
          <Field
            label="API key"
            name="key"
            type="password"
            isRequired
            hint="It is kept in this tab until you close it."
          />
        </CommandForm>
      </div>
    </main>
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
