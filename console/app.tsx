/** The console's entry point. */
import { render } from 'preact';
import { useLayoutEffect, useReducer } from 'preact/hooks';
import { apiEvents } from './api/client.ts';
import { renewIfDue, shareSession } from './api/credential.ts';
import { finishPopUp } from './api/oidc.ts';
import { loadSession, MeContext } from './api/session.ts';
import { useLoad } from './api/use-api.ts';
import { Loaded } from './components/loaded.tsx';
import { anchorAddresses } from './shell/location.ts';
import { Login } from './shell/login.tsx';
import { Shell } from './shell/shell.tsx';
import { SignInAgain } from './shell/sign-in-again.tsx';
import { applyTheme } from './shell/theme.ts';
import './styles/theme.css';
import './styles/base.css';
import './styles/shell.css';
import './styles/components.css';
import './styles/charts.css';
import './styles/timeline.css';
import './styles/diagram.css';
import './styles/form.css';
import './styles/inbox.css';
import './styles/decision.css';

function App() {
  const [startCount, startOver] = useReducer<number, unknown>((count) => count + 1, 0);
  const loaded = useLoad(String(startCount), loadSession, 'never');
  const isAuthOff = loaded.data?.isAuthRequired === false;
  // Without authentication there is no session to renew: the admin key or the engine's settings have changed.
  useLayoutEffect(() => {
    if (isAuthOff) apiEvents.addEventListener('unauthenticated', startOver);
    return () => apiEvents.removeEventListener('unauthenticated', startOver);
  }, [isAuthOff]);
  return (
    <Loaded of={loaded}>
      {(session) =>
        session.me === null ? (
          <Login {...session} />
        ) : (
          <MeContext.Provider value={session.me}>
            <Shell me={session.me} />
            {session.isAuthRequired && <SignInAgain session={session} startOver={() => startOver(null)} />}
          </MeContext.Provider>
        )
      }
    </Loaded>
  );
}

applyTheme();
anchorAddresses();
shareSession();
// A person who fills in a long form is not idle, although the page may send no request.
addEventListener('input', () => void renewIfDue());
render(finishPopUp() ? <main class="login">You can close this window.</main> : <App />, document.body);
