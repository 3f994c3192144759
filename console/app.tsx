/** The console's entry point. */
import { render } from 'preact';
import { useEffect, useReducer } from 'preact/hooks';
import { apiEvents } from './api/client.ts';
import { loadSession, MeContext } from './api/session.ts';
import { useLoad } from './api/use-api.ts';
import { Loaded } from './components/loaded.tsx';
import { anchorAddresses } from './shell/location.ts';
import { Login } from './shell/login.tsx';
import { Shell } from './shell/shell.tsx';
import { applyTheme } from './shell/theme.ts';
import './styles/theme.css';
import './styles/base.css';
import './styles/shell.css';
import './styles/components.css';
import './styles/charts.css';
import './styles/timeline.css';
import './styles/diagram.css';
import './styles/form.css';
import './styles/decision.css';

function App() {
  const [refusalCount, countRefusal] = useReducer<number, unknown>((count) => count + 1, 0);
  useEffect(() => apiEvents.addEventListener('unauthenticated', countRefusal), []);
  return (
    <Loaded of={useLoad(String(refusalCount), loadSession, 'never')}>
      {(session) =>
        session.me === null ? (
          <Login {...session} />
        ) : (
          <MeContext.Provider value={session.me}>
            <Shell me={session.me} />
          </MeContext.Provider>
        )
      }
    </Loaded>
  );
}

applyTheme();
anchorAddresses();
render(<App />, document.body);
