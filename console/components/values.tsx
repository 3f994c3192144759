/** These components show small values, such as a status or a time, in cells and headings. */
import type { ComponentChildren } from 'preact';
import { path } from '../api/client.ts';
import { formatJson } from '../api/json.ts';
import { labelsOf, useDiagram } from '../api/models.ts';
import type { Owned, Payload } from '../api/responses.ts';
import { formatCount, formatInstant, formatRelative, shortId } from './format.ts';
import type { Tone } from './layout.tsx';

const TONES: Readonly<Record<string, Tone>> = {
  running: 'info',
  locked: 'info',
  completed: 'good',
  active: 'good',
  failed: 'bad',
  terminal: 'bad',
  poisoned: 'bad',
  error: 'bad',
  exhausted: 'bad',
  blocked: 'bad',
  rejected: 'bad',
  lost: 'warn',
  failing: 'warn',
  'retry scheduled': 'warn',
  succeeded: 'good',
  draining: 'warn',
  warning: 'warn',
  held: 'warn',
  paused: 'warn',
};

/** The API has several names for one state. The console shows the manual's term. */
const LABELS: Readonly<Record<string, string>> = {
  terminal: 'out of attempts',
  exhausted: 'out of attempts',
  poisoned: 'out of attempts',
};

export function Status({
  value,
  tone = TONES[value] ?? 'neutral',
}: {
  value: string;
  tone?: Tone | undefined;
}) {
  return <span class={`status ${tone}`}>{LABELS[value] ?? value}</span>;
}

export function Time({ at }: { at: string | null | undefined }) {
  if (!at) return <span class="muted">–</span>;
  return (
    <time dateTime={at} title={formatInstant(at)}>
      {formatRelative(at)}
    </time>
  );
}

/** Zero is faint, so that the eye finds the other numbers. */
export function Count({ value, isBad = false }: { value: number; isBad?: boolean }) {
  return <span class={value === 0 ? 'muted' : isBad ? 'bad-text' : undefined}>{formatCount(value)}</span>;
}

export function TwoLines({ children, below }: { children: ComponentChildren; below: ComponentChildren }) {
  return (
    <>
      <div>{children}</div>
      {below && <small class="muted clamp">{below}</small>}
    </>
  );
}

export function ownerOf({ tenant, module }: Owned): string {
  return `${tenant} / ${module}`;
}

export function InstanceLink({ id, label }: { id: string; label?: string | null }) {
  return (
    <a class={label ? 'strong' : 'mono'} href={path`/console/instances/${id}`}>
      {label ?? shortId(id)}
    </a>
  );
}

interface InProcess {
  deploymentId: string | undefined;
  processId: string | null;
}

export function ProcessName({ deploymentId, processId }: InProcess) {
  return <>{useDiagram(deploymentId, processId).data?.name ?? processId}</>;
}

export function ElementName({
  deploymentId,
  processId,
  elementId,
}: InProcess & { elementId: string | null }) {
  return <>{labelsOf(useDiagram(deploymentId, processId).data)(elementId)}</>;
}

/** A value is cut after this many characters, because a longer one would make the page slow. */
const MAX_SHOWN_CHARACTERS = 20_000;

export function Json({ value }: { value: unknown }) {
  const text = formatJson(value);
  const restCount = text.length - MAX_SHOWN_CHARACTERS;
  return (
    <pre tabIndex={text.includes('\n') || text.length > 200 ? 0 : undefined}>
      {text.slice(0, MAX_SHOWN_CHARACTERS)}
      {restCount > 0 && `\n… and ${formatCount(restCount)} more characters`}
    </pre>
  );
}

export function Body({ of }: { of: Payload }) {
  return (
    <div class="stack boxed">
      <h3>{of.bodyBase64 === undefined ? 'Body' : 'Body, in Base64'}</h3>
      <Json value={of.bodyBase64 ?? of.body} />
      {Object.keys(of.headers).length > 0 && (
        <>
          <h3>Headers</h3>
          <Json value={of.headers} />
        </>
      )}
    </div>
  );
}
