/** The frame of a view: its heading, cards, lists of facts, notices and tabs. */
import type { ComponentChildren } from 'preact';
import { useEffect } from 'preact/hooks';
import { linkWith, query } from '../shell/location.ts';
import { Icon, type IconName } from './icon.tsx';

interface PageProps {
  title: string;
  parent?: readonly [label: string, href: string];
  badge?: ComponentChildren;
  summary?: ComponentChildren;
  actions?: ComponentChildren;
  children: ComponentChildren;
}

export function Page({ title, parent, badge, summary, actions, children }: PageProps) {
  useEffect(() => {
    document.title = `${title} · Sutra`;
  }, [title]);
  return (
    <>
      <div class="page-head">
        <div>
          {parent && (
            <a class="parent" href={parent[1]}>
              {parent[0]}
            </a>
          )}
          <div class="row">
            <h1>{title}</h1>
            {badge}
          </div>
          {summary && <p class="muted">{summary}</p>}
        </div>
        <div class="row">{actions}</div>
      </div>
      {children}
    </>
  );
}

export function Card(props: { title?: string; actions?: ComponentChildren; children: ComponentChildren }) {
  return (
    <section class="card" aria-label={props.title}>
      {props.title !== undefined && (
        <div class="card-head">
          <h2>{props.title}</h2>
          <div class="row">{props.actions}</div>
        </div>
      )}
      {props.children}
    </section>
  );
}

/** A fact whose value is null or false is left out. */
export function Facts({ facts }: { facts: Readonly<Record<string, ComponentChildren>> }) {
  const shown = Object.entries(facts).filter(([, value]) => (value ?? false) !== false);
  return (
    <dl class="facts">
      {shown.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

export type Tone = 'good' | 'bad' | 'warn' | 'info' | 'neutral';

export function Notice({ tone = 'info', children }: { tone?: Tone; children: ComponentChildren }) {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
      {children}
    </div>
  );
}

export function Empty({ icon = 'check', children }: { icon?: IconName; children: ComponentChildren }) {
  return (
    <div class="empty">
      <Icon name={icon} />
      <p>{children}</p>
    </div>
  );
}

/** The chosen tab is the query parameter `name`. The tab with the value '' is the default. */
export function Tabs(props: {
  name: string;
  label: string;
  tabs: readonly (readonly [value: string, label: string])[];
  /** A change of tab removes these parameters, which could contradict the new tab. */
  clears?: Readonly<Record<string, null>>;
}) {
  const chosen = query()[props.name] ?? '';
  return (
    <nav class="tabs" aria-label={props.label}>
      {props.tabs.map(([value, label]) => (
        <a
          key={value}
          href={linkWith({ ...props.clears, [props.name]: value })}
          aria-current={value === chosen}
        >
          {label}
        </a>
      ))}
    </nav>
  );
}

export function CutNotice({ isCut }: { isCut: boolean | undefined }) {
  if (isCut !== true) return null;
  return (
    <Notice tone="warn">There is too much to count in full. The real numbers are higher than these.</Notice>
  );
}
