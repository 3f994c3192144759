/** The menu, the search box, and the view that the address names. */
import { useEffect, useErrorBoundary, useRef, useState } from 'preact/hooks';
import { BASE } from '../api/base.ts';
import { withQuery, type Query } from '../api/client.ts';
import { hasCredential } from '../api/credential.ts';
import type { Me } from '../api/session.ts';
import { asError } from '../api/use-api.ts';
import { Toasts } from '../components/action.tsx';
import { valuesOf } from '../components/fields.tsx';
import { Icon, IconButton } from '../components/icon.tsx';
import { Card, Empty, Page } from '../components/layout.tsx';
import { Problem } from '../components/loaded.tsx';
import { RetryAllDialog } from '../views/retry-all.tsx';
import { HoldNotice } from './hold-notice.tsx';
import { navigate, useLocation } from './location.ts';
import { RepairsOff, signOut } from './login.tsx';
import { SplitNotice } from './split-notice.tsx';
import { toggleTheme } from './theme.ts';
import { views, type View } from './views.ts';

export function Shell({ me }: { me: Me }) {
  useLocation();
  const [isMenuOpen, setMenuOpen] = useState(false);
  const allowed = views.filter(({ needs }) => needs.every((need) => me.permissions.includes(need)));
  const [segment = '', id = '', part = ''] = location.pathname
    .slice(BASE.length)
    .split('/')
    .slice(2)
    .map(decodeURIComponent);
  const view = segment === '' ? allowed[0] : allowed.find((each) => each.segment === segment);
  // A view that shows its list beside its items stays mounted from one item to the next.
  const page = id !== '' && view?.Detail === view?.List ? segment : location.pathname;
  return (
    <div class={isMenuOpen ? 'shell is-open' : 'shell'}>
      <header>
        <a class="skip" href="#content">
          Skip to the content
        </a>
        <IconButton name="menu" label="Menu" onClick={() => setMenuOpen(!isMenuOpen)} />
        <a class="brand" href="/console">
          Sutra
        </a>
        {me.permissions.includes('read') && <SearchBox />}
        <div class="row account">
          {me.name !== null && <span class="muted">{me.name}</span>}
          {hasCredential() && (
            <button type="button" class="quiet" onClick={signOut}>
              Sign out
            </button>
          )}
          <IconButton name="theme" label="Switch between light and dark" onClick={toggleTheme} />
        </div>
      </header>
      <nav class="menu" aria-label="Main" onClick={() => setMenuOpen(false)}>
        {allowed.map((each, index) => (
          <>
            {each.group !== allowed[index - 1]?.group && <span>{each.group}</span>}
            <a href={`/console/${each.segment}`} aria-current={each === view ? 'page' : undefined}>
              <Icon name={each.icon} />
              {each.label}
            </a>
          </>
        ))}
      </nav>
      <main id="content" tabIndex={-1}>
        {me.isHeld === true && <HoldNotice />}
        <SplitNotice />
        {me.name === null && !me.permissions.includes('operate') && <RepairsOff />}
        <Content key={page} view={view} segment={segment} id={id} part={part} />
      </main>
      <RetryAllDialog />
      <Toasts />
    </div>
  );
}

function Content({
  view,
  segment,
  id,
  part,
}: {
  view: View | undefined;
  segment: string;
  id: string;
  part: string;
}) {
  const [thrown] = useErrorBoundary() as [unknown, unknown];
  if (thrown !== undefined)
    return <Problem error={asError(thrown)} note="The console could not show this page." />;
  if (view !== undefined && id === '') return <view.List />;
  if (view?.Detail !== undefined) return <view.Detail id={id} part={part} />;
  const isForbidden = view === undefined && views.some((each) => each.segment === segment);
  return (
    <Page title={isForbidden ? 'Not allowed' : 'Page not found'}>
      <Card>
        <Empty icon="search">
          {isForbidden
            ? 'You do not have the rights for this page.'
            : 'The console has no page at this address.'}
        </Empty>
      </Card>
    </Page>
  );
}

const FILTER_BY_OPERATOR: Readonly<Record<string, string>> = { '>=': 'valueFrom', '<=': 'valueTo' };

/** Splits a search such as `order.orderId=4711` or `order.total>=100`. A trailing `=`, as in base64, belongs to the value. */
function searchOf(text: string): Query {
  const [, variable, operator = '=', value = text] =
    /^([\p{L}_][\p{L}\p{N}_.-]*)\s*([<>]?=)\s*([^=\s].*)$/u.exec(text) ?? [];
  return { [FILTER_BY_OPERATOR[operator] ?? 'value']: value, variable };
}

function SearchBox() {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    const focus = (event: KeyboardEvent): void => {
      if (event.key !== '/' || document.activeElement?.matches('input, textarea, select, [contenteditable]'))
        return;
      event.preventDefault();
      input.current?.focus();
    };
    addEventListener('keydown', focus);
    return () => removeEventListener('keydown', focus);
  }, []);
  return (
    <form
      role="search"
      onSubmit={(event) => {
        event.preventDefault();
        navigate(
          withQuery('/console/instances', searchOf(valuesOf(event.currentTarget)['text']?.trim() ?? '')),
        );
        event.currentTarget.reset();
      }}
    >
      <Icon name="search" />
      <input
        ref={input}
        type="search"
        name="text"
        aria-label="Find an instance"
        placeholder="Find by value, key or id"
        autocomplete="off"
      />
      <kbd>/</kbd>
    </form>
  );
}
